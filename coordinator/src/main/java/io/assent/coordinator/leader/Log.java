package io.assent.coordinator.leader;

import io.assent.protocol.AcceptorList;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The replicated log of one group, as used by the leader runtime.
 *
 * <p>No method blocks on the disk or the network. The result of an append is reported to the {@link Listener}.
 */
public interface Log {

    /** The maximum size of an encoded batch in bytes, including the entry header. */
    int MAX_ENTRY_BYTES = 512 * 1024;

    /** Correlates a submitted batch with its result. Unique within this process. */
    record BatchId(long number) {}

    /**
     * Submits a batch to be appended as one entry. Exactly one of {@link Listener#applied}, {@link Listener#rejected}
     * and {@link Listener#unknown} is called for it.
     *
     * <p>A rejection may be reported on the caller's thread, before this method returns.
     *
     * @param term the term of the leader that wrote the records; they have no effect in an entry of another term
     * @param batch at most 128 records and {@link #MAX_ENTRY_BYTES} bytes; an empty batch serves as a read barrier
     */
    void append(BatchId id, long term, List<LogRecord> batch);

    /**
     * Sets the only listener. Must be called before the first {@link #append}. If this replica is already the leader,
     * {@link Listener#gained} is called immediately.
     */
    void listen(Listener listener);

    /** Returns the state applied on this replica. The instance is replaced only when a snapshot is loaded. */
    GroupState state();

    /** Returns the index of the last applied entry. */
    long appliedIndex();

    /** Returns the index of the last entry that this replica has and knows to be committed. */
    default long commitIndex() {
        return appliedIndex();
    }

    /**
     * Returns whether the group commits, as far as this replica can tell: a leader has committed in the current term, and
     * no work has been waiting for seconds since the last commit.
     */
    default boolean canCommit() {
        return leadership().leader() != null;
    }

    /** Returns why the latest attempt to write a snapshot failed, if it did. The log is not purged meanwhile. */
    default Optional<String> snapshotFailure() {
        return Optional.empty();
    }

    /** Returns whether bulk writes must wait, because they could fill the store's buffer and so stop the group. */
    default boolean isStoreBacklogged() {
        return false;
    }

    /**
     * Returns the milliseconds, by the local clock, since this replica received the last entry that it has applied from
     * the current leader. Returns a very large value if there is no such entry or its age is unknown.
     */
    long staleMillis();

    /** Returns the progress of the log's threads. Takes no lock, because a stuck thread may hold it. */
    default List<Worker> workers() {
        return List.of();
    }

    /** Returns the group's leadership as known to this replica. */
    Leadership leadership();

    /** Returns the replication status as known to this replica. No commit decision depends on it. */
    Status status();

    /**
     * Returns this replica's member id in the group. The id stays the same for as long as the replica's data exists.
     */
    String replica();

    /** Returns whether the group has no other replica, not even one that is being added. */
    default boolean isAlone() {
        return false;
    }

    /**
     * Returns whether the group still depends on acceptors that included a lost replica of this node. It would not survive
     * the loss of another node's data yet.
     */
    default boolean awaitsAcceptorReplacement() {
        return state().version() >= ClusterVersion.MINIMUM
                && state().acceptors().above(state().floor()).values().stream().anyMatch(this::canRetireLostAcceptor);
    }

    private boolean canRetireLostAcceptor(AcceptorList list) {
        List<String> listed =
                list.acceptors().stream().map(entry -> entry.id().replica()).toList();
        return !listed.contains(replica())
                && listed.stream().map(ClusterNode::nodeOf).anyMatch(ClusterNode.nodeOf(replica())::equals)
                && status().replicas().stream()
                                .map(Replica::id)
                                .filter(listed::contains)
                                .count()
                        > listed.size() / 2;
    }

    /** Returns the replicas whose acceptors a new term should use, which excludes one that is leaving (E4). */
    default List<Replica> acceptorReplicas() {
        return status().replicas().stream()
                .filter(replica -> state().cluster().admitsAcceptorOn(replica.node()))
                .toList();
    }

    /**
     * Requests a leadership transfer to another replica, which starts a new term. Does nothing if this replica is not
     * the leader or no eligible replica is reachable. If this replica is eligible, it steps down instead when it is the
     * only one, or when a stalled membership change prevents a transfer. Transactions that are not in the log abort,
     * so use {@link Group#handOver} instead.
     *
     * @param eligible selects the eligible replicas by id
     * @return completes when the attempt has ended, whatever its result, and never exceptionally
     */
    CompletionStage<?> handOver(Predicate<String> eligible);

    /**
     * Performs one membership change towards a group in which the given node has exactly the given replica. Effective
     * only on the leader.
     *
     * <p>A lost replica is removed only after it has been unreachable for several seconds. A new replica must be
     * reachable, and becomes a member once it has caught up.
     *
     * @param node the id of a node to which the group is assigned
     * @param replica the replica that the node should have, or null for none
     * @return the resulting members and, if the target has not been reached, the reason; call again to continue.
     *     Completes within about a second, and never exceptionally
     */
    CompletionStage<Members> settle(String node, @Nullable String replica);

    /**
     * The members of a group after a membership request.
     *
     * @param replicas the replica ids
     * @param obstacle a clause that explains why the members differ from those requested, or null if they do not
     */
    record Members(SortedSet<String> replicas, @Nullable String obstacle) {
        public Members {
            replicas = Collections.unmodifiableSortedSet(new TreeSet<>(replicas));
        }
    }

    /**
     * Receives append results and leadership changes, on the log's threads and in log order.
     *
     * <p>Implementations must not block or throw.
     */
    interface Listener {
        /** Called when a batch from this process has been applied locally. The results are in record order. */
        void applied(BatchId id, long index, long term, List<ApplyResult> results);

        /** Called when a batch from this process was definitely not appended. */
        void rejected(BatchId id);

        /**
         * Called when it is unknown whether a batch from this process was appended. A later entry or a change of leader
         * settles the question.
         */
        void unknown(BatchId id);

        /**
         * Called when this replica has become leader and applied its first entry of the term, and so all earlier ones.
         */
        void gained(long term);

        /** Called when this replica has lost leadership. */
        void lost();
    }

    /**
     * The leadership of a group as known to one replica.
     *
     * @param term the latest known term, or 0 before the first election
     * @param leader the node id of the leader, or null if there is none
     * @param ready whether this node is the leader and has applied its first entry of the term
     */
    record Leadership(long term, @Nullable String leader, boolean ready) {}

    /** The Raft role of a replica. */
    enum Role {
        LEADER,
        FOLLOWER,
        CANDIDATE,
        /** The role is not known to this node, or the replica has not responded for several seconds. */
        UNKNOWN
    }

    /**
     * The replication status of a group.
     *
     * @param caughtUp whether, at least once since startup, this replica has known a leader and applied everything that
     *     leader had committed
     * @param accepting whether this replica can take new transactions; false while its disk space is low, although it
     *     still appends batches then
     * @param replicas all replicas of the group, including this one
     */
    record Status(Leadership leadership, boolean caughtUp, boolean accepting, List<Replica> replicas) {
        public Status {
            replicas = List.copyOf(replicas);
        }
    }

    /**
     * The status of one replica.
     *
     * @param node the id of the node that hosts the replica
     * @param id the replica's member id, or null if the node currently has no member in the group
     * @param lastIndex the highest log index that the replica is known to have, or null if unknown
     * @param lag the number of entries by which the replica trails the leader, or null if unknown
     */
    record Replica(
            String node,
            @Nullable String id,
            Role role,
            @Nullable Long lastIndex,
            @Nullable Long lag) {}
}
