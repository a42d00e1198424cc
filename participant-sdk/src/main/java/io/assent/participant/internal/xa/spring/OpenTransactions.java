package io.assent.participant.internal.xa.spring;

import io.assent.participant.ContextState;
import io.assent.participant.TransactionContext;
import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;

/**
 * The local transactions that one request or initiating method has begun and not yet completed.
 *
 * <p>Code that calls {@code getTransaction} and misses the commit is harmless inside {@code @Transactional}, where it
 * only joins. In an initiating method it begins a transaction, which would stay bound to the thread. Later requests
 * would join that one and never commit.
 */
final class OpenTransactions {

    private static final Logger LOG = LoggerFactory.getLogger(OpenTransactions.class);

    private record Entry(PlatformTransactionManager manager, TransactionStatus status) {}

    /** Innermost first. Its size is limited by the depth of nesting. */
    private final Deque<Entry> entries = new ArrayDeque<>(2);

    void add(PlatformTransactionManager manager, TransactionStatus status) {
        entries.removeIf(entry -> entry.status().isCompleted());
        entries.push(new Entry(manager, status));
    }

    /** Rolls back the transactions that are still open. If one may have written, the distributed transaction aborts. */
    void rollBackAll(TransactionContext context) {
        while (!entries.isEmpty()) {
            Entry entry = entries.pop();
            if (!entry.status().isCompleted()) {
                rollBack(entry, context);
            }
        }
    }

    private static void rollBack(Entry entry, TransactionContext context) {
        if (!entry.status().isReadOnly()) {
            ContextState.of(context)
                    .abort("a local transaction was begun with getTransaction() and never completed. Commit it or"
                            + " roll it back on every path, or use a TransactionTemplate");
        }
        try {
            entry.manager().rollback(entry.status());
        } catch (RuntimeException e) {
            LOG.warn("Failed to roll back a local transaction that was left open", e);
        }
    }
}
