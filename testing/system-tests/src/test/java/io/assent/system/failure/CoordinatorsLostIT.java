package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.LocalCluster;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests how transfers between two banks end when all coordinators are killed at once. The tests share one cluster. */
@FullTierTest
class CoordinatorsLostIT {

    private static final int OUTAGES = 2;

    /** An outage may find no Paxos Commit transaction prepared, and is then repeated up to this number of times. */
    private static final int MAX_OUTAGES = 5;

    /** The leader has learned that a bank knows the decision, and has not sent COMMIT to any bank. */
    private static final String PRE_COMMITTED = "replied-pre-commit";

    /** A transaction is decided, and no bank has been notified. */
    private static final String DECIDED = "before-send-commit";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    @AutoClose
    private static CrashableCluster crashable;

    private final LocalCluster cluster = crashable.cluster();
    private ClusterWorkload workload;

    @BeforeAll
    static void createCluster() throws IOException {
        crashable = CrashableCluster.create(directory, CrashableCluster.SLOW_ELECTIONS);
    }

    /**
     * Under three-phase commit, a bank that knows the decision completes without a coordinator and informs its peer, and
     * a bank that has not voted lets its peer abort. A transaction blocks only if both banks are uncertain.
     */
    @Test
    @Tag("V")
    void threePhaseCommitBlocksOnlyIfNoBankKnowsTheDecision_V() throws Exception {
        workload = ClusterWorkload.prepare(cluster, List.of(Protocol.THREE_PHASE));

        workload.underLoad(() -> {
            for (int outage = 0; outage < OUTAGES; outage++) {
                workload.awaitTransfer();
                crashable.killAllCoordinatorsAt(PRE_COMMITTED);
                awaitTerminationByPeers();
                restartCoordinators();
            }
        });

        workload.verifyFinalState();
    }

    private void awaitTerminationByPeers() {
        Set<String> before = workload.inDoubt();
        Polling.until("the banks complete what one of them knows, and block on the rest", Timeouts.CONDITION, () -> {
            Set<String> blocked = workload.inDoubt();
            blocked.retainAll(before);
            return blocked.size() < before.size()
                    && cluster.banks().stream()
                            .allMatch(bank -> workload.prepared(bank).containsAll(blocked));
        });
    }

    /**
     * Under Paxos Commit and two-phase commit, prepared branches stay prepared, even across a restart of their bank. They
     * complete when the coordinators, which are also the acceptors, return.
     */
    @Test
    void branchesStayPreparedUntilTheCoordinatorsReturnAndThenReachOneOutcome() throws Exception {
        workload = ClusterWorkload.prepare(cluster, List.of(Protocol.TWO_PHASE, Protocol.PAXOS_COMMIT));
        Set<String> blocked = new TreeSet<>();

        workload.underLoad(() -> {
            boolean last = false;
            for (int outage = 1; !last; outage++) {
                workload.awaitTransfer();
                crashable.killAllCoordinatorsAt(DECIDED);
                workload.inDoubt().stream()
                        .filter(id -> TransactionId.parse(id).protocol() == Protocol.PAXOS_COMMIT)
                        .forEach(blocked::add);
                last = outage >= (blocked.isEmpty() ? MAX_OUTAGES : OUTAGES);
                if (last) {
                    restartBanks();
                }
                restartCoordinators();
            }
        });

        workload.verifyFinalState();
        assertThat(blocked)
                .as("Paxos Commit transactions that were in doubt without a coordinator")
                .isNotEmpty();
    }

    /**
     * Restarts one bank after the other, so the first retries its lookups for as long as the second takes to start. A
     * restarted bank cannot receive anything that a dead coordinator sent earlier, so none of its branches may complete.
     */
    private void restartBanks() {
        Map<String, Set<String>> prepared = new TreeMap<>();
        for (Server bank : cluster.banks()) {
            bank.kill();
            workload.restart(bank);
            prepared.put(bank.name(), workload.prepared(bank));
        }
        for (Server bank : cluster.banks().reversed()) {
            workload.awaitReady(bank);
            assertThat(workload.prepared(bank)).containsAll(prepared.get(bank.name()));
        }
    }

    private void restartCoordinators() {
        cluster.coordinators().forEach(Server::start);
        cluster.coordinators().forEach(workload::awaitReady);
    }
}
