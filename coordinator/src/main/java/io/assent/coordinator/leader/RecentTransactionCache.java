package io.assent.coordinator.leader;

import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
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

    /** The share of the heap that one cache may take, as a divisor. */
    private static final int HEAP_SHARE = 8;

    // Estimated sizes in bytes, without the characters of any strings.
    private static final int ENTRY_BYTES = 600;
    private static final int MEMBER_BYTES = 300;
    private static final int STRING_BYTES = 60;

    private final int limit;
    private final long maxBytes;
    private final Map<TransactionId, TransactionTable.Entry> byId = new ConcurrentHashMap<>();
    private final Deque<Cached> newestFirst = new ConcurrentLinkedDeque<>();
    private int size;
    private long bytes;

    private record Cached(TransactionTable.Entry entry, int bytes) {}

    RecentTransactionCache(int limit) {
        this(limit, Runtime.getRuntime().maxMemory() / HEAP_SHARE);
    }

    RecentTransactionCache(int limit, long maxBytes) {
        this.limit = limit;
        this.maxBytes = maxBytes;
    }

    /** Adds a transaction, and evicts the oldest ones while a limit is exceeded. */
    void add(TransactionTable.Entry entry) {
        Cached cached = new Cached(entry, estimateBytes(entry));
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

    private static int estimateBytes(TransactionTable.Entry entry) {
        Transaction.Description description = entry.description();
        AbortReason reason = entry.role().reason();
        int total = ENTRY_BYTES + sizeOf(description.name()) + sizeOf(description.initiator());
        total += reason == null ? 0 : sizeOf(reason.message());
        Map<String, String> labels = description.labels();
        if (labels != null) {
            for (Map.Entry<String, String> label : labels.entrySet()) {
                total += sizeOf(label.getKey()) + sizeOf(label.getValue());
            }
        }
        for (Member member : entry.role().members()) {
            total += MEMBER_BYTES + sizeOf(member.endpoint()) + sizeOf(member.fallbackEndpoint());
        }
        return total;
    }

    private static int sizeOf(@Nullable String text) {
        return text == null ? 0 : STRING_BYTES + text.length();
    }

    TransactionTable.@Nullable Entry get(TransactionId id) {
        return byId.get(id);
    }

    /** Streams the cached transactions, newest first. Transactions added concurrently may be missing. */
    Stream<TransactionTable.Entry> newestFirst() {
        return newestFirst.stream().map(Cached::entry);
    }
}
