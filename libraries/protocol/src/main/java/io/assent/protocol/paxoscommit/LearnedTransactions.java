package io.assent.protocol.paxoscommit;

import io.assent.protocol.TransactionId;
import io.assent.protocol.state.Horizon;
import java.util.BitSet;
import java.util.Comparator;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A compact set of the transactions whose outcome is in the log, using one bit per transaction.
 *
 * <p>An acceptor must remember these transactions until the horizon passes them. Otherwise it would treat a ballot for
 * one of them as a ballot for a new transaction. It needs no other state for them.
 */
final class LearnedTransactions {

    /** The number of transactions per chunk. A chunk occupies at most 8 KiB and is removed as a whole. */
    private static final int CHUNK_SIZE = 1 << 16;

    private final NavigableMap<Chunk, BitSet> chunks = new TreeMap<>();

    /** Identifies a block of consecutive sequence numbers within one term. */
    private record Chunk(long incarnation, long term, long number) implements Comparable<Chunk> {

        private static final Comparator<Chunk> ORDER = Comparator.comparingLong(Chunk::incarnation)
                .thenComparingLong(Chunk::term)
                .thenComparingLong(Chunk::number);

        static Chunk of(TransactionId id) {
            return new Chunk(id.incarnation(), id.birthTerm(), id.sequence() / CHUNK_SIZE);
        }

        Horizon lastBirth() {
            return new Horizon(term, (number + 1) * CHUNK_SIZE - 1);
        }

        @Override
        public int compareTo(Chunk other) {
            return ORDER.compare(this, other);
        }
    }

    void add(TransactionId id) {
        chunks.computeIfAbsent(Chunk.of(id), chunk -> new BitSet()).set(bitIndex(id));
    }

    boolean contains(TransactionId id) {
        BitSet bits = chunks.get(Chunk.of(id));
        return bits != null && bits.get(bitIndex(id));
    }

    /** Removes the chunks that are entirely at or below the horizon. At most one partly covered chunk remains. */
    void forget(long incarnation, Horizon horizon) {
        chunks.subMap(new Chunk(incarnation, 0, 0), true, new Chunk(incarnation, horizon.term(), Long.MAX_VALUE), true)
                .keySet()
                .removeIf(chunk -> chunk.lastBirth().compareTo(horizon) <= 0);
    }

    /** Returns the number of retained chunks. */
    int chunks() {
        return chunks.size();
    }

    private static int bitIndex(TransactionId id) {
        return (int) (id.sequence() % CHUNK_SIZE);
    }
}
