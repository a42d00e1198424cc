package io.assent.coordinator.leader;

import io.assent.protocol.TransactionId;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cache of the transactions that most recently left a leader's table. It limits both their number and their
 * estimated size, because labels and branches can make one transaction a hundred times as large as another.
 *
 * <p>The event loop writes and any thread may read, without locking, so that a full scan never delays active
 * transactions.
 */
final class RecentTransactionCache {

    private final int limit;
    private final long maxBytes;
    private final Map<TransactionId, TransactionEntry> byId = new ConcurrentHashMap<>();
    private final Deque<Cached> newestFirst = new ConcurrentLinkedDeque<>();
    private int size;
    private long bytes;

    private record Cached(TransactionEntry entry, int bytes) {}

    RecentTransactionCache(int limit) {
        this(limit, HeapShare.RECENT_TRANSACTIONS.bytes());
    }

    RecentTransactionCache(int limit, long maxBytes) {
        this.limit = limit;
        this.maxBytes = maxBytes;
    }

    /** Adds a transaction, and evicts the oldest ones while a limit is exceeded. */
    void add(TransactionEntry entry) {
        Cached cached = new Cached(entry, TransactionSize.of(entry));
        byId.put(entry.role().id(), entry);
        newestFirst.addFirst(cached);
        size++;
        bytes += cached.bytes();
        while (size > limit || bytes > maxBytes) {
            evictOldest();
        }
    }

    void clear() {
        while (size > 0) {
            evictOldest();
        }
    }

    private void evictOldest() {
        Cached oldest = newestFirst.removeLast();
        byId.remove(oldest.entry().role().id(), oldest.entry());
        size--;
        bytes -= oldest.bytes();
    }

    @Nullable
    TransactionEntry get(TransactionId id) {
        return byId.get(id);
    }

    /** Streams the cached transactions, newest first. Transactions added concurrently may be missing. */
    Stream<TransactionEntry> newestFirst() {
        return newestFirst.stream().map(Cached::entry);
    }
}
