package io.assent.protocol.simulation;

import io.assent.protocol.simulation.ChangingReplica.Configuration;
import io.assent.protocol.simulation.ChangingReplica.Entry;
import io.assent.protocol.simulation.ChangingReplica.Leadership;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.GroupStates;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.LogRecordCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A Raft group whose voters change as they do in Ratis. A new replica catches up before a joint configuration is
 * appended, a configuration takes effect when it is appended, and a new leader replaces a joint configuration with its
 * new half.
 *
 * <p>Unlike in {@link RaftGroup}, an append and its response are one step, of which either half can be lost.
 */
final class ChangingGroup {

    private static final long ELECTION_TIMEOUT = 150;
    private static final long STAGING_TIMEOUT = 1_500;

    final int number;

    /** The replicas that have data, by node. */
    final SortedMap<String, ChangingReplica> replicas = new TreeMap<>();

    /** The entries that any leader has committed, and the state that results from them. */
    final List<Entry> committed = new ArrayList<>();

    final GroupState truth;

    private final ClusterSimulation cluster;
    private final Scheduler scheduler;
    private final Set<Long> ledTerms = new TreeSet<>();
    private final Set<String> deleted = new TreeSet<>();

    ChangingGroup(ClusterSimulation cluster, int number) {
        this.cluster = cluster;
        this.scheduler = cluster.scheduler;
        this.number = number;
        truth = new GroupState(number);
    }

    /** Returns the running replicas that believe that they lead. */
    List<ChangingReplica> leaders() {
        return replicas.values().stream().filter(ChangingReplica::isReady).toList();
    }

    void open(ClusterHost host, List<String> founders) {
        cluster.reachIf(deleted.contains(host.id), "a deleted replica returned");
        ChangingReplica replica = new ChangingReplica(host, number, founders);
        replica.copying = founders.isEmpty() && cluster.mutant != ClusterMutant.ELECTION_WHILE_COPYING;
        replicas.put(host.id, replica);
    }

    void delete(ClusterHost host) {
        if (replicas.remove(host.id) != null) {
            deleted.add(host.id);
        }
    }

    /** Restarts a replica from its snapshot and log. */
    void restart(ChangingReplica replica) {
        ClusterHost host = replica.host;
        Configuration stored = replica.configuration();
        replica.loadSnapshot();
        replica.initializing =
                !stored.voters().contains(host.id) || !stored.previous().contains(host.id);
    }

    void tick() {
        for (ChangingReplica replica : replicas.values()) {
            if (replica.copying && replica.host.up) {
                checkCopy(replica);
            }
            if (replica.leadership != null) {
                lead(replica);
            } else if (replica.mayCampaign()
                    && (scheduler.now() - replica.heardAt > ELECTION_TIMEOUT
                            ? scheduler.chance(0.3)
                            : cluster.fault(0.001))) {
                campaign(replica);
            }
            if (replica.host.up && scheduler.chance(0.004)) {
                replica.snapshot = GroupStates.encode(replica.state);
                replica.snapshotIndex = replica.applied;
                cluster.checker.checkSnapshot(this, replica);
            }
        }
    }

    /** Lets an added replica start elections once its log has passed all earlier configurations (E9). */
    private void checkCopy(ChangingReplica replica) {
        String node = replica.host.id;
        GroupPlacement placement = replica.host.catalog.groups().get(number);
        LogRecord.Placed placed = replica.state.cluster().placed();
        cluster.reachIf(
                !replica.initializing && replica.configuration().isElectedAlone(node),
                "a returning replica replayed a configuration in which it was alone");
        replica.copying = !placement.nodes().contains(node)
                && (placed == null
                        || !placement.isChanging(node)
                        || placed.epoch() < placement.change().epoch());
    }

    // Elections

    private void campaign(ChangingReplica candidate) {
        Configuration configuration = candidate.configuration();
        Map<String, ChangingReplica> votes = new TreeMap<>(Map.of(candidate.host.id, candidate));
        replicas.forEach((node, voter) -> {
            if (configuration.contains(node)
                    && voter.wouldVoteFor(candidate)
                    && cluster.connects(candidate.host, voter.host)
                    && !isStalled(voter)
                    && !cluster.fault(0.2)) {
                votes.put(node, voter);
            }
        });
        if (!configuration.isQuorum(votes::containsKey) && !configuration.isElectedAlone(candidate.host.id)) {
            return;
        }
        long term =
                1 + votes.values().stream().mapToLong(voter -> voter.term).max().orElseThrow();
        ClusterChecker.require(ledTerms.add(term), "I24", () -> "group " + number + " has two leaders in term " + term);
        for (ChangingReplica voter : votes.values()) {
            voter.term = term;
            voter.leadership = null;
            voter.heardAt = scheduler.now();
        }
        cluster.reachIf(configuration.isJoint(), "a leader was elected under a joint configuration");
        cluster.reachIf(!leaders().isEmpty(), "a deposed leader kept running");
        cluster.log(() -> "group " + number + " elects " + candidate.host.id + " in term " + term);
        candidate.leadership = new Leadership();
        candidate.leadership.firstIndex = candidate.log.size() + 1;
        configure(candidate, configuration.voters(), configuration.voters());
    }

    /** Transfers leadership to a random eligible voter, if there is one and it is reachable. */
    void handOver(ChangingReplica leader, Predicate<String> eligible) {
        List<ChangingReplica> successors = replicas.values().stream()
                .filter(other -> !other.equals(leader)
                        && eligible.test(other.host.id)
                        && leader.configuration().voters().contains(other.host.id)
                        && cluster.connects(leader.host, other.host))
                .toList();
        if (!successors.isEmpty() && !isStalled(leader)) {
            ChangingReplica successor = cluster.pick(successors);
            replicate(leader, successor, leader.log.size());
            if (leader.leadership != null && successor.mayCampaign()) {
                campaign(successor);
            }
        }
    }

    private boolean isStalled(ChangingReplica replica) {
        return replica.leadership != null && scheduler.now() < replica.leadership.stalledUntil;
    }

    // Appending

    /** Submits a record, which may be overtaken by later ones or reach the log in a later term. */
    void submit(ChangingReplica leader, LogRecord record) {
        long author = leader.term;
        scheduler.after(
                cluster.fault(0.05) ? scheduler.below(1_500) : 0, "append", () -> append(leader, record, author));
    }

    void append(ChangingReplica leader, LogRecord record, long author) {
        if (leader.leadership != null) {
            LogRecord stored = LogRecordCodec.decode(LogRecordCodec.encode(List.of(record)))
                    .getFirst();
            leader.log.add(new Entry(leader.term, leader.configuration(), stored, author));
        }
    }

    void reconfigure(ChangingReplica leader, String node, boolean adds) {
        List<String> voters = leader.configuration().voters();
        if (!leader.voters().stable() || adds == voters.contains(node)) {
            return;
        }
        if (adds) {
            leader.leadership.staging = node;
            leader.leadership.stagingHeardAt = scheduler.now();
            leader.leadership.matched.remove(node);
        } else {
            configure(
                    leader, voters.stream().filter(other -> !other.equals(node)).toList(), voters);
        }
    }

    private void configure(ChangingReplica leader, List<String> voters, List<String> previous) {
        Configuration next = new Configuration(leader.log.size() + 1, voters, previous);
        if ((next.isJoint() || leader.configuration().isJoint()) && cluster.fault(0.2)) {
            leader.leadership.stalledUntil = scheduler.now() + scheduler.between(100, 1_000);
        }
        leader.log.add(new Entry(leader.term, next, null, leader.term));
        cluster.log(() -> "group " + number + " appends " + next + " at " + leader.host.id);
    }

    // Replication

    private void lead(ChangingReplica leader) {
        Leadership leadership = leader.leadership;
        if (isStalled(leader)) {
            return;
        }
        for (ChangingReplica follower : replicas.values()) {
            String node = follower.host.id;
            if (!follower.equals(leader)
                    && leader.leadership != null
                    && (leader.configuration().contains(node) || node.equals(leadership.staging))
                    && cluster.connects(leader.host, follower.host)
                    && !cluster.fault(0.15)) {
                replicate(leader, follower, 1 + scheduler.below(40));
            }
        }
        if (leader.leadership != null) {
            commit(leader);
            continueChange(leader);
        }
    }

    private void replicate(ChangingReplica leader, ChangingReplica follower, int maxEntries) {
        if (follower.term > leader.term) {
            leader.term = follower.term;
            leader.leadership = null;
            return;
        }
        boolean staged = follower.host.id.equals(leader.leadership.staging);
        follower.term = leader.term;
        follower.leadership = null;
        follower.heardAt = scheduler.now();
        follower.initializing &= staged;
        int common = discardConflicts(leader, follower);
        boolean installs = leader.snapshotIndex > common && scheduler.chance(0.2);
        int last = installs ? leader.snapshotIndex : Math.min(leader.log.size(), common + maxEntries);
        follower.log.addAll(leader.log.subList(common, last));
        if (installs) {
            follower.snapshot = leader.snapshot;
            follower.snapshotIndex = last;
            follower.loadSnapshot();
            cluster.reachIf(staged, "a new replica installed a snapshot");
        }
        applyUpTo(follower, Math.min(last, leader.applied));
        if (!cluster.fault(0.1)) {
            leader.leadership.matched.put(follower.host.id, last);
        }
        if (staged) {
            leader.leadership.stagingHeardAt = scheduler.now();
            cluster.crashSometimes(follower.host, 0.06, "a replica was killed while it caught up");
        }
    }

    /** Truncates the follower's log to the part that it shares with the leader's, and returns its length. */
    private int discardConflicts(ChangingReplica leader, ChangingReplica follower) {
        int common = Math.min(leader.log.size(), follower.log.size());
        while (common > 0
                && leader.log.get(common - 1).term()
                        != follower.log.get(common - 1).term()) {
            common--;
        }
        ClusterChecker.require(common >= follower.applied, "I24", () -> "group " + number + " lost an applied entry");
        cluster.reachIf(
                follower.configuration().index() > common
                        && follower.configuration().isJoint(),
                "a new leader discarded a configuration");
        follower.log.subList(common, follower.log.size()).clear();
        return common;
    }

    private void commit(ChangingReplica leader) {
        int index = leader.log.size();
        while (index > leader.applied && !isOnQuorum(leader, index)) {
            index--;
        }
        if (index <= leader.applied || index < leader.leadership.firstIndex) {
            return;
        }
        int known = Math.min(index, committed.size());
        ClusterChecker.require(
                known == 0 || leader.log.get(known - 1).equals(committed.get(known - 1)),
                "I24",
                () -> "group " + number + " committed two entries at index " + known);
        for (Entry entry : leader.log.subList(known, index)) {
            committed.add(entry);
            cluster.onCommitted(this, leader, entry, apply(truth, entry));
        }
        applyUpTo(leader, index);
    }

    private static boolean isOnQuorum(ChangingReplica leader, int index) {
        return leader.configuration().isQuorum(node -> leader.hasStored(node, index));
    }

    private void continueChange(ChangingReplica leader) {
        Leadership leadership = leader.leadership;
        Configuration latest = leader.configuration();
        String staging = leadership.staging;
        if (staging != null && leader.hasStored(staging, leader.applied)) {
            leadership.staging = null;
            configure(
                    leader,
                    Stream.concat(latest.voters().stream(), Stream.of(staging))
                            .sorted()
                            .toList(),
                    latest.voters());
        } else if (staging != null && scheduler.now() - leadership.stagingHeardAt > STAGING_TIMEOUT) {
            leadership.staging = null;
        } else if (latest.isJoint() && latest.index() <= leader.applied) {
            configure(leader, latest.voters(), latest.voters());
        }
    }

    private void applyUpTo(ChangingReplica replica, int index) {
        while (replica.applied < index) {
            apply(replica.state, replica.log.get(replica.applied++));
        }
    }

    /** Applies an entry, and returns whether its record was written in the entry's term and not rejected. */
    private boolean apply(GroupState state, Entry entry) {
        if (entry.record() == null || entry.author() != entry.term()) {
            state.advance(entry.term());
            return false;
        }
        ApplyResult result = cluster.mutant.apply(state, entry.record(), entry.term());
        return result == ApplyResult.Known.APPLIED || result == ApplyResult.Known.COMMITTED;
    }
}
