package io.assent.coordinator.cluster.contradiction;

import io.assent.coordinator.node.FatalError;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.NodeClient;
import io.assent.protocol.state.ContradictionException;
import io.assent.protocol.wire.ApiPaths;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;
import org.springframework.util.StringUtils;
import tools.jackson.databind.json.JsonMapper;

/** Tells the other nodes of a contradiction that stops this one, whose own metrics and console end with it. */
@Component
final class FatalContradictionSender {

    private static final int MAX_CAUSES = 20;
    private static final int MAX_MESSAGE_LENGTH = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(FatalContradictionSender.class);

    private final ContradictionList list;
    private final ClusterLayout layout;
    private final NodeClient client;

    FatalContradictionSender(ContradictionList list, ClusterLayout layout, NodeClient client) {
        this.list = list;
        this.layout = layout;
        this.client = client;
    }

    @EventListener
    void onFatalError(FatalError error) {
        Stream.iterate(error.cause(), Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSES)
                .filter(ContradictionException.class::isInstance)
                .findFirst()
                .ifPresent(cause -> send(StringUtils.truncate(String.valueOf(cause.getMessage()), MAX_MESSAGE_LENGTH)));
    }

    /** Returns when every node has responded, or its request has failed or timed out. */
    private void send(String message) {
        ClusterLayout.Node self = layout.self();
        list.addFatal(self.id(), message);
        byte[] body = JsonMapper.shared().writeValueAsBytes(new ContradictionsController.FatalForm(self.id(), message));
        layout.nodes().stream()
                .filter(node -> node.url() != null && !node.equals(self))
                .map(node -> sendTo(node, body))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private CompletableFuture<?> sendTo(ClusterLayout.Node node, byte[] body) {
        return client.post(String.valueOf(node.url()), ApiPaths.CLUSTER_CONTRADICTIONS, body)
                .exceptionally(failure -> {
                    LOG.warn("Failed to tell node {} of the contradiction: {}", node.id(), failure.toString());
                    return new byte[0];
                });
    }
}
