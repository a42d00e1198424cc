package io.assent.participant.internal.xa.branch;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.concurrent.PhasedLifecycle;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Reports to the coordinators on a thread of its own, until the participant's branches have been drained. */
public abstract class PeriodicReporter extends PhasedLifecycle {

    private final String threadName;
    private volatile @Nullable Thread thread;

    protected PeriodicReporter(String threadName) {
        super(BranchDrain.LAST_PHASE - 1);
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
        super.start();
        started.start();
    }

    /** Does not interrupt the thread, because H2 would close its file. */
    @Override
    public void stop() {
        super.stop();
        Thread stopped = thread;
        thread = null;
        LockSupport.unpark(stopped);
    }
}
