package io.assent.participant.internal.xa.branch;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Reports to the coordinators on a thread of its own, from {@link #start} until {@link #stop}. */
public abstract class PeriodicReporter {

    private final String threadName;
    private volatile @Nullable Thread thread;

    protected PeriodicReporter(String threadName) {
        this.threadName = threadName;
    }

    /** Sends a report if one is needed, and returns the time until the next call. */
    protected abstract Duration report();

    protected final boolean isRunning() {
        return thread != null;
    }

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
    public void stop() {
        Thread stopped = thread;
        thread = null;
        LockSupport.unpark(stopped);
    }
}
