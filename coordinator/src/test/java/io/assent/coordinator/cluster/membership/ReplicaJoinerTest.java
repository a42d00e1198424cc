package io.assent.coordinator.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.assent.coordinator.backup.RestoreGrants;
import io.assent.coordinator.cluster.version.InMemoryVersion;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.Layouts;
import io.assent.coordinator.routing.NodeClient;
import io.assent.coordinator.routing.NodeProperties;
import io.assent.protocol.api.ClusterView;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import tools.jackson.databind.json.JsonMapper;

/** Tests the startup of a joining node whose requests time out, because its group has no leader that serves HTTP. */
@Timeout(60)
@ExtendWith(OutputCaptureExtension.class)
class ReplicaJoinerTest {

    @TempDir
    private Path directory;

    @Test
    void retriesAnUnreachableLeaderOnlyUntilTheLocalLogShowsTheAdmission() {
        assertThat(join(2, CompletableFuture.failedFuture(new TimeoutException())))
                .isEqualTo(2);
    }

    @Test
    void namesALostMajorityAndTheRestoreOnceInsteadOfBlamingTheSurvivor(CapturedOutput output) {
        join(3, view("CANDIDATE", "UNKNOWN"));

        assertThat(output.getAll())
                .containsOnlyOnce("the group has no majority, because only [n1] of its 3 replicas respond")
                .containsOnlyOnce("assent backup create --allow-local")
                .doesNotContain("did not respond successfully");
    }

    @Test
    void advisesNoRestoreDuringAnElection(CapturedOutput output) {
        join(2, view("CANDIDATE", "FOLLOWER"));

        assertThat(output).contains("the group has no leader").doesNotContain("backup");
    }

    private static CompletableFuture<byte[]> view(String roleOfFirst, String roleOfSecond) {
        List<ClusterView.Replica> replicas = List.of(
                new ClusterView.Replica("n1", roleOfFirst, null, null),
                new ClusterView.Replica("n2", roleOfSecond, null, null),
                new ClusterView.Replica("n3", "UNKNOWN", null, null));
        ClusterView view =
                new ClusterView(List.of(), List.of(new ClusterView.Group(0, null, null, 1, replicas)), "accept");
        return CompletableFuture.completedFuture(JsonMapper.shared().writeValueAsBytes(view));
    }

    /** Joins through nodes that report this view, until the log shows the admission. Returns the number of requests. */
    private int join(int attempts, CompletableFuture<byte[]> view) {
        Log log = mock(Log.class, RETURNS_DEEP_STUBS);
        when(log.replica()).thenReturn("n3~0123456789");
        AtomicInteger requests = new AtomicInteger();
        NodeClient client = mock(NodeClient.class);
        when(client.post(any(), any(), any())).thenAnswer(call -> {
            requests.incrementAndGet();
            return CompletableFuture.failedFuture(new TimeoutException());
        });
        when(client.get(any(), any())).thenReturn(view);
        ClusterLayout layout = Layouts.of("n3", 3);
        RestoreGrants grants = new RestoreGrants(layout, new NodeProperties("n3", directory));
        ReplicaJoiner joining = new ReplicaJoiner(layout, () -> List.of(log), client, new InMemoryVersion(), grants);

        joining.enter(() -> requests.get() < attempts ? List.of(log) : List.of());

        return requests.get();
    }
}
