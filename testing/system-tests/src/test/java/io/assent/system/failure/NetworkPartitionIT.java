package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.Databases;
import io.assent.demo.cluster.LocalCluster;
import io.assent.demo.cluster.ScriptedTransfers;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that outcomes stay consistent during network partitions, while the banks transfer money. The test isolates the
 * leader, separates the leader from one bank, and isolates a follower together with one bank. The majority side
 * continues, and the minority side reports only outcomes that it can prove. Clients reach both sides throughout.
 */
@Tag("U5")
@FullTierTest
@Tag(FullTierPart.CRASHES)
class NetworkPartitionIT {

    /** The number of lookups that must leave an in-doubt branch unresolved. */
    private static final int UNRESOLVED_LOOKUPS = 2;

    /** The variants of the test. Each has a minority side whose reported outcomes are verified. */
    private enum Isolated {
        LEADER,
        BANK
    }

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final ClusterClient client = new ClusterClient(Duration.ofSeconds(10));
    private Network network;
    private LocalCluster cluster;
    private ClusterWorkload workload;
    private ObservedOutcomes observed;

    @AfterEach
    void stopCluster() {
        try {
            if (cluster != null) {
                cluster.close();
            }
        } finally {
            if (network != null) {
                network.close();
            }
        }
    }

    @Test
    void minorityNeverReportsAnOutcomeThatContradictsTheMajority_U5() throws Exception {
        Optional<String> unavailableReason = Network.unavailableReason();
        assumeTrue(unavailableReason.isEmpty(), () -> "No network to cut: " + unavailableReason.orElse(""));
        List<Isolated> partitions = List.of(Isolated.values());
        network = Network.of(List.of("n1", "n2", "n3", "bank-a", "bank-b"));
        cluster = new LocalCluster(
                Timeouts.withSlowElections(TestJars.coordinator()
                        .program(
                                // The network is local to this machine, so the open ports are not exposed.
                                "-Dassent.security.open=true",
                                "-Dassent.raft.open=true",
                                "-Dassent.delivery.allowed-hosts=" + network.range())),
                TestJars.bank()
                        .program(
                                "-Dassent.security.open=true",
                                // Cap the backoff, so that an isolated bank retries every few seconds.
                                "-Dassent.participant.lookup.longest=3s",
                                "-Dbank.transfer.allowed-hosts="
                                        + network.host("bank-a").address() + ","
                                        + network.host("bank-b").address()),
                directory,
                Databases.EMBEDDED,
                network::host);
        workload = ClusterWorkload.prepare(cluster, ClusterWorkload.ALL_PROTOCOLS);
        observed = new ObservedOutcomes(workload, cluster.banks());

        workload.underLoad(() -> {
            workload.awaitTransfer();
            for (Isolated isolated : partitions) {
                switch (isolated) {
                    case LEADER -> isolateLeader();
                    case BANK -> {
                        separateLeaderFromBank();
                        isolateFollowerWithBank();
                    }
                }
            }
        });

        workload.verifyFinalState();
        observed.verify();
    }

    /** The other coordinators elect a leader and continue. The old leader cannot know their decisions. */
    private void isolateLeader() {
        Server oldLeader = workload.awaitLeader(cluster.coordinators());
        List<Server> majority = without(oldLeader);
        cut(List.of(oldLeader), without(oldLeader, cluster.all()));

        observed.record(oldLeader, workload.lastTransfers());
        workload.awaitLeader(majority);
        workload.awaitTransfer();
        String decidedByMajority = transfer(majority);
        observed.assertPending(oldLeader, decidedByMajority);
        observed.record(oldLeader, workload.lastTransfers());
        assertThat(client.transaction(oldLeader, decidedByMajority, "local"))
                .hasValueSatisfying(view -> assertThat(view.state()).isEqualTo("PENDING"));
        assertThat(client.outcome(List.of(oldLeader), decidedByMajority, "linearizable"))
                .isEmpty();

        network.heal();
        workload.awaitFollower(oldLeader);
        workload.awaitTransfer();
    }

    /**
     * The leader cannot deliver its decision, so the bank learns it from the other coordinators during the partition.
     */
    private void separateLeaderFromBank() {
        Server leader = workload.awaitLeader(cluster.coordinators());
        Server bank = cluster.bankB();
        cut(List.of(leader), List.of(bank));

        String undelivered = transfer(cluster.coordinators());
        Polling.until(
                bank.name() + " completes " + undelivered,
                Timeouts.CONDITION,
                () -> !workload.prepared(bank).contains(undelivered));

        network.heal();
        workload.awaitTransfer();
    }

    /**
     * A transaction that the majority decides stays in doubt at the bank, because the only reachable coordinator does
     * not know the outcome.
     */
    private void isolateFollowerWithBank() {
        Server leader = workload.awaitLeader(cluster.coordinators());
        Server follower = without(leader).getFirst();
        Server bank = cluster.bankB();
        ScriptedTransfers transfers = workload.transfersThrough(without(follower));
        // The partition begins after the calls, because the bank needs the majority to enlist its branch.
        String decidedByMajority = transfers.execute(List.of(
                transfers.debit(cluster.bankA(), "1.00", true),
                transfers.credit(bank, "1.00", true),
                id -> cut(List.of(follower, bank), without(bank, without(follower, cluster.all())))));
        observed.assertPending(follower, decidedByMajority);
        observed.record(follower, workload.lastTransfers());
        int before = client.lookupCount(follower);
        Polling.until(
                bank.name() + " sends lookups to " + follower.name(),
                Timeouts.CONDITION,
                () -> client.lookupCount(follower) >= before + UNRESOLVED_LOOKUPS);
        assertThat(workload.prepared(bank)).contains(decidedByMajority);

        network.heal();
        Polling.until(
                bank.name() + " completes " + decidedByMajority,
                Timeouts.CONDITION,
                () -> !workload.prepared(bank).contains(decidedByMajority));
        workload.awaitTransfer();
    }

    /** Commits a transfer between the banks. Both vote before the commit is requested. */
    private String transfer(List<Server> coordinators) {
        ScriptedTransfers transfers = workload.transfersThrough(coordinators);
        return transfers.execute(List.of(
                transfers.debit(cluster.bankA(), "1.00", true), transfers.credit(cluster.bankB(), "1.00", true)));
    }

    private void cut(List<Server> oneSide, List<Server> otherSide) {
        network.cut(
                oneSide.stream().map(Server::name).toList(),
                otherSide.stream().map(Server::name).toList());
    }

    private List<Server> without(Server coordinator) {
        return without(coordinator, cluster.coordinators());
    }

    private static List<Server> without(Server excluded, List<Server> servers) {
        List<Server> others = new ArrayList<>(servers);
        others.remove(excluded);
        return others;
    }
}
