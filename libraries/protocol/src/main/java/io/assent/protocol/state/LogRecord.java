package io.assent.protocol.state;

import io.assent.protocol.AcceptorList;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A record in the replicated log of a group.
 *
 * <p>Applying a record twice has no further effect (G3). Only {@link GroupState#apply} decides whether a record takes
 * effect, based on the term of the entry that contains it. Timestamps are epoch milliseconds from the clock of the
 * leader that wrote the record, and never affect whether a record applies.
 */
public sealed interface LogRecord {

    /** A record that belongs to one transaction. */
    sealed interface OfTransaction extends LogRecord {
        TransactionId transaction();

        /**
         * Returns whether this record may be delayed briefly so that it can share a log entry with a more urgent
         * record. This is the case if no request waits for it to be applied.
         *
         * <p>If the leader fails during the delay, a transaction that was preparing aborts, and a fully acknowledged
         * commit is sent again.
         */
        default boolean mayWait() {
            return this instanceof Acknowledged
                    || (this instanceof Enrolled enrolled && (enrolled.members() != null || enrolled.key() == null));
        }

        /**
         * Returns whether this record is meaningful for a transaction that uses the given protocol. When acceptors
         * decide, the log only records their choice; otherwise the outcome is never learned from acceptors (Q7).
         */
        default boolean concerns(Protocol protocol) {
            boolean ofAcceptors = protocol.asksAcceptors();
            return switch (this) {
                case Learned r -> ofAcceptors;
                case Enrolled r -> !ofAcceptors || r.key() != null;
                case Acknowledged r -> true;
                case HeuristicReported r -> true;
                case HeuristicResolved r -> true;
                case Enlisted r -> !ofAcceptors;
                case Decided r -> !ofAcceptors;
                case Aborted r -> !ofAcceptors;
                case Adopted r -> !ofAcceptors;
                case OnePhase r -> !ofAcceptors;
                case OnePhaseResult r -> !ofAcceptors;
            };
        }
    }

    /**
     * Starts a new incarnation of the group, when the group is created or restored from a backup.
     *
     * @param incarnation 64 bits from a secure random source, never 0
     * @param key the secret that authenticates the transaction ids of this incarnation
     * @param replaces the previous incarnation, or 0 for a new group; the record applies only if this is the current
     *     incarnation
     * @param slots the hash slots of the idempotency keys that the group owns
     */
    record Founded(long incarnation, IncarnationKey key, long replaces, List<SlotRange> slots) implements LogRecord {
        public Founded {
            slots = List.copyOf(slots);
        }
    }

    /**
     * The intent record, which registers an undecided transaction and, once they are frozen, its members.
     *
     * @param members the frozen member list, or null if it is not frozen yet
     * @param key the idempotency key of the begin request, or null
     * @param digest the digest of the begin request's body in text form, or null if there is no key
     */
    record Enrolled(
            TransactionId transaction,
            @Nullable List<Member> members,
            long createdAt,
            long deadline,
            @Nullable String key,
            @Nullable String digest)
            implements OfTransaction {}

    /**
     * Registers an active transaction, and adds to the branches that its commit request must list (L12).
     *
     * @param members all self-enlisted branches so far, because an earlier record may never be applied (G4)
     */
    record Enlisted(TransactionId transaction, List<Member> members, long createdAt, long deadline)
            implements OfTransaction {
        public Enlisted {
            members = List.copyOf(members);
        }
    }

    /** The commit point. Once this record is applied, the transaction is committed with the given members and votes. */
    record Decided(TransactionId transaction, List<Member> members, long decidedAt) implements OfTransaction {
        public Decided {
            members = List.copyOf(members);
        }
    }

    /** Aborts a transaction for which an earlier record was submitted to the log. */
    record Aborted(TransactionId transaction) implements OfTransaction {}

    /** Transfers the ownership of an enrolled transaction to a new leader. */
    record Adopted(TransactionId transaction) implements OfTransaction {}

    /** Delegates the decision to the transaction's only member. */
    record OnePhase(TransactionId transaction, Member member, long createdAt, long deadline) implements OfTransaction {}

    /** Records the outcome that the only member of a one-phase commit reported. */
    record OnePhaseResult(TransactionId transaction, Outcome outcome, long decidedAt) implements OfTransaction {}

    /**
     * Records the outcome that the acceptors of a PAXOS_COMMIT transaction chose. The record itself decides nothing
     * (Q7).
     *
     * @param members the members (J) and their votes; may be empty for an aborted transaction
     */
    record Learned(TransactionId transaction, List<Member> members, Outcome outcome, long decidedAt)
            implements OfTransaction {
        public Learned {
            members = List.copyOf(members);
        }
    }

    /** Records that the given participants have durably committed and acknowledged it. */
    record Acknowledged(TransactionId transaction, List<String> participants) implements OfTransaction {
        public Acknowledged {
            participants = List.copyOf(participants);
        }
    }

    /** Records that a participant reported a heuristic outcome. */
    record HeuristicReported(TransactionId transaction, String participant, HeuristicKind kind)
            implements OfTransaction {}

    /** Records that an operator resolved a participant's heuristic outcome. */
    record HeuristicResolved(TransactionId transaction, String participant, String operator) implements OfTransaction {}

    /**
     * Fixes the acceptors for all PAXOS_COMMIT transactions that begin in the term of this record's entry. It is
     * written once per term, before the first such transaction begins (Q2).
     */
    record Acceptors(AcceptorList acceptors) implements LogRecord {}

    /**
     * Records that the given replicas have acknowledged entries of this group. If one of them later joins without data,
     * it has lost its storage and may have forgotten a vote.
     */
    record Holders(List<String> replicas) implements LogRecord {
        public Holders {
            replicas = List.copyOf(replicas);
        }
    }

    /**
     * Raises the group's {@linkplain ClusterVersion cluster version}. A leader may write this record only after every
     * node has persisted the version, because a node that does not support it cannot read the record.
     *
     * @param version the new version; ignored unless it is above the current one
     */
    record Version(int version) implements LogRecord {}

    /**
     * Advances the floor (Q9). Every PAXOS_COMMIT transaction born at or before it either has its outcome in the log or
     * can never commit, so the acceptors no longer need it.
     *
     * @param floor the new floor; ignored unless it is above the current one
     */
    record Settled(Horizon floor) implements LogRecord {}

    /**
     * Advances the horizon. All transactions born at or before it are finished and are removed from the state.
     *
     * @param horizon the new horizon; ignored unless it is above the current one
     * @param mark the latest birth when this record was written, from which a later leader can estimate the age of
     *     transactions
     */
    record Forgotten(Horizon horizon, BirthMark mark) implements LogRecord {}

    /** A record that changes the {@link ClusterState}. */
    sealed interface OfCluster extends LogRecord {}

    /** Replaces the catalog in group 0. Applies only if the epoch is the next one. */
    record CatalogChanged(Catalog catalog) implements OfCluster {}

    /**
     * Starts the addition or removal of a replica (E3). From then on, only acceptor lists on the given nodes apply.
     *
     * @param epoch the epoch of the change; the record is ignored unless it is above that of the previous one
     * @param nodes the live nodes that host the group after the change
     */
    record Placed(long epoch, List<String> nodes) implements OfCluster {
        public Placed {
            nodes = List.copyOf(nodes);
        }
    }

    /** Gives up slots. The group accepts no new keys in them, so the keys that it has can be copied (E6). */
    record Released(SlotPart part) implements OfCluster {}

    /**
     * Stores one page of the keys of slots that another group has released (E7).
     *
     * @param after the last key of the previous page, or null for the first page
     * @param keys the keys in {@link SlotRange#KEY_ORDER}; only the last page may be empty
     * @param last whether no keys follow, so that the group acquires the slots
     */
    record Imported(SlotPart part, @Nullable String after, List<SlotKey> keys, boolean last) implements OfCluster {
        public Imported {
            keys = List.copyOf(keys);
            if (keys.isEmpty() && !last) {
                throw new IllegalArgumentException("Only the last page of an import may be empty");
            }
        }
    }

    /** Advances the horizons by which imported keys expire (E8). */
    record HomesAdvanced(HomeHorizons homes) implements OfCluster {}

    /**
     * Changes rows of the {@link RowStore} if one row still has the expected value. The record must change that value,
     * so that a repeated or outdated record has no effect.
     *
     * @param guard the key of the row that decides whether the record applies
     * @param expected the bytes with which that row's value must start, or none if the row must not exist
     * @param increments the amounts to add to rows that hold a count; a count of zero has no row
     */
    record RowsChanged(
            Bytes guard,
            Bytes expected,
            SortedMap<Bytes, Bytes> puts,
            List<Bytes> deletes,
            SortedMap<Bytes, Long> increments)
            implements LogRecord {

        public RowsChanged {
            puts = Collections.unmodifiableSortedMap(new TreeMap<>(puts));
            deletes = List.copyOf(deletes);
            increments = Collections.unmodifiableSortedMap(new TreeMap<>(increments));
        }

        /** Returns an upper bound on the encoded size in bytes. */
        public int size() {
            return Stream.of(List.of(guard, expected), puts.keySet(), puts.values(), deletes, increments.keySet())
                    .flatMap(Collection::stream)
                    .mapToInt(bytes -> bytes.length() + Integer.BYTES + Long.BYTES)
                    .sum();
        }

        /** Makes the changes if the guard holds, and returns whether it did. */
        boolean applyTo(RowStore rows) {
            Bytes current = rows.get(guard);
            boolean holds = expected.length() == 0 ? current == null : current != null && current.startsWith(expected);
            if (holds) {
                puts.forEach(rows::put);
                deletes.forEach(rows::delete);
                increments.forEach((key, amount) -> {
                    long count = rows.count(key) + amount;
                    if (count == 0) {
                        rows.delete(key);
                    } else {
                        rows.put(key, Bytes.ofLong(count));
                    }
                });
            }
            return holds;
        }
    }
}
