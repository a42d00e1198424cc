package io.assent.participant.internal.concurrent;

import org.springframework.context.SmartLifecycle;

/** A bean that Spring starts and stops in a fixed phase. A subclass adds its work to both methods. */
public abstract class PhasedLifecycle implements SmartLifecycle {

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
