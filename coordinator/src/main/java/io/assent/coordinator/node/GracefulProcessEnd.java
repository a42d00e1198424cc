package io.assent.coordinator.node;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.stereotype.Component;

/** Terminates the process with a graceful shutdown, and halts the JVM if that takes longer than 15 seconds. */
@Component
final class GracefulProcessEnd implements ProcessEnd {

    private static final Logger LOG = LoggerFactory.getLogger(GracefulProcessEnd.class);

    /** The exit status, {@code EX_SOFTWARE} in {@code sysexits.h}. */
    private static final int EXIT_STATUS = 70;

    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(15);

    private final AtomicBoolean ending = new AtomicBoolean();
    private final ApplicationEventPublisher events;

    GracefulProcessEnd(ApplicationEventPublisher events) {
        this.events = events;
    }

    @Override
    public void because(String reason, @Nullable Throwable cause) {
        if (ending.compareAndSet(false, true)) {
            LOG.error("Shutting down after a fatal error: {}", reason, cause);
            exit(EXIT_STATUS, () -> events.publishEvent(new FatalError(cause)));
        }
    }

    @Override
    public void normally(String reason) {
        if (ending.compareAndSet(false, true)) {
            LOG.info("Shutting down: {}", reason);
            exit(0, () -> {});
        }
    }

    private static void exit(int status, Runnable before) {
        Thread exit = Thread.ofPlatform().daemon().name("assent-exit").start(() -> {
            try {
                before.run();
            } finally {
                System.exit(status);
            }
        });
        Thread.ofPlatform().daemon().name("assent-halt").start(() -> haltUnlessEnded(exit, status));
    }

    private static void haltUnlessEnded(Thread exit, int status) {
        try {
            exit.join(SHUTDOWN_TIMEOUT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Runtime.getRuntime().halt(status);
    }
}
