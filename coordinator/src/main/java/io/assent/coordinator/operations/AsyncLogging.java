package io.assent.coordinator.operations;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.spi.ConfigurationEvent;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Keeps a stalled reader of the log from blocking any thread that logs. It puts a {@link NonBlockingAppender} in front
 * of every appender, whether Spring Boot or the user has configured it.
 *
 * <p>It changes the whole JVM, so only a node that has a process of its own uses it.
 */
public final class AsyncLogging implements ApplicationContextInitializer<ConfigurableApplicationContext>, MeterBinder {

    private final LongAdder dropped = new LongAdder();

    @Override
    public void initialize(ConfigurableApplicationContext application) {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext loggers) {
            install(loggers);
            application.getBeanFactory().registerSingleton("asyncLogging", this);
            // Stopping writes the queued lines. The handler runs after the application has closed.
            SpringApplication.getShutdownHandlers().add(loggers::stop);
            // The JVM would write to System.err directly.
            Thread.setDefaultUncaughtExceptionHandler((thread, failure) ->
                    loggers.getLogger(AsyncLogging.class).error("Thread {} failed", thread.getName(), failure));
        }
    }

    /** Wraps the current appenders, and those of each configuration that Logback reloads. */
    void install(LoggerContext loggers) {
        wrapAppenders(loggers);
        loggers.addConfigurationEventListener(event -> {
            if (event.getEventType() == ConfigurationEvent.EventType.CONFIGURATION_ENDED_SUCCESSFULLY) {
                wrapAppenders(loggers);
            }
        });
    }

    private void wrapAppenders(LoggerContext loggers) {
        IdentityHashMap<Appender<ILoggingEvent>, NonBlockingAppender> wrappers = new IdentityHashMap<>();
        for (Logger logger : loggers.getLoggerList()) {
            List<Appender<ILoggingEvent>> targets = new ArrayList<>();
            logger.iteratorForAppenders().forEachRemaining(targets::add);
            targets.removeIf(NonBlockingAppender.class::isInstance);
            for (Appender<ILoggingEvent> target : targets) {
                logger.addAppender(wrappers.computeIfAbsent(target, unwrapped -> wrap(unwrapped, loggers)));
                logger.detachAppender(target);
            }
        }
    }

    private NonBlockingAppender wrap(Appender<ILoggingEvent> target, LoggerContext loggers) {
        NonBlockingAppender wrapper = new NonBlockingAppender(loggers, target, dropped);
        wrapper.start();
        return wrapper;
    }

    @Override
    public void bindTo(MeterRegistry meters) {
        FunctionCounter.builder("assent.logging.dropped", dropped, LongAdder::doubleValue)
                .description("Log messages that were dropped because their destination did not keep up")
                .register(meters);
    }
}
