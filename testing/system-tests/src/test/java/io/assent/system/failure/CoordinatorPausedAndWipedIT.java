package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.Databases;
import io.assent.demo.cluster.LocalCluster;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.system.FailoverDrill;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/**
 * Tests that a cluster survives a paused leader and a follower's loss of data. The test pauses the leader for ten
 * seconds while two banks transfer money. A follower then loses its acceptor state, and later all of its data. The
 * other coordinators continue, and their record of the wiped node keeps it out of the cluster until it joins as a new
 * replica.
 */
@FullTierTest
class CoordinatorPausedAndWipedIT {

    /** Ten times the maximum duration of an election. */
    private static final int PAUSE_SECONDS = 10;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private LocalCluster cluster;

    private ClusterWorkload workload;

    @Test
    void pausedLeaderRejoinsAsFollowerAndWipedFollowerOnlyAsNewReplica_Q1() throws Exception {
        cluster = new LocalCluster(
                TestJars.coordinator().program(), TestJars.bank().program(), directory, Databases.EMBEDDED);
        workload = ClusterWorkload.prepare(cluster, ClusterWorkload.ALL_PROTOCOLS);
        ObservedOutcomes observed = new ObservedOutcomes(workload, cluster.banks());

        workload.underLoad(() -> {
            workload.awaitTransfer();
            pauseLeader(observed);
            workload.awaitTransferUnder(Protocol.PAXOS_COMMIT);
            Server leader = workload.awaitLeader(cluster.coordinators());
            Server victim = others(leader).getFirst();
            removeAndRestoreAcceptors(victim);
            wipeData(victim);
            rejoinAsNewReplica(victim);
        });

        workload.verifyFinalState();
        observed.verify();
        FailoverDrill.run(cluster.coordinators());
    }

    private List<Server> others(Server coordinator) {
        List<Server> others = new ArrayList<>(cluster.coordinators());
        others.remove(coordinator);
        return others;
    }

    private void pauseLeader(ObservedOutcomes observed) throws Exception {
        Server oldLeader = workload.awaitLeader(cluster.coordinators());
        oldLeader.signal("STOP");
        CompletableFuture<Void> pause = CompletableFuture.runAsync(
                () -> {}, CompletableFuture.delayedExecutor(PAUSE_SECONDS, TimeUnit.SECONDS));
        try {
            workload.awaitLeader(others(oldLeader));
            workload.awaitTransfer();
            pause.join();
        } finally {
            oldLeader.signal("CONT");
        }
        // The resumed node may still consider itself the leader.
        observed.record(oldLeader, workload.lastTransfers());
        workload.awaitFollower(oldLeader);
        observed.record(oldLeader, workload.lastTransfers());
        workload.awaitTransfer();
    }

    /** The node fails to start until its acceptor state is restored. */
    private void removeAndRestoreAcceptors(Server victim) throws IOException {
        Path acceptors = cluster.dataDirectory(victim.name()).resolve("acceptors");
        Path movedAcceptors = directory.resolve("elsewhere");
        victim.kill();
        Files.move(acceptors, movedAcceptors);
        victim.start();
        awaitStartupFailure(victim, "The group has recorded this replica as acceptor " + victim.name());
        FileSystemUtils.deleteRecursively(acceptors);
        Files.move(movedAcceptors, acceptors);
        workload.restart(victim);
        workload.awaitTransfer();
    }

    /**
     * A wiped node fails every attempt to start under its old replica name, and takes no part in an election meanwhile.
     */
    private void wipeData(Server victim) throws IOException {
        Path data = cluster.dataDirectory(victim.name());
        victim.kill();
        FileSystemUtils.deleteRecursively(data);
        for (int attempt = 0; attempt < 2; attempt++) {
            victim.start();
            awaitStartupFailure(victim, "replica " + victim.name() + " previously had data of group 0");
            assertThat(data.resolve("raft")).doesNotExist();
        }
        workload.awaitTransfer();
    }

    /**
     * Joins the wiped node as a new replica, and then kills one of the old replicas so that the groups need the new one
     * for a majority.
     */
    private void rejoinAsNewReplica(Server victim) {
        Server leader = workload.awaitLeader(others(victim));
        victim.start("--assent.cluster.join=" + leader.url());
        workload.awaitReady(victim);
        assertThat(cluster.dataDirectory(victim.name()).resolve("node"))
                .content()
                .contains("replica=" + victim.name() + "~");
        // The new acceptor takes effect in a later term, possibly under another leader. Every node must identify itself
        // first.
        Polling.until("a leader lists the new acceptor", Timeouts.CONDITION, () -> {
            Server currentLeader = workload.awaitLeader(cluster.coordinators());
            return workload.knowsNewAcceptor(currentLeader, victim);
        });
        Server latestLeader = workload.awaitLeader(cluster.coordinators());
        Server third = others(victim).stream()
                .filter(server -> server != latestLeader)
                .findFirst()
                .orElseThrow();
        third.kill();
        workload.awaitLeader(others(third));
        ClusterWorkload.ALL_PROTOCOLS.forEach(workload::awaitTransferUnder);
        workload.restart(third);
        // The node keeps its new replica name when it restarts without the join property.
        victim.kill();
        workload.restart(victim);
    }

    private static void awaitStartupFailure(Server victim, String reason) {
        Polling.until(victim.name() + " exits", ClusterClient.STARTUP_TIMEOUT, () -> !victim.isAlive());
        assertThat(victim.exitStatus()).as("exit status of %s", victim.name()).isEqualTo(1);
        assertThat(victim.exitReport()).contains(reason).contains("assent.cluster.join");
    }
}
