package io.assent.participant.internal.http.coordinator;

import io.assent.participant.CoordinatorClient.KeyedBegin;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.internal.http.coordinator.CoordinatorHttp.Response;
import io.assent.protocol.api.BatchAnswer;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.TransactionView;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;

/**
 * Batches this service's begin, enlist, commit and abort requests under load, because an HTTP request costs a
 * coordinator more than the operation itself.
 *
 * <p>At low concurrency, each request is sent individually and immediately. At high concurrency, {@link BatchCollector}
 * forms batches. This class is thread-safe.
 */
final class BatchSender {

    private final CoordinatorHttp http;
    private final LongSupplier nanos;
    private final Map<URI, BatchChannel> channels = new ConcurrentHashMap<>();

    BatchSender(CoordinatorHttp http, LongSupplier nanos) {
        this.http = http;
        this.nanos = nanos;
    }

    /**
     * Sends a request once, individually or in a batch.
     *
     * @throws NoResponseException if there is no response, or a retry may give a different one
     * @throws CoordinatorRefusedException if the coordinator rejects the request permanently
     */
    Response<TransactionView> send(URI coordinator, BatchRequest.Item item) {
        return send(coordinator, item, null);
    }

    /**
     * Sends a request once. The response to a commit request may deliver COMMIT to one of this service's own branches,
     * which then executes it before this method returns (an <i>inline commit</i>, rule L11).
     *
     * @param inline the branch that may commit in this way, or null if there is none
     */
    Response<TransactionView> send(
            URI coordinator, BatchRequest.Item item, LocalParticipants.@Nullable InlineCommit inline) {
        return send(
                coordinator,
                item,
                inline,
                http,
                BatchAnswer::transaction,
                () -> post(http, coordinator, item, TransactionView.class));
    }

    /** Sends a begin request with an idempotency key once. */
    Response<KeyedBegin> begin(URI coordinator, BeginRequest request, String key) {
        return send(
                coordinator,
                BatchItems.begin(request, key),
                null,
                http,
                BatchSender::keyedBeginIn,
                () -> http.begin(coordinator, request, key));
    }

    private static @Nullable KeyedBegin keyedBeginIn(BatchAnswer response) {
        TransactionView begun = response.transaction();
        return begun == null ? null : new KeyedBegin(begun, response.status() == HttpStatus.CREATED.value());
    }

    /** Sends an enlistment once, with a timeout of its own. */
    Response<BranchView> enlist(URI coordinator, BatchRequest.Item item, Duration timeout) {
        CoordinatorHttp limited = http.withTimeout(timeout);
        return send(
                coordinator,
                item,
                null,
                limited,
                BatchAnswer::branch,
                () -> post(limited, coordinator, item, BranchView.class));
    }

    private static <T> Response<T> post(CoordinatorHttp http, URI coordinator, BatchRequest.Item item, Class<T> type) {
        return http.send(HttpMethod.POST, coordinator, item.path(), item.body(), type);
    }

    private <T> Response<T> send(
            URI coordinator,
            BatchRequest.Item item,
            LocalParticipants.@Nullable InlineCommit inline,
            CoordinatorHttp singleHttp,
            Function<BatchAnswer, @Nullable T> body,
            Supplier<Response<T>> individually) {
        BatchChannel channel = channels.computeIfAbsent(coordinator, node -> new BatchChannel(http, node, nanos));
        String url = coordinator + item.path();
        try {
            boolean concurrent = channel.collector().enter();
            // The channel returns empty if the request must be sent individually instead.
            return http.waitingFor(
                            coordinator, () -> channel.send(item, inline, concurrent, singleHttp.requestTimeout()))
                    .map(response -> read(response, body.apply(response), url))
                    .orElseGet(individually);
        } finally {
            channel.collector().leave();
        }
    }

    /**
     * Sends the acknowledgements of inline commits that are still waiting for a batch. The client calls this when it
     * closes, because a leader cannot obtain them from a service that has stopped.
     */
    void sendAcknowledgements() {
        channels.values().forEach(BatchChannel::sendAcknowledgements);
    }

    private static <T> Response<T> read(BatchAnswer response, @Nullable T body, String url) {
        if (body != null) {
            return new Response<>(body, CoordinatorHttp.url(response.leader()));
        }
        if (response.problem() != null) {
            throw ReceivedResponse.toException(
                    HttpMethod.POST, URI.create(url), response.problem(), response.retryAfter());
        }
        throw new NoResponseException(url + ": empty response", Duration.ZERO, null);
    }
}
