package io.assent.participant.internal.context;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.ResourceHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Sets aside the local transaction that Spring has bound to the thread, or some of its synchronizations.
 *
 * <p>Spring keeps a transaction bound while its after-commit and after-rollback callbacks run, and has no way to ask
 * whether it has ended. Work that joined it then would never commit. The SDK's transaction listener therefore reports
 * each transaction to this class.
 */
public final class ThreadTransaction {

    /** For an error about an enclosing transaction. The application's own advisors run before those of the SDK. */
    public static final String RULE_HINT =
            " If your own advisor or <tx:advice> begins that transaction, exclude the method"
                    + " from its pointcut, and annotate it with @Transactional.";

    /** A transaction whose final callbacks are running, or one that such a callback has begun. */
    private record Entry(
            TransactionExecution transaction,
            boolean ended,
            @Nullable Entry outer) {}

    private static final ThreadLocal<@Nullable Entry> INNERMOST = new ThreadLocal<>();

    private ThreadTransaction() {}

    /** Notes that a transaction has begun. */
    public static void afterBegin(TransactionExecution transaction) {
        Entry outer = INNERMOST.get();
        if (outer != null && transaction.isNewTransaction()) {
            INNERMOST.set(new Entry(transaction, false, outer));
        }
    }

    /** Notes that a transaction is about to commit or roll back. Its last flush is still a part of it. */
    public static void beforeEnd(TransactionExecution transaction) {
        if (transaction.isNewTransaction() && TransactionSynchronizationManager.isSynchronizationActive()) {
            TransactionSynchronizationManager.registerSynchronization(new EndMarker(transaction));
        }
    }

    /** Notes that the final callbacks of a transaction have run. */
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
        return entry != null && entry.ended() && !entry.transaction().isCompleted() ? suspend() : () -> {};
    }

    /** Leaves the thread without a transaction, a connection and a persistence context, until the returned action runs. */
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

    /** Removes and returns the matching synchronizations. Synchronization must be active, and stays so. */
    public static List<TransactionSynchronization> removeSynchronizations(
            Predicate<TransactionSynchronization> matching) {
        List<TransactionSynchronization> all = TransactionSynchronizationManager.getSynchronizations();
        List<TransactionSynchronization> kept = new ArrayList<>();
        List<TransactionSynchronization> removed = new ArrayList<>();
        for (TransactionSynchronization each : all) {
            (matching.test(each) ? removed : kept).add(each);
        }
        if (!removed.isEmpty()) {
            TransactionSynchronizationManager.clearSynchronization();
            TransactionSynchronizationManager.initSynchronization();
            kept.forEach(TransactionSynchronizationManager::registerSynchronization);
        }
        return removed;
    }

    /** Runs before the application's callbacks, even those with the highest ordinary precedence. */
    private record EndMarker(TransactionExecution transaction) implements TransactionSynchronization, PriorityOrdered {

        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        /** Spring keeps callbacks in a set, and an object's first identity hash is slow. */
        @Override
        public int hashCode() {
            return 0;
        }

        @Override
        public void afterCommit() {
            afterCompletion(STATUS_COMMITTED);
        }

        /** A transaction without a synchronization of its own has completed long before the enclosing one calls this. */
        @Override
        public void afterCompletion(int status) {
            if (!transaction.isCompleted()) {
                INNERMOST.set(new Entry(transaction, true, INNERMOST.get()));
            }
        }
    }
}
