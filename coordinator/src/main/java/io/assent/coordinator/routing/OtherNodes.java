package io.assent.coordinator.routing;

import io.assent.protocol.api.MissingNodeView;
import io.assent.transport.BoundedBody;
import io.assent.transport.Tls;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Component;
import org.springframework.web.server.ResponseStatusException;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/** Forwards a request to all other nodes in parallel, for responses that combine data from every node. */
@Component
public final class OtherNodes implements DisposableBean {

    private static final Logger LOG = LoggerFactory.getLogger(OtherNodes.class);

    private final ClusterLayout layout;
    private final Forwarder forwarder;
    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();

    /**
     * The results from the other nodes, in the order of the cluster layout.
     *
     * @param byNode the responses by node ID
     * @param missing the nodes that gave no usable response, each with the reason
     */
    public record Responses<T>(Map<String, T> byNode, List<MissingNodeView> missing) {
        /** Returns this node's own result followed by those of the other nodes. */
        public List<T> after(T own) {
            return Stream.concat(Stream.of(own), byNode.values().stream()).toList();
        }
    }

    OtherNodes(ClusterLayout layout, Forwarder forwarder) {
        this.layout = layout;
        this.forwarder = forwarder;
    }

    /**
     * Queries all other nodes. A forwarded request queries none, because its sender queries them itself.
     *
     * @param type the type of the response body
     * @param timeout the timeout for each node
     */
    public <T> Responses<T> query(IncomingRequest request, Class<T> type, Duration timeout) {
        return query(request, type, timeout, Supplier::get);
    }

    /**
     * Queries all other nodes, and lets the caller observe each call.
     *
     * @param caller makes the call to one node on a thread of its own, and returns the result for that node
     */
    public <T, R> Responses<R> query(
            IncomingRequest request, Class<T> type, Duration timeout, Function<Supplier<T>, R> caller) {
        Map<ClusterLayout.Node, CompletableFuture<R>> pending = new LinkedHashMap<>();
        for (ClusterLayout.Node node : layout.nodes()) {
            String url = node.url();
            if (url != null && !node.equals(layout.self()) && !request.forwarded()) {
                Supplier<T> call = () -> query(url, request, type, timeout);
                pending.put(node, CompletableFuture.supplyAsync(() -> caller.apply(call), executor));
            }
        }
        Responses<R> results = new Responses<>(new LinkedHashMap<>(), new ArrayList<>());
        pending.forEach((node, response) -> {
            try {
                results.byNode().put(node.id(), response.join());
            } catch (CompletionException e) {
                LOG.debug("Failed to query another node: url={}", node.url(), e);
                results.missing().add(new MissingNodeView(node.id(), describeFailure(e, node, timeout)));
            }
        });
        return results;
    }

    private <T> T query(String url, IncomingRequest request, Class<T> type, Duration timeout) {
        try {
            ResponseEntity<byte[]> response = forwarder.forwardVerbatim(request, url, timeout);
            if (!response.getStatusCode().isSameCodeAs(HttpStatus.OK)) {
                throw new ResponseStatusException(response.getStatusCode());
            }
            // Avoid the strict request mapper, because a node of a later version may return additional fields.
            return JsonMapper.shared().readValue(response.getBody(), type);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    private static String describeFailure(CompletionException failure, ClusterLayout.Node node, Duration timeout) {
        return switch (failure.getCause()) {
            case HttpTimeoutException e -> "The node did not respond within " + timeout.toMillis() / 1000.0 + " s.";
            case ResponseStatusException e
            when e.getStatusCode().isSameCodeAs(HttpStatus.UNAUTHORIZED) -> MissingNodeView.REJECTS_CREDENTIALS;
            case ResponseStatusException e
            when e.getStatusCode().isSameCodeAs(HttpStatus.BAD_REQUEST) ->
                "The node rejected the request, probably because its release lacks a filter. Upgrade the node, or omit"
                        + " the filter.";
            case ResponseStatusException e ->
                "The node responded with status " + e.getStatusCode().value() + ".";
            case BoundedBody.TooLongException e ->
                "The node's response exceeds " + Forwarder.MAX_RESPONSE_BYTES / (1024 * 1024)
                        + " MB. Request fewer results.";
            case ConnectException e -> "The node is unreachable at " + node.url() + ".";
            case IOException e
            when Tls.isHandshakeFailure(e) ->
                "The TLS handshake with the node failed. See the log of the node that served this"
                        + " request for the cause.";
            case IOException e -> "The connection to the node was lost.";
            case JacksonException e ->
                "The node's response could not be parsed. It may be running a different version.";
            case RejectedRequestException e ->
                "The node was not queried because the limit on forwarded requests was reached.";
            case null, default -> throw failure;
        };
    }

    @Override
    public void destroy() {
        executor.shutdownNow();
    }
}
