package io.assent.protocol.simulation;

import io.assent.protocol.Protocol;
import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OutcomeReader;
import io.assent.protocol.state.OutcomeReader.Status;
import io.assent.protocol.state.SlotRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Begins transactions and looks them up on random nodes. Each node routes by its own copy of the catalog. */
final class ClusterClients {

    /** About four keys in each of twelve slots, so that a part can have several pages. */
    static final List<String> KEYS = IntStream.iterate(0, i -> i + 1)
            .mapToObj(i -> "key-" + i)
            .filter(key -> SlotRange.slotOf(key) % 1_365 == 700)
            .limit(48)
            .toList();

    private static final int MAX_REDIRECTS = 3;

    private final ClusterSimulation cluster;
    private final List<TransactionId> committed = new ArrayList<>();

    ClusterClients(ClusterSimulation cluster) {
        this.cluster = cluster;
    }

    void onCommitted(TransactionId id) {
        committed.add(id);
    }

    void act(ClusterHost host) {
        if (cluster.scheduler.chance(0.7)) {
            begin(host, cluster.pick(KEYS));
        } else {
            int number = cluster.scheduler.below(host.catalog.groups().size());
            if (!host.catalog.groups().get(number).founding()) {
                leaderOf(number).ifPresent(leader -> start(leader, null));
            }
        }
        if (!committed.isEmpty()) {
            lookUp(host, cluster.pick(committed.subList(Math.max(0, committed.size() - 20), committed.size())));
        }
    }

    /** Sends a begin request, and returns the transaction that already holds the key if the response names one. */
    Optional<TransactionId> begin(ClusterHost host, String key) {
        int slot = SlotRange.slotOf(key);
        int number = host.catalog.slots().ownerOf(slot);
        for (int redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
            ChangingReplica leader = leaderOf(number).orElse(null);
            if (leader == null) {
                break;
            }
            GroupState.KeyedBegin holder = leader.state.findByKey(key);
            if (holder != null && holder.transaction().group() == number) {
                cluster.reachIf(!leader.state.ownsSlotOf(key), "a repeated begin was redirected to its home group");
                return Optional.of(holder.transaction());
            } else if (holder != null) {
                number = holder.transaction().group();
            } else if (leader.state.ownsSlotOf(key)) {
                start(leader, key);
                break;
            } else {
                Catalog catalog = leader.host.catalog;
                Catalog.SlotMove move = catalog.move();
                boolean moving =
                        move != null && move.source() == number && move.slots().contains(slot);
                cluster.reachIf(moving, "a begin met a moving slot");
                number = moving ? move.target() : catalog.slots().ownerOf(slot);
            }
        }
        return Optional.empty();
    }

    private Optional<ChangingReplica> leaderOf(int number) {
        List<ChangingReplica> leaders = cluster.groups.get(number).leaders();
        return leaders.isEmpty()
                ? Optional.empty()
                : Optional.of(cluster.pick(leaders)).filter(leader -> leader.state.founded() != null);
    }

    private void start(ChangingReplica leader, @Nullable String key) {
        ChangingGroup group = cluster.groups.get(leader.state.group());
        var birth =
                new TransactionId.Birth(group.number, TestIds.INCARNATION, leader.term, leader.leadership.sequence++);
        TransactionId id = TransactionId.issue(birth, Protocol.TWO_PHASE, 0, TestIds.KEY);
        if (key != null) {
            group.submit(leader, new LogRecord.Enrolled(id, null, 0, 0, key, "digest"));
        }
        group.submit(leader, new LogRecord.Decided(id, List.of(), 0));
    }

    private void lookUp(ClusterHost host, TransactionId id) {
        ChangingGroup home = cluster.groups.get(id.group());
        Status status;
        if (id.group() >= host.catalog.groups().size()) {
            status = host.isListed() ? Status.EXPIRED : Status.PENDING;
        } else {
            status = host.replicaOf(home)
                    .map(replica -> OutcomeReader.read(replica.state, null, id).status())
                    .orElse(Status.PENDING);
        }
        ClusterChecker.require(
                status != Status.ABORTED
                        && (status != Status.EXPIRED || home.truth.horizon().covers(id)),
                "I6",
                () -> host.id + " reports " + status + " for a retained commit of group " + id.group());
    }
}
