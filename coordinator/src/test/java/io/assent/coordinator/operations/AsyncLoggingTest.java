package io.assent.coordinator.operations;

import static io.assent.coordinator.operations.NonBlockingAppender.CAPACITY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.AppenderBase;
import ch.qos.logback.core.joran.spi.JoranException;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the non-blocking appenders in a Logback context of their own. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class AsyncLoggingTest {

    private final LoggerContext loggers = new LoggerContext();
    private final Logger root = loggers.getLogger(Logger.ROOT_LOGGER_NAME);
    private final AsyncLogging logging = new AsyncLogging();
    private final MeterRegistry meters = new SimpleMeterRegistry();

    /** Blocks at its first event until the test releases it. */
    private static final class StalledAppender extends AppenderBase<ILoggingEvent> {
        final CompletableFuture<Void> stalled = new CompletableFuture<>();
        final CompletableFuture<Void> released = new CompletableFuture<>();
        final List<String> messages = new CopyOnWriteArrayList<>();

        @Override
        protected void append(ILoggingEvent event) {
            stalled.complete(null);
            released.join();
            messages.add(event.getMessage());
        }
    }

    @BeforeEach
    void start() {
        loggers.setMDCAdapter(new LogbackMDCAdapter());
        loggers.start();
        logging.bindTo(meters);
    }

    /** Stops the context as an exit does, but without the limit that a busy machine could exceed. */
    private void stop() {
        root.iteratorForAppenders().forEachRemaining(appender -> ((NonBlockingAppender) appender).setMaxFlushTime(0));
        loggers.stop();
    }

    @Test
    void dropsAndCountsMessagesButKeepsTheAuditLogAndTheReasonForAnExit() throws ClassNotFoundException {
        StalledAppender target = new StalledAppender();
        target.start();
        root.addAppender(target);
        logging.install(loggers);
        root.info("first");
        target.stalled.join();

        for (int i = 0; i < CAPACITY + 3; i++) {
            root.error("flood");
        }
        loggers.getLogger("assent.audit").info("audit");
        loggers.getLogger(Class.forName("io.assent.coordinator.node.GracefulProcessEnd"))
                .error("exit");
        target.released.complete(null);
        stop();

        assertThat(meters.get("assent.logging.dropped").functionCounter().count())
                .isEqualTo(3);
        assertThat(target.messages).hasSize(CAPACITY + 3).startsWith("first").endsWith("audit", "exit");
    }

    @Test
    void reloadedConfigurationIsWrappedAndKeepsItsPattern(@TempDir Path directory) throws JoranException {
        Path file = directory.resolve("node.log");
        logging.install(loggers);
        loggers.reset();
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(loggers);
        configurator.doConfigure(
                new ByteArrayInputStream("""
                <configuration>
                    <appender name="file" class="ch.qos.logback.core.FileAppender">
                        <file>FILE</file>
                        <encoder><pattern>%X{transaction} %file %m%n</pattern></encoder>
                    </appender>
                    <logger name="assent.audit" additivity="false"><appender-ref ref="file"/></logger>
                    <root level="info"><appender-ref ref="file"/></root>
                </configuration>
                """.replace("FILE", file.toString()).getBytes(UTF_8)));
        Logger audit = loggers.getLogger("assent.audit");
        assertThat(audit.getAppender("file"))
                .isInstanceOf(NonBlockingAppender.class)
                .isSameAs(root.getAppender("file"));

        loggers.getMDCAdapter().put("transaction", "t1");
        root.info("one");
        audit.info("two");
        stop();

        assertThat(file)
                .content()
                .isEqualToNormalizingNewlines("t1 AsyncLoggingTest.java one\nt1 AsyncLoggingTest.java two\n");
    }
}
