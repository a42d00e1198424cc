package io.assent.coordinator.leader;

import io.assent.protocol.TransactionId;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A bounded cache of the transactions that most recently left a leader's table.
 *
 * <p>The event loop writes and any thread may read, without locking, so that a full scan never delays active
 * transactions.
 */
final class RecentTransactionCache {

    private final int limit;
    private final Map<TransactionId, TransactionTable.Entry> byId = new ConcurrentHashMap<>();
    private final Deque<TransactionTable.Entry> newestFirst = new ConcurrentLinkedDeque<>();
    private int size;

    RecentTransactionCache(int limit) {
        this.limit = limit;
    }

    /** Adds a transaction, evicting the oldest if the limit is exceeded. */
    void add(TransactionTable.Entry entry) {
        byId.put(entry.role().id(), entry);
        newestFirst.addFirst(entry);
        size++;
        if (size > limit) {
            TransactionTable.Entry eldest = newestFirst.removeLast();
            byId.remove(eldest.role().id(), eldest);
            size--;
        }
    }

    TransactionTable.@Nullable Entry get(TransactionId id) {
        return byId.get(id);
    }

    /** Streams the cached transactions, newest first. Transactions added concurrently may be missing. */
    Stream<TransactionTable.Entry> newestFirst() {
        return newestFirst.stream();
    }
}
