package io.assent.coordinator.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.routing.Layouts;
import io.assent.coordinator.routing.LocalClusterView;
import io.assent.coordinator.routing.NodeClient;
import io.assent.protocol.api.ClusterView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

/** Tests the comparison of a node's cluster with that of its join target, which is down at first. */
class JoinTargetCheckTest {

    private static final String TARGET = "http://target";

    @ParameterizedTest
    @CsvSource({"1, n1, other, 1", "1, n1, own, 0", "3, n1, other, 0", "1, n1~0123456789, other, 0"})
    void stopsOnlyTheSoleFounderOfAnotherCluster(int nodes, String replica, String incarnation, int stops) {
        Log log = mock(Log.class);
        when(log.replica()).thenReturn(replica);
        LocalClusterView local = mock(LocalClusterView.class);
        when(local.snapshot()).thenReturn(view("own"));
        NodeClient client = mock(NodeClient.class);
        when(client.get(TARGET, "/v1/cluster"))
                .thenReturn(CompletableFuture.failedFuture(new IOException("down")))
                .thenReturn(response(null))
                .thenReturn(response(incarnation));
        List<String> reasons = new ArrayList<>();
        JoinTargetCheck check = new JoinTargetCheck(
                Layouts.of("n1", nodes), local, () -> List.of(log), client, (reason, cause) -> reasons.add(reason));

        assertThat(check.compareWith(TARGET)).as("while the target is down").isFalse();
        assertThat(check.compareWith(TARGET)).as("while it has no identity").isFalse();
        assertThat(check.compareWith(TARGET)).isTrue();
        assertThat(reasons).hasSize(stops);
    }

    private static CompletableFuture<byte[]> response(@Nullable String incarnation) {
        return CompletableFuture.completedFuture(JsonMapper.shared().writeValueAsBytes(view(incarnation)));
    }

    private static ClusterView view(@Nullable String incarnation) {
        return new ClusterView(List.of(), List.of(new ClusterView.Group(0, incarnation, null, 1, List.of())), "accept");
    }
}
