package io.assent.coordinator.cluster.version;

import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.NodeClient;
import io.assent.protocol.wire.ApiPaths;
import java.util.concurrent.CompletableFuture;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/** Calls {@code POST /v1/cluster/version} on other nodes. */
@Component
final class VersionClient implements VersionGate.Peers {

    private final NodeClient client;

    /** A lenient mapper, because a node of a later release may return additional fields. */
    private final JsonMapper json = JsonMapper.shared();

    VersionClient(NodeClient client) {
        this.client = client;
    }

    @Override
    public CompletableFuture<NodeVersion> persist(ClusterLayout.Node node, int version) {
        byte[] body = json.writeValueAsBytes(new VersionController.VersionForm(version));
        return client.post(String.valueOf(node.url()), ApiPaths.CLUSTER_VERSION, body)
                .thenApply(response -> json.readValue(response, NodeVersion.class));
    }
}
