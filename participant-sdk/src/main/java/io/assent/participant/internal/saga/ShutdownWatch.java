package io.assent.participant.internal.saga;

import io.assent.participant.internal.concurrent.PhasedLifecycle;
import java.io.IOException;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.transaction.CannotCreateTransactionException;

/**
 * Notes when a shutdown has stopped waiting for requests. The application then interrupts their threads and closes
 * their resources. Its executors may still be in a grace period of their own, so not every later failure is due to that.
 */
public final class ShutdownWatch extends PhasedLifecycle {

    /** Between the graceful shutdown of Spring Boot's web servers and their stop. */
    private static final int PHASE = DEFAULT_PHASE - 1792;

    private static final int MAX_CAUSES = 20;

    private volatile boolean stopping;

    public ShutdownWatch() {
        super(PHASE);
    }

    @Override
    public void start() {
        stopping = false;
        super.start();
    }

    @Override
    public void stop() {
        stopping = true;
        super.stop();
    }

    /** Returns whether the failure shows an interrupt or a lost connection. */
    static boolean mayHaveCaused(Throwable failure) {
        return Thread.currentThread().isInterrupted()
                || Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                        .limit(MAX_CAUSES)
                        .anyMatch(cause -> cause instanceof InterruptedException
                                || cause instanceof IOException
                                || cause instanceof DataAccessResourceFailureException
                                || cause instanceof CannotCreateTransactionException);
    }

    public boolean isStopping() {
        return stopping;
    }
}
