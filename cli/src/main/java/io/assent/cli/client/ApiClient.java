package io.assent.cli.client;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.LayoutView;
import io.assent.protocol.api.MeasurementsView;
import io.assent.protocol.wire.ApiPaths;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.http.HttpHeaders;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Sends requests to the first configured coordinator that can serve them. Every request is safe to retry.
 * Several threads may call {@link #send} at once.
 */
public final class ApiClient implements AutoCloseable {

    private static final int MAX_JSON_BYTES = 32 * 1024 * 1024;
    private static final int ROUNDS = 2;
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    private final Endpoints endpoints;
    private final Transport transport;
    private final Duration timeout;

    /** The endpoints, starting with the one that responded last. */
    private final LinkedHashSet<String> order;

    public ApiClient(Endpoints endpoints, CredentialFiles credentials, Duration timeout) {
        if (credentials.configuresTls() && !endpoints.secure()) {
            throw new CommandException(
                    ExitCode.USAGE, "TLS files are configured, but the endpoints use http. Use https URLs.");
        }
        this.endpoints = endpoints;
        this.transport = new Transport(credentials, timeout);
        this.timeout = timeout;
        this.order = new LinkedHashSet<>(endpoints.urls());
    }

    public synchronized List<String> urls() {
        return List.copyOf(order);
    }

    private synchronized void prefer(String url) {
        order.addFirst(url);
    }

    public ClusterView cluster() {
        return send(Request.get(ApiPaths.CLUSTER)).as(ClusterView.class);
    }

    /** Queries all endpoints in parallel, and returns their views by URL. Later requests try the failed ones last. */
    public Map<String, ClusterView> clusterAtEach(BiConsumer<String, CommandException> onFailure) {
        Map<String, CompletableFuture<ClusterView>> pending = new LinkedHashMap<>();
        for (String url : order) {
            pending.put(
                    url,
                    CompletableFuture.supplyAsync(
                            () -> sendTo(url, Request.get(ApiPaths.CLUSTER)).as(ClusterView.class),
                            Thread::startVirtualThread));
        }
        Map<String, ClusterView> views = new LinkedHashMap<>();
        pending.forEach((url, view) -> {
            try {
                views.put(url, view.join());
            } catch (CompletionException e) {
                if (!(e.getCause() instanceof CommandException failure)) {
                    throw e;
                }
                order.addLast(url);
                onFailure.accept(url, failure);
            }
        });
        return views;
    }

    public LayoutView layout() {
        return send(Request.get(ApiPaths.CLUSTER_LAYOUT)).as(LayoutView.class);
    }

    public MeasurementsView measurements() {
        return send(Request.get(ApiPaths.CLUSTER_MEASUREMENTS)).as(MeasurementsView.class);
    }

    /** Returns the result of a call, or empty if the coordinator's release lacks the route. */
    public static <T> Optional<T> ifSupported(Supplier<T> call) {
        try {
            return Optional.of(call.get());
        } catch (ErrorResponseException e) {
            if (e.isUnsupported()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Tries each endpoint, and then once more those that were overloaded or had no leader. */
    public Response send(Request request) {
        Map<String, String> failures = new LinkedHashMap<>();
        List<String> candidates = new ArrayList<>(urls());
        for (int round = 0; round < ROUNDS && !candidates.isEmpty(); round++) {
            Deadline.after(timeout).pause(RETRY_PAUSE.multipliedBy(round));
            for (String url : List.copyOf(candidates)) {
                try {
                    Response response = sendTo(url, request);
                    prefer(url);
                    return response;
                } catch (CommandException e) {
                    if (e.exitCode() != ExitCode.UNAVAILABLE) {
                        throw e;
                    }
                    failures.put(url, e.getMessage());
                    if (!(e instanceof ErrorResponseException response && response.isTemporary())) {
                        candidates.remove(url);
                    }
                }
            }
        }
        String effect = request.changes() ? " The request may have taken effect, and is safe to repeat." : "";
        throw new CommandException(ExitCode.UNAVAILABLE, String.join(" ", failures.values()) + effect);
    }

    /** Sends a request to the leader of a group. Returns empty if there is none, or if the request fails. */
    public Optional<Response> trySendToLeader(int group, Request request, Consumer<CommandException> onFailure) {
        try {
            ClusterView cluster = cluster();
            return cluster.groups().stream()
                    .filter(each -> each.id() == group)
                    .flatMap(each ->
                            cluster.nodes().stream().filter(node -> node.id().equals(each.leader())))
                    .findFirst()
                    .map(leader -> sendTo(endpoints.admit(leader.url(), transport.sendsSecret()), request));
        } catch (CommandException e) {
            onFailure.accept(e);
            return Optional.empty();
        }
    }

    private Response sendTo(String url, Request request) {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        TransferLimits limits =
                new TransferLimits(Deadline.after(timeout), timeout, MAX_JSON_BYTES, "Request fewer results.");
        try {
            int status = transport.exchange(url, request, limits, body).statusCode();
            return new Response(url, status, body.toString(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Streams a response from one node, whose URL the cluster may have reported, and returns its headers.
     *
     * @throws IOException if the sink fails
     */
    public HttpHeaders download(String url, Request request, TransferLimits limits, OutputStream sink)
            throws IOException {
        return transport
                .exchange(endpoints.admit(url, transport.sendsSecret()), request, limits, sink)
                .headers();
    }

    @Override
    public void close() {
        transport.close();
    }
}
