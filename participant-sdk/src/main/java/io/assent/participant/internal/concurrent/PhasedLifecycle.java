package io.assent.participant.internal.concurrent;

import org.springframework.context.SmartLifecycle;

/** A bean that Spring starts and stops in a fixed phase. A subclass adds its work to both methods. */
public abstract class PhasedLifecycle implements SmartLifecycle {

    /**
     * The phase of the drain's last step, after which no branch does any more work. Higher phases stop first. Spring
     * Boot's web server stops accepting connections and finishes its requests at {@code DEFAULT_PHASE - 1024}.
     */
    public static final int DRAIN_PHASE = DEFAULT_PHASE - 1536;

    private final int phase;
    private volatile boolean running;

    protected PhasedLifecycle(int phase) {
        this.phase = phase;
    }

    @Override
    public void start() {
        running = true;
    }

    @Override
    public void stop() {
        running = false;
    }

    @Override
    public final boolean isRunning() {
        return running;
    }

    @Override
    public final int getPhase() {
        return phase;
    }
}
