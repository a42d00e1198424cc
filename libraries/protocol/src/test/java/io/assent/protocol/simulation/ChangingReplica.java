package io.assent.protocol.simulation;

import io.assent.protocol.cluster.ReplicaChange;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.GroupStates;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One replica of a {@link ChangingGroup}. Log indexes start at 1. */
final class ChangingReplica {

    final ClusterHost host;

    // Durable. The model keeps the entries that a snapshot covers, because it reads configurations from them.
    final List<Entry> log = new ArrayList<>();
    long term;
    byte[] snapshot;
    int snapshotIndex;

    /** Whether the replica was added and has not applied the PLACEMENT record of that change yet (E9). */
    boolean copying;

    // Lost in a crash.
    GroupState state;
    int applied;
    long heardAt;

    /** Whether the replica waits to be contacted as a voter before it starts elections, as in Ratis. */
    boolean initializing;

    @Nullable
    Leadership leadership;

    private final Configuration initial;

    /** A log entry and the configuration that is in effect from it on. An entry without a record is a configuration. */
    record Entry(
            long term,
            Configuration configuration,
            @Nullable LogRecord record,
            long author) {}

    /**
     * The voters of a group.
     *
     * @param previous the old half of a joint configuration; equal to {@code voters} in any other
     */
    record Configuration(int index, List<String> voters, List<String> previous) {

        boolean isJoint() {
            return !voters.equals(previous);
        }

        boolean contains(String node) {
            return voters.contains(node) || previous.contains(node);
        }

        boolean isQuorum(Predicate<String> nodes) {
            return isMajority(voters, nodes) && isMajority(previous, nodes);
        }

        /** Returns whether Ratis lets a node win an election without another vote. */
        boolean isElectedAlone(String node) {
            return previous.size() == 1 && previous.contains(node) && voters.contains(node);
        }
    }

    /** The state of a leader. */
    static final class Leadership {
        final Map<String, Integer> matched = new TreeMap<>();
        int firstIndex;
        long sequence;
        long stalledUntil;
        long nextDutyAt;

        /** The node that is catching up before it becomes a voter, and the time of its last response. */
        @Nullable
        String staging;

        long stagingHeardAt;
    }

    /** Creates an empty replica. {@code founders} is empty unless the replica is an initial member. */
    ChangingReplica(ClusterHost host, int group, List<String> founders) {
        this.host = host;
        initial = new Configuration(0, founders, founders);
        initializing = founders.isEmpty();
        state = new GroupState(group);
        snapshot = GroupStates.encode(state);
    }

    static boolean isMajority(List<String> all, Predicate<String> nodes) {
        int count = 0;
        for (String node : all) {
            count += nodes.test(node) ? 1 : 0;
        }
        return 2 * count > all.size();
    }

    /** Returns the latest configuration, committed or not. */
    Configuration configuration() {
        return log.isEmpty() ? initial : log.getLast().configuration();
    }

    /** Returns whether this replica believes that it leads, and has applied an entry of its own term. */
    boolean isReady() {
        return leadership != null && applied >= leadership.firstIndex;
    }

    boolean mayCampaign() {
        return host.up && !initializing && !copying && configuration().voters().contains(host.id);
    }

    boolean wouldVoteFor(ChangingReplica candidate) {
        return lastTerm() < candidate.lastTerm()
                || (lastTerm() == candidate.lastTerm() && log.size() <= candidate.log.size());
    }

    private long lastTerm() {
        return log.isEmpty() ? 0 : log.getLast().term();
    }

    void loadSnapshot() {
        state = GroupStates.decode(snapshot);
        applied = snapshotIndex;
    }

    /** Returns what the coordinator reads from Ratis at a leader. */
    ReplicaChange.Voters voters() {
        Configuration latest = configuration();
        return new ReplicaChange.Voters(
                host.id,
                latest.voters(),
                leadership.staging == null && !latest.isJoint() && latest.index() <= applied,
                latest.voters().stream()
                        .filter(node -> !hasStored(node, latest.index()))
                        .toList());
    }

    /** Returns whether this leader knows that a node has stored an entry. */
    boolean hasStored(String node, int index) {
        return node.equals(host.id) || leadership.matched.getOrDefault(node, 0) >= index;
    }
}
