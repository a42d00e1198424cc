package io.assent.protocol.simulation;

import io.assent.protocol.AcceptorList;
import io.assent.protocol.TransactionId;
import io.assent.protocol.simulation.ChangingReplica.Configuration;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.GroupStates;
import io.assent.protocol.state.SlotRange;
import io.assent.protocol.state.SlotTable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Checks the invariants of the {@link ClusterSimulation} against the committed state of all groups. */
final class ClusterChecker {

    private final ClusterSimulation cluster;

    /** The transaction that each key began last. */
    private final SortedMap<String, TransactionId> holders = new TreeMap<>();

    ClusterChecker(ClusterSimulation cluster) {
        this.cluster = cluster;
    }

    static void require(boolean condition, String invariant, Supplier<String> message) {
        if (!condition) {
            throw new Violation(invariant, message.get());
        }
    }

    /** Returns the transaction that holds a key, unless the horizon of its home group has passed it. */
    Optional<TransactionId> holderOf(String key) {
        return Optional.ofNullable(holders.get(key))
                .filter(id -> !cluster.groups.get(id.group()).truth.horizon().covers(id));
    }

    void onBegun(String key, TransactionId id) {
        require(holderOf(key).orElse(id).equals(id), "I14", () -> key + " began a second transaction");
        TransactionId previous = holders.put(key, id);
        cluster.reachIf(
                previous != null && previous.group() != id.group(), "an expired key was reused in another group");
    }

    void checkSlots() {
        List<ChangingGroup> groups = cluster.groups;
        for (ChangingGroup group : groups) {
            for (ChangingGroup other : groups.subList(0, group.number)) {
                require(
                        !overlap(group.truth.slots(), other.truth.slots()),
                        "I23",
                        () -> "groups " + other.number + " and " + group.number + " own the same slot");
            }
        }
        holders.keySet().forEach(key -> holderOf(key).ifPresent(id -> checkKey(key, id)));
    }

    private static boolean overlap(List<SlotRange> some, List<SlotRange> others) {
        return some.stream()
                .anyMatch(
                        one -> others.stream().anyMatch(other -> one.from() <= other.to() && other.from() <= one.to()));
    }

    private void checkKey(String key, TransactionId id) {
        int slot = SlotRange.slotOf(key);
        for (ChangingGroup group : cluster.groups) {
            if (group.number == id.group() || owns(group, slot)) {
                GroupState.KeyedBegin found = group.truth.findByKey(key);
                require(
                        found != null && found.transaction().equals(id),
                        "I23",
                        () -> "group " + group.number + " lacks " + key + ", which began in group " + id.group());
            }
        }
    }

    private static boolean owns(ChangingGroup group, int slot) {
        for (SlotRange range : group.truth.slots()) {
            if (range.contains(slot)) {
                return true;
            }
        }
        return false;
    }

    /** Checks the committed voters against the catalog and the acceptor lists. */
    void checkVoters(ChangingGroup group) {
        if (group.committed.isEmpty()) {
            return;
        }
        Configuration voters = group.committed.getLast().configuration();
        GroupPlacement placement = cluster.catalog().groups().get(group.number);
        require(
                Stream.of(voters.voters(), voters.previous())
                        .allMatch(half -> half.containsAll(placement.nodes())
                                && placement.hosts().containsAll(half)),
                "I25",
                () -> "group " + group.number + " has " + voters + ", but the catalog has " + placement);
        Predicate<String> live = node -> voters.contains(node) && group.replicas.containsKey(node);
        List<String> inAllLists = new ArrayList<>(voters.voters());
        for (AcceptorList list :
                group.truth.acceptors().above(group.truth.floor()).values()) {
            List<String> nodes = GroupDuties.nodesOf(list);
            inAllLists.retainAll(nodes);
            require(
                    ChangingReplica.isMajority(nodes, live)
                            && inAllLists.stream().anyMatch(live),
                    "I26",
                    () -> "group " + group.number + " has " + voters + ", which cannot settle the acceptors " + nodes);
        }
    }

    /** Checks that no quorum could elect a replica that lacks a committed entry, whichever messages were lost. */
    void checkQuorums(ChangingGroup group) {
        int last = group.committed.size();
        for (ChangingReplica candidate : group.replicas.values()) {
            if (last == 0
                    || !candidate.mayCampaign()
                    || (candidate.log.size() >= last
                            && candidate.log.get(last - 1).term()
                                    == group.committed.getLast().term())) {
                continue;
            }
            Configuration voters = candidate.configuration();
            Predicate<String> votes = node ->
                    group.replicas.containsKey(node) && group.replicas.get(node).wouldVoteFor(candidate);
            require(
                    !voters.isQuorum(votes) && !voters.isElectedAlone(candidate.host.id),
                    "I24",
                    () -> candidate.host.id + " lacks a committed entry of group " + group.number
                            + ", but can be elected under " + voters);
        }
    }

    void checkSnapshot(ChangingGroup group, ChangingReplica replica) {
        require(
                replica.applied < group.committed.size()
                        || Arrays.equals(replica.snapshot, GroupStates.encode(group.truth)),
                "I10",
                () -> "the state of group " + group.number + " differs on " + replica.host.id);
    }

    /** Checks that the groups of a settled cluster have the replicas and slots that the catalog lists. */
    void checkTarget() {
        Catalog catalog = cluster.catalog();
        for (ChangingGroup group : cluster.groups) {
            List<String> hosts = List.copyOf(group.replicas.keySet());
            require(
                    hosts.equals(catalog.groups().get(group.number).target())
                            && catalog.nodesIn(ClusterNode.State.ACTIVE).containsAll(hosts),
                    "I27",
                    () -> "group " + group.number + " has ended on " + hosts);
        }
        List<SlotTable.Range> owned = cluster.groups.stream()
                .flatMap(group -> group.truth.slots().stream().map(slots -> new SlotTable.Range(slots, group.number)))
                .toList();
        require(new SlotTable(owned).equals(catalog.slots()), "I27", () -> "the groups own " + owned);
    }
}
