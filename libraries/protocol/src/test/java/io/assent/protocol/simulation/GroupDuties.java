package io.assent.protocol.simulation;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.BirthMark;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.SlotRange;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The periodic work of the leaders of a {@link ChangingGroup}: initialization, acceptor lists, the floor and the horizon.
 * A seal is modeled by its preconditions, since {@link Simulation} covers the acceptors themselves.
 */
final class GroupDuties {

    private static final long INTERVAL = 100;

    private final ClusterSimulation cluster;
    private final ChangingGroup group;
    private final long paxosCommitFrom;
    private final long retention;

    /** The time at which each retained transaction first appeared in the log. */
    private final NavigableMap<Horizon, Long> births = new TreeMap<>();

    GroupDuties(ClusterSimulation cluster, ChangingGroup group) {
        this.cluster = cluster;
        this.group = group;
        paxosCommitFrom = cluster.pick(List.of(0L, 0L, 8_000L, Long.MAX_VALUE));
        retention = cluster.pick(List.of(500L, 3_000L, 10_000L, 60_000L));
    }

    void onLogged(TransactionId id) {
        births.putIfAbsent(Horizon.of(id), cluster.scheduler.now());
    }

    void tick() {
        long now = cluster.scheduler.now();
        for (ChangingReplica leader : group.replicas.values()) {
            if (!leader.isReady() || now < leader.leadership.nextDutyAt) {
                continue;
            }
            leader.leadership.nextDutyAt = now + INTERVAL;
            if (!ClusterHost.isInitialized(leader.state)) {
                List<SlotRange> slots = leader.host.catalog.slots().slotsOf(group.number);
                group.append(leader, new LogRecord.Founded(TestIds.INCARNATION, TestIds.KEY, 0, slots), leader.term);
                group.append(leader, new LogRecord.Version(ClusterVersion.MINIMUM), leader.term);
            } else if (now < paxosCommitFrom || (recordAcceptors(leader) && settle(leader))) {
                forget(leader);
            }
        }
    }

    static List<String> nodesOf(AcceptorList list) {
        return list.acceptors().stream().map(entry -> entry.id().replica()).toList();
    }

    /** Records the acceptors of this term. Returns false if it has started a new term for another list instead. */
    private boolean recordAcceptors(ChangingReplica leader) {
        GroupState state = leader.state;
        List<String> wanted = leader.configuration().voters().stream()
                .filter(state.cluster()::admitsAcceptorOn)
                .toList();
        SortedMap<Long, AcceptorList> lists = state.acceptors().all();
        List<String> latest =
                lists.isEmpty() ? List.of() : nodesOf(lists.lastEntry().getValue());
        if (wanted.isEmpty() || !(wanted.equals(latest) || wanted.stream().allMatch(reachableFrom(leader)))) {
            return true;
        }
        if (!lists.containsKey(leader.term)) {
            List<AcceptorList.Entry> entries = wanted.stream()
                    .map(node -> new AcceptorList.Entry(new AcceptorId(node, 1), "http://" + node))
                    .toList();
            group.append(leader, new LogRecord.Acceptors(new AcceptorList(entries)), leader.term);
        } else if (!wanted.equals(latest)) {
            List<String> both = latest.stream()
                    .filter(node -> wanted.contains(node) && !node.equals(leader.host.id))
                    .toList();
            group.handOver(leader, node -> both.isEmpty() || both.contains(node));
            return false;
        }
        return true;
    }

    /** Advances the floor over the earlier terms. Returns true if it has passed them already. */
    private boolean settle(ChangingReplica leader) {
        List<List<String>> earlier = leader.state.acceptors().above(leader.state.floor()).entrySet().stream()
                .filter(entry -> entry.getKey() < leader.term)
                .map(entry -> nodesOf(entry.getValue()))
                .toList();
        Optional<List<String>> withoutLeader =
                earlier.stream().filter(list -> !list.contains(leader.host.id)).findFirst();
        if (withoutLeader.isPresent()) {
            cluster.reach("a leader handed over to an acceptor of an earlier term");
            group.handOver(leader, withoutLeader.get()::contains);
        } else if (!earlier.isEmpty()
                && earlier.stream().allMatch(list -> ChangingReplica.isMajority(list, reachableFrom(leader)))
                && !cluster.fault(0.5)) {
            group.submit(leader, new LogRecord.Settled(Horizon.endOf(leader.term - 1)));
        }
        return earlier.isEmpty();
    }

    private Predicate<String> reachableFrom(ChangingReplica leader) {
        return node -> group.replicas.containsKey(node) && cluster.connects(leader.host, cluster.host(node));
    }

    private void forget(ChangingReplica leader) {
        long now = cluster.scheduler.now();
        leader.state.open().stream().limit(2).forEach(open -> group.submit(leader, new LogRecord.Aborted(open.id())));
        births.headMap(group.truth.horizon(), true).clear();
        if (cluster.scheduler.chance(0.3)) {
            births.entrySet().stream()
                    .takeWhile(birth -> now - birth.getValue() > retention)
                    .map(Map.Entry::getKey)
                    .reduce((earlier, later) -> later)
                    .ifPresent(next -> group.submit(leader, new LogRecord.Forgotten(next, new BirthMark(now, next))));
        }
    }
}
