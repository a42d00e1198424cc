package io.assent.participant.internal.saga;

import io.assent.participant.internal.advice.ThrowingCall;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tells whether the current thread is in a listener that a watched Spring transaction calls before or after its commit.
 * Spring has no such query, so one synchronization runs before the listeners and another one after them.
 *
 * <p>They enclose each phase of the commit separately. A distributed transaction can run the last phase later and on
 * another thread, while the first thread is already retrying the method.
 */
final class ListenerWatch {

    /** The thread that is running the listeners of each watched call. */
    private final Map<ThrowingCall, Thread> threads = new ConcurrentHashMap<>();

    boolean isInCommitListener() {
        return threads.containsValue(Thread.currentThread());
    }

    /** Runs the call, and watches the listeners that it registers with the current transaction. */
    @Nullable
    Object watch(ThrowingCall call) throws Throwable {
        register(new BeforeListeners(() -> threads.put(call, Thread.currentThread())));
        try {
            return call.run();
        } finally {
            // Synchronizations of equal order run in the order of their registration, so this one must be the last.
            register(new AfterListeners(() -> threads.remove(call)));
        }
    }

    private static void register(TransactionSynchronization synchronization) {
        if (TransactionSynchronizationManager.isSynchronizationActive()) {
            TransactionSynchronizationManager.registerSynchronization(synchronization);
        }
    }

    private record BeforeListeners(Runnable markThread) implements TransactionSynchronization {

        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public void beforeCommit(boolean readOnly) {
            markThread.run();
        }

        @Override
        public void afterCommit() {
            markThread.run();
        }

        @Override
        public void afterCompletion(int status) {
            if (status == STATUS_COMMITTED) {
                markThread.run();
            }
        }
    }

    /**
     * An exception in {@code beforeCommit} or {@code afterCommit} skips the remaining synchronizations of that phase.
     * The next phase still runs them all, so a thread never stays marked.
     */
    private record AfterListeners(Runnable unmarkThread) implements TransactionSynchronization {

        @Override
        public void beforeCommit(boolean readOnly) {
            unmarkThread.run();
        }

        @Override
        public void beforeCompletion() {
            unmarkThread.run();
        }

        @Override
        public void afterCommit() {
            unmarkThread.run();
        }

        @Override
        public void afterCompletion(int status) {
            unmarkThread.run();
        }
    }
}
