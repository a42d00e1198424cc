package io.assent.participant.internal.saga;

import io.assent.participant.internal.concurrent.PhasedLifecycle;

/**
 * Notes when the grace period of a shutdown has ended. The application then interrupts its threads and closes their
 * resources, so a failure no longer says anything about the work.
 */
public final class ShutdownWatch extends PhasedLifecycle {

    /** Between the graceful shutdown of Spring Boot's web servers and their stop. */
    private static final int PHASE = DEFAULT_PHASE - 1792;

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

    public boolean isStopping() {
        return stopping;
    }
}
