package io.assent.participant.internal.xa.branch;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads of a {@link BranchRecovery}, from one start to the next stop. */
final class RecoveryThreads {

    /** How many branches may wait for the database before others queue. Each wait has a time limit. */
    private static final int BRANCH_THREADS = 32;

    /** One for each periodic task and one for the first refresh, so that a slow one cannot delay the deadlines. */
    private static final int SCHEDULER_THREADS = 5;

    private static final Logger LOG = LoggerFactory.getLogger(RecoveryThreads.class);

    private final ScheduledExecutorService scheduler =
            Executors.newScheduledThreadPool(SCHEDULER_THREADS, BackgroundThreads.platform("assent-recovery-"));

    private final ThreadPoolExecutor branchThreads = new ThreadPoolExecutor(
            BRANCH_THREADS,
            BRANCH_THREADS,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(),
            BackgroundThreads.platform("assent-recovery-branch-"));

    RecoveryThreads() {
        branchThreads.allowCoreThreadTimeOut(true);
    }

    void runOnce(Runnable task) {
        scheduler.execute(() -> runAndLogFailure(task));
    }

    /** Runs the task now, and then again after each interval, even if it has failed. */
    void repeat(Duration interval, Runnable task) {
        // The task ends with the scheduler.
        ScheduledFuture<?> _ = scheduler.scheduleWithFixedDelay(
                () -> runAndLogFailure(task), 0, interval.toNanos(), TimeUnit.NANOSECONDS);
    }

    private static void runAndLogFailure(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            LOG.warn("A recovery task failed and will be retried", e);
        }
    }

    /** Starts or queues the task of one branch. Returns false if the threads have been shut down. */
    boolean tryRunForBranch(Runnable task) {
        try {
            branchThreads.execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }

    /**
     * Waits for the running rounds, and then for the tasks of branches, each time up to the timeout. It interrupts no
     * thread, because H2 would close its file.
     */
    void shutDown(Duration timeout) {
        shutDown(scheduler, timeout);
        shutDown(branchThreads, timeout);
    }

    private static void shutDown(ExecutorService executor, Duration timeout) {
        executor.shutdown();
        try {
            if (!executor.awaitTermination(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.warn("Recovery is still running after {}. The shutdown continues without it.", timeout);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
