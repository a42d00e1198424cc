package io.assent.coordinator.leader;

import io.assent.protocol.TransactionId;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The last transactions that left a leader's table, up to a number. The loop adds, any thread reads, and neither waits
 * for the other: somebody who looks through all of them must not hold up what is at work.
 */
final class RecentlyEnded {

    private final int limit;
    private final Map<TransactionId, TransactionTable.Entry> byId = new ConcurrentHashMap<>();
    private final Deque<TransactionTable.Entry> newestFirst = new ConcurrentLinkedDeque<>();
    private int size;

    RecentlyEnded(int limit) {
        this.limit = limit;
    }

    /** Adds one, and drops the oldest when there is one too many. */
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

    /** Those that are there now, the last one first; who ends meanwhile may be missing. */
    Stream<TransactionTable.Entry> newestFirst() {
        return newestFirst.stream();
    }
}
