package io.assent.protocol;

import java.util.Collection;
import java.util.List;

/**
 * The acceptors of a Paxos Commit transaction: the 2F+1 replicas of its home group, as recorded in the log for the
 * transaction's birth term.
 *
 * <p>Later changes to the group's membership do not affect the list (Q2). Majorities are counted against this list, and
 * an acceptor counts only if both its replica id and its incarnation match.
 *
 * @param acceptors one entry per replica, in the order of the log record; an acceptor's index is its zero-based
 *     position
 */
public record AcceptorList(List<Entry> acceptors) {

    /** The maximum list size. It lets a set of acceptors fit in a {@code long} and far exceeds any real group size. */
    private static final int MAX_SIZE = 63;

    /**
     * An acceptor and its address.
     *
     * @param url the base URL of the acceptor's node
     */
    public record Entry(AcceptorId id, String url) {}

    public AcceptorList {
        acceptors = List.copyOf(acceptors);
        long replicas =
                acceptors.stream().map(entry -> entry.id().replica()).distinct().count();
        if (acceptors.isEmpty() || acceptors.size() > MAX_SIZE || replicas != acceptors.size()) {
            throw new IllegalArgumentException(
                    "An acceptor list must contain 1 to " + MAX_SIZE + " acceptors of distinct replicas: " + acceptors);
        }
    }

    public int size() {
        return acceptors.size();
    }

    /** Returns the quorum size, F+1. */
    public int majority() {
        return acceptors.size() / 2 + 1;
    }

    /** Returns the index of the acceptor, or -1 if the list does not contain it with this incarnation. */
    public int indexOf(AcceptorId id) {
        for (int i = 0; i < acceptors.size(); i++) {
            if (acceptors.get(i).id().equals(id)) {
                return i;
            }
        }
        return -1;
    }

    /** Returns whether the list contains the acceptor with this incarnation. */
    public boolean contains(AcceptorId id) {
        return indexOf(id) >= 0;
    }

    /** Returns whether the given ids include a majority of this list. Ids that are not in the list are ignored. */
    public boolean isMajority(Collection<AcceptorId> ids) {
        return ids.stream().distinct().filter(this::contains).count() >= majority();
    }
}
