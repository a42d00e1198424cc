package io.assent.coordinator.cluster.failover;

import static io.assent.coordinator.cluster.failover.FailoverAssessor.CONFIRMING_ROUNDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.cluster.failover.FailoverAssessor.Voter;
import io.assent.coordinator.leader.PeerProbes.Result;
import io.assent.protocol.api.ClusterView.FailedConnection;
import io.assent.protocol.api.ClusterView.Failover;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the assessment of a group whose nodes are numbered from 1 and led by node 1. "23" is the probe from 2 to 3. */
class FailoverAssessorTest {

    private final FailoverAssessor assessor = new FailoverAssessor();
    private final Set<String> stopped = new HashSet<>();

    private Failover round(int size, String failing) {
        List<String> nodes =
                IntStream.rangeClosed(1, size).mapToObj(Integer::toString).toList();
        return assessor.assess(
                "1", nodes.stream().map(node -> voter(node, nodes, failing)).toList());
    }

    private Voter voter(String node, List<String> nodes, String failing) {
        Map<String, Result> probes = new HashMap<>();
        if (!stopped.contains(node)) {
            nodes.forEach(
                    to -> probes.put(to, failing.contains(node + to) ? new Result("TLS", "expired") : Result.SUCCESS));
            probes.remove(node);
        }
        return new Voter(node, !stopped.contains(node), probes);
    }

    private Failover confirmed(int size, String failing) {
        IntStream.range(1, CONFIRMING_ROUNDS).forEach(each -> round(size, failing));
        return round(size, failing);
    }

    @ParameterizedTest
    @CsvSource({
        "1, '', TOO_FEW_REPLICAS",
        "2, '', TOO_FEW_REPLICAS",
        "3, '', POSSIBLE",
        "3, 12 21 13 31, POSSIBLE",
        "3, 23, BLOCKED",
        "4, 23 32, BLOCKED",
        "5, 23 32, POSSIBLE",
        "5, 23 32 24 42 25 52, POSSIBLE",
        "5, 23 32 24 42 34 43, BLOCKED",
        "5, 24 42 25 52 34 43 35 53, BLOCKED"
    })
    void failoverIsPossibleOnlyIfTheFollowersElectALeaderWhateverTheirLogs(int size, String failing, String state) {
        assertThat(confirmed(size, failing).state()).isEqualTo(state);
    }

    @Test
    void reportsAFailingConnectionThatAFailoverDoesNotNeed() {
        assertThat(confirmed(3, "12"))
                .isEqualTo(new Failover(Failover.POSSIBLE, List.of(new FailedConnection("1", "2", "TLS", "expired"))));
    }

    @Test
    void oneSuccessEndsAFailureAndRestartsItsConfirmation() {
        assertThat(confirmed(3, "23").state()).isEqualTo(Failover.BLOCKED);

        assertThat(round(3, "")).isEqualTo(new Failover(Failover.POSSIBLE, List.of()));
        for (int i = 1; i < CONFIRMING_ROUNDS; i++) {
            assertThat(round(3, "23")).isEqualTo(new Failover(Failover.UNKNOWN, List.of()));
        }
    }

    @Test
    void probesOfAStoppedNodeDoNotCountEvenAfterItHasReturned() {
        stopped.add("3");
        assertThat(confirmed(3, "13 23")).isEqualTo(new Failover(Failover.TOO_FEW_REPLICAS, List.of()));

        stopped.clear();
        assertThat(round(3, "13 23")).isEqualTo(new Failover(Failover.UNKNOWN, List.of()));
    }
}
