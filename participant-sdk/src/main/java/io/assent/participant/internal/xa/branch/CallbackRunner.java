package io.assent.participant.internal.xa.branch;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.protocol.TransactionId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Runs the application's callbacks for completed branches, on virtual threads. This class is thread-safe. */
final class CallbackRunner implements AutoCloseable {

    /** The number of unfinished tasks for each transaction that has any. */
    private final Map<TransactionId, Integer> running = new ConcurrentHashMap<>();

    private final ExecutorService threads =
            Executors.newThreadPerTaskExecutor(BackgroundThreads.virtual("assent-callbacks-"));

    private volatile CommitGate commitGate = CommitGate.OPEN;

    /** Makes callbacks wait at the gate before they run. */
    void delayBy(CommitGate gate) {
        commitGate = gate;
    }

    void submit(TransactionId transaction, Runnable callbacks) {
        running.merge(transaction, 1, Integer::sum);
        threads.execute(() -> {
            try {
                commitGate.await(transaction);
                callbacks.run();
            } finally {
                running.computeIfPresent(transaction, (id, count) -> count == 1 ? null : count - 1);
            }
        });
    }

    boolean hasUnfinished(TransactionId transaction) {
        return running.containsKey(transaction);
    }

    /** Stops accepting callbacks and waits for those that are running. */
    @Override
    public void close() {
        threads.close();
    }
}
