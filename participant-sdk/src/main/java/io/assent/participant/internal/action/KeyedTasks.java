package io.assent.participant.internal.action;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks on virtual threads, at most one for each key. Tasks beyond the given concurrency wait for their turn. A
 * new task is dropped if {@value #MAX_TASKS} others are running or waiting. Its work is not lost, because the next scan
 * of the action journal finds it again.
 *
 * <p>Tasks are never interrupted: H2 closes the database file when a thread that uses it is interrupted.
 */
final class KeyedTasks<K> {

    static final int MAX_TASKS = 1000;

    private static final Logger LOG = LoggerFactory.getLogger(KeyedTasks.class);

    private final ThreadFactory threads = BackgroundThreads.virtual("assent-action-");
    private final Map<K, CompletableFuture<Void>> tasks = new HashMap<>();
    private final Semaphore permits;

    KeyedTasks(int concurrency) {
        this.permits = new Semaphore(concurrency, true);
    }

    /** Starts the task, and returns false if it was dropped or the key already has one. */
    synchronized boolean submit(K key, Runnable task) {
        if (tasks.size() >= MAX_TASKS || tasks.putIfAbsent(key, new CompletableFuture<>()) != null) {
            return false;
        }
        threads.newThread(() -> run(key, task)).start();
        return true;
    }

    private void run(K key, Runnable task) {
        permits.acquireUninterruptibly();
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.warn("Failed to access the action journal. The next scan will retry: id={}", key, e);
        } finally {
            permits.release();
            finish(key);
        }
    }

    private synchronized void finish(K key) {
        CompletableFuture<Void> finished = tasks.remove(key);
        if (finished != null) {
            finished.complete(null);
        }
    }

    /** Returns a future that completes when the key's current task, if it has one, has ended. */
    synchronized CompletableFuture<Void> endOf(K key) {
        return tasks.getOrDefault(key, CompletableFuture.completedFuture(null));
    }

    /** Returns the futures of all current tasks. */
    synchronized List<CompletableFuture<Void>> ends() {
        return List.copyOf(tasks.values());
    }

    /** Waits until all of these tasks have ended or the timeout has elapsed. */
    static void await(Collection<CompletableFuture<Void>> ends, Duration timeout) {
        CompletableFuture.allOf(ends.toArray(CompletableFuture[]::new))
                .completeOnTimeout(null, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }
}
