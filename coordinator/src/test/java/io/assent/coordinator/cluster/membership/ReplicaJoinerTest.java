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
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the startup of a joining node whose group has a leader that does not serve HTTP yet, such as the node itself.
 */
class ReplicaJoinerTest {

    @Test
    @Timeout(60)
    void retriesAnUnreachableLeaderOnlyUntilTheLocalLogShowsTheAdmission(@TempDir Path directory) {
        Log log = mock(Log.class, RETURNS_DEEP_STUBS);
        when(log.replica()).thenReturn("n3~0123456789");
        AtomicInteger requests = new AtomicInteger();
        NodeClient client = mock(NodeClient.class);
        when(client.post(any(), any(), any())).thenAnswer(call -> {
            requests.incrementAndGet();
            return CompletableFuture.failedFuture(new TimeoutException());
        });
        ClusterLayout layout = Layouts.of("n3", 3);
        RestoreGrants grants = new RestoreGrants(layout, new NodeProperties("n3", directory));
        ReplicaJoiner joining = new ReplicaJoiner(layout, () -> List.of(log), client, new InMemoryVersion(), grants);

        joining.enter(() -> requests.get() < 2 ? List.of(log) : List.of());

        assertThat(requests).hasValue(2);
    }
}
