package io.assent.protocol.state;

import io.assent.protocol.AcceptorList;
import java.util.Collections;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Maps each term to the acceptors of the PAXOS_COMMIT transactions that began in that term.
 *
 * <p>The log fixes a term's list once, before the first such transaction begins (Q2). A term without a list therefore
 * has no PAXOS_COMMIT transactions. This class supports a single writer and any number of concurrent readers.
 */
public final class AcceptorLists {

    private final ConcurrentNavigableMap<Long, AcceptorList> byTerm = new ConcurrentSkipListMap<>();

    /** Returns the acceptors for the given birth term, or null if the log has no list for it. */
    public @Nullable AcceptorList of(long term) {
        return byTerm.get(term);
    }

    /** Returns a live view of the lists that may still be needed, keyed by term. */
    public SortedMap<Long, AcceptorList> all() {
        return Collections.unmodifiableSortedMap(byTerm);
    }

    /** Returns a live view of the lists of the terms that may have transactions above the given position. */
    public SortedMap<Long, AcceptorList> above(Horizon position) {
        return Collections.unmodifiableSortedMap(byTerm.tailMap(position.term(), !position.isEndOfTerm()));
    }

    /** Stores the list for a term, unless the term already has one. */
    void put(long term, AcceptorList acceptors) {
        byTerm.putIfAbsent(term, acceptors);
    }

    /** Removes the lists of terms whose transactions are all forgotten. The latest list is kept for comparison. */
    void forget(Horizon horizon) {
        if (!byTerm.isEmpty()) {
            byTerm.headMap(Math.min(horizon.term(), byTerm.lastKey())).clear();
        }
    }

    void clear() {
        byTerm.clear();
    }
}
