package io.assent.participant.internal.context;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.ResourceHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Suspends the local transaction that Spring has bound to the thread, and knows whether that transaction has ended.
 *
 * <p>Spring keeps a transaction bound while its <i>final callbacks</i> run, which are those after the commit or
 * rollback, and offers no way to ask whether it has ended. If such a callback started a saga step or a distributed
 * transaction, that work would join the ended transaction and never commit. The code that starts such work therefore
 * calls {@link #suspendIfEnded}.
 *
 * <p>The SDK's transaction listener reports the progress of transactions through {@link #afterBegin}, {@link
 * #beforeEnd} and {@link #afterEnd}. Each thread has a stack of entries, which is empty except while final callbacks
 * run.
 */
public final class ThreadTransaction {

    /**
     * A hint for the error messages that reject a method because a local transaction encloses it. The application's own
     * advisors run before those of the SDK, and can have begun that transaction.
     */
    public static final String RULE_HINT =
            " If your own advisor or <tx:advice> begins that transaction, exclude the method"
                    + " from its pointcut, and annotate it with @Transactional.";

    /**
     * An entry of the thread's stack.
     *
     * @param ended true for a transaction whose final callbacks are running, and false for a new one that such a
     *     callback has begun, which work may join as usual
     * @param outer the entry below this one, or null
     */
    private record Entry(
            TransactionExecution transaction,
            boolean ended,
            @Nullable Entry outer) {}

    private static final ThreadLocal<@Nullable Entry> INNERMOST = new ThreadLocal<>();

    private ThreadTransaction() {}

    /** Notes that a transaction has begun. It needs an entry only if it hides an ended one further down the stack. */
    public static void afterBegin(TransactionExecution transaction) {
        Entry outer = INNERMOST.get();
        if (outer != null && transaction.isNewTransaction()) {
            INNERMOST.set(new Entry(transaction, false, outer));
        }
    }

    /**
     * Notes that a transaction is about to commit or roll back. It has not ended yet, because its last flush follows,
     * so an {@link EndMarker} waits for that moment.
     */
    public static void beforeEnd(TransactionExecution transaction) {
        if (transaction.isNewTransaction() && TransactionSynchronizationManager.isSynchronizationActive()) {
            TransactionSynchronizationManager.registerSynchronization(new EndMarker(transaction));
        }
    }

    /**
     * Notes that the final callbacks of a transaction have run, and pops the stack down to and including the lowest
     * entry of that transaction. A transaction can have several entries: one from {@link #afterBegin}, and one from
     * each callback of its {@link EndMarker}.
     */
    @SuppressWarnings("ReferenceEquality")
    public static void afterEnd(TransactionExecution transaction) {
        for (Entry entry = INNERMOST.get(); entry != null; entry = entry.outer()) {
            if (entry.transaction() == transaction) {
                INNERMOST.set(entry.outer());
            }
        }
    }

    /** Suspends the thread's transaction if it has ended, until the returned action runs. */
    public static Runnable suspendIfEnded() {
        Entry entry = INNERMOST.get();
        boolean inFinalCallbacks =
                entry != null && entry.ended() && !entry.transaction().isCompleted();
        return inFinalCallbacks ? suspend() : () -> {};
    }

    /**
     * Leaves the thread without a transaction, a connection and a persistence context, until the returned action runs.
     */
    public static Runnable suspend() {
        Entry entry = INNERMOST.get();
        INNERMOST.remove();
        Runnable resumeSynchronization = suspendSynchronization();
        Map<Object, Object> holders = new HashMap<>(TransactionSynchronizationManager.getResourceMap());
        holders.values().removeIf(resource -> !(resource instanceof ResourceHolder));
        holders.keySet().forEach(TransactionSynchronizationManager::unbindResourceIfPossible);
        return () -> {
            holders.forEach(TransactionSynchronizationManager::bindResource);
            resumeSynchronization.run();
            INNERMOST.set(entry);
        };
    }

    private static Runnable suspendSynchronization() {
        boolean synchronizing = TransactionSynchronizationManager.isSynchronizationActive();
        List<TransactionSynchronization> callbacks =
                synchronizing ? TransactionSynchronizationManager.getSynchronizations() : List.of();
        boolean active = TransactionSynchronizationManager.isActualTransactionActive();
        boolean readOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
        String name = TransactionSynchronizationManager.getCurrentTransactionName();
        Integer isolation = TransactionSynchronizationManager.getCurrentTransactionIsolationLevel();
        callbacks.forEach(TransactionSynchronization::suspend);
        TransactionSynchronizationManager.clear();
        return () -> {
            TransactionSynchronizationManager.setActualTransactionActive(active);
            TransactionSynchronizationManager.setCurrentTransactionReadOnly(readOnly);
            TransactionSynchronizationManager.setCurrentTransactionName(name);
            TransactionSynchronizationManager.setCurrentTransactionIsolationLevel(isolation);
            if (synchronizing) {
                TransactionSynchronizationManager.initSynchronization();
            }
            callbacks.forEach(TransactionSynchronization::resume);
            callbacks.forEach(TransactionSynchronizationManager::registerSynchronization);
        };
    }

    /**
     * Pushes the entry of an ended transaction. The marker is {@link PriorityOrdered}, so it runs first among the final
     * callbacks, even before a callback of the application with {@code HIGHEST_PRECEDENCE}.
     */
    private record EndMarker(TransactionExecution transaction) implements TransactionSynchronization, PriorityOrdered {

        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        /**
         * Returns a constant. Spring keeps callbacks in a set, and the record's own method would compute the identity
         * hash of the transaction, which is slow the first time.
         */
        @Override
        public int hashCode() {
            return 0;
        }

        /** Pushes an entry too, because all {@code afterCommit} callbacks run before {@link #afterCompletion}. */
        @Override
        public void afterCommit() {
            afterCompletion(STATUS_COMMITTED);
        }

        /**
         * Ignores a transaction that Spring has already cleaned up. That happens if it had no synchronization of its
         * own, so that this marker runs much later, with the callbacks of the enclosing transaction.
         */
        @Override
        public void afterCompletion(int status) {
            if (!transaction.isCompleted()) {
                INNERMOST.set(new Entry(transaction, true, INNERMOST.get()));
            }
        }
    }
}
