package io.assent.participant.internal.xa.branch;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;

/** Reports to the coordinators on a thread of its own, until the participant's branches have been drained. */
public abstract class PeriodicReporter implements SmartLifecycle {

    private final String threadName;
    private volatile @Nullable Thread thread;

    protected PeriodicReporter(String threadName) {
        this.threadName = threadName;
    }

    /** Sends a report if one is needed, and returns the time until the next call. */
    protected abstract Duration report();

    @Override
    public void start() {
        Thread started = BackgroundThreads.platform(threadName).newThread(() -> {
            while (thread == Thread.currentThread()) {
                LockSupport.parkNanos(report().toNanos());
            }
        });
        thread = started;
        started.start();
    }

    /** Does not interrupt the thread, because H2 would close its file. */
    @Override
    public void stop() {
        Thread stopped = thread;
        thread = null;
        LockSupport.unpark(stopped);
    }

    @Override
    public boolean isRunning() {
        return thread != null;
    }

    @Override
    public int getPhase() {
        return BranchDrain.LAST_PHASE - 1;
    }
}
