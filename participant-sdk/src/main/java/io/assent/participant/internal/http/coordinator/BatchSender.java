package io.assent.participant.internal.http.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.Deadline;
import io.assent.participant.internal.http.WireJson;
import io.assent.participant.internal.http.coordinator.BatchCollector.PendingRequest;
import io.assent.participant.internal.http.coordinator.CoordinatorHttp.Response;
import io.assent.protocol.api.BatchAnswer;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.TransactionView;
import java.io.EOFException;
import java.net.URI;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpResponse.ResponseInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;

/**
 * Batches this service's begin, commit and abort requests under load, because an HTTP request costs a coordinator more
 * than the operation itself.
 *
 * <p>At low concurrency, each request is sent individually and immediately. At high concurrency, {@link BatchCollector}
 * forms batches. This class is thread-safe.
 */
final class BatchSender {

    /** The idle time after which the sender thread ends. */
    private static final long IDLE_SECONDS = 10;

    /** How long batching is suspended for a coordinator of an older version that does not support it. */
    private static final Duration UNSUPPORTED_RETRY_DELAY = Duration.ofMinutes(1);

    private final CoordinatorHttp http;
    private final Map<URI, CoordinatorQueue> queues = new ConcurrentHashMap<>();

    BatchSender(CoordinatorHttp http) {
        this.http = http;
    }

    /**
     * Sends a request once, individually or in a batch.
     *
     * @throws NoResponseException if there is no response, or a retry may give a different one
     * @throws CoordinatorRefusedException if the coordinator rejects the request permanently
     */
    Response<TransactionView> send(URI coordinator, BatchRequest.Item item) {
        CoordinatorQueue coordinatorQueue = queues.computeIfAbsent(coordinator, CoordinatorQueue::new);
        String url = coordinator + item.path();
        try {
            if (coordinatorQueue.collector.enter() && coordinatorQueue.supportsBatches()) {
                Optional<BatchAnswer> response = coordinatorQueue.send(item, url);
                if (response.isPresent()) {
                    return read(response.get(), url);
                }
            }
            return http.send(HttpMethod.POST, URI.create(url), item.body(), TransactionView.class);
        } finally {
            coordinatorQueue.collector.leave();
        }
    }

    private static Response<TransactionView> read(BatchAnswer response, String url) {
        if (response.transaction() != null) {
            return new Response<>(response.transaction(), CoordinatorHttp.url(response.leader()));
        }
        if (response.problem() != null) {
            throw CoordinatorHttp.toException(
                    HttpMethod.POST, URI.create(url), response.problem(), response.retryAfter());
        }
        throw new NoResponseException(url + ": empty response", Duration.ZERO, null);
    }

    /** The queue and the sender for one coordinator. */
    private final class CoordinatorQueue {
        private final URI batch;
        private final BatchCollector collector = new BatchCollector();

        /**
         * Runs at most one task. Uses a platform thread, because callers that pin their carriers could starve a virtual
         * one.
         */
        private final Executor sender = new ThreadPoolExecutor(
                0,
                1,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                Thread.ofPlatform()
                        .name("assent-batches")
                        .daemon()
                        .inheritInheritableThreadLocals(false)
                        .factory());

        private volatile Deadline disabledUntil = Deadline.in(Duration.ZERO);

        CoordinatorQueue(URI coordinator) {
            batch = URI.create(coordinator + "/v1/batch");
        }

        boolean supportsBatches() {
            return disabledUntil.isOver();
        }

        Optional<BatchAnswer> send(BatchRequest.Item item, String url) {
            PendingRequest pending = new PendingRequest(item, new CompletableFuture<>());
            if (collector.add(pending)) {
                sender.execute(this::sendPending);
            }
            try {
                return CoordinatorHttp.await(pending.response(), http.requestTimeout(), url);
            } finally {
                if (!pending.response().isDone()) {
                    collector.withdraw(pending);
                }
            }
        }

        /** Sends batches in sequence, each after the coordinator has acknowledged receipt of the previous one. */
        private void sendPending() {
            for (List<PendingRequest> requests = collector.next(); !requests.isEmpty(); requests = collector.next()) {
                Batch sent = new Batch(this, requests);
                long since = System.nanoTime();
                try {
                    byte[] body = WireJson.API.writeValueAsBytes(new BatchRequest(requests.stream()
                            .<BatchRequest.@Nullable Item>map(PendingRequest::item)
                            .toList()));
                    var unused = http.post(batch, body, sent::onResponse)
                            .whenComplete((response, failure) -> sent.end(failure));
                } catch (RuntimeException e) {
                    sent.end(e);
                }
                sent.responseStarted.acquireUninterruptibly();
                collector.recordLatency(System.nanoTime() - since);
            }
        }
    }

    /** A batch in flight, until the last line of its response has been read. */
    private static final class Batch implements Flow.Subscriber<String> {
        private final CoordinatorQueue coordinatorQueue;
        private final List<PendingRequest> requests;

        /** Released when the coordinator has received the batch, or the request has failed or timed out. */
        private final Semaphore responseStarted = new Semaphore(0);

        Batch(CoordinatorQueue coordinatorQueue, List<PendingRequest> requests) {
            this.coordinatorQueue = coordinatorQueue;
            this.requests = requests;
        }

        /** Handles the status and headers of the response. */
        BodySubscriber<Batch> onResponse(ResponseInfo head) {
            responseStarted.release();
            if (head.statusCode() == HttpStatus.OK.value()) {
                return BodySubscribers.fromLineSubscriber(this, batch -> batch, UTF_8, "\n");
            }
            if (head.statusCode() == HttpStatus.NOT_FOUND.value()) {
                coordinatorQueue.disabledUntil = Deadline.in(UNSUPPORTED_RETRY_DELAY);
            }
            // Nothing in the batch was executed. Each request is resent individually and gets its own error.
            requests.forEach(pending -> pending.response().complete(Optional.empty()));
            return BodySubscribers.replacing(this);
        }

        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(Long.MAX_VALUE); // Bounded, because there is at most one line per request.
        }

        @Override
        public void onNext(String text) {
            try {
                BatchAnswer response = WireJson.API.readValue(text, BatchAnswer.class);
                requests.get(response.request()).response().complete(Optional.of(response));
            } catch (RuntimeException e) {
                end(e); // This thread reads the responses to all requests, so it must not fail.
            }
        }

        @Override
        public void onError(Throwable failure) {
            end(failure);
        }

        @Override
        public void onComplete() {
            end(null);
        }

        /** Fails every request whose response line has not arrived. */
        void end(@Nullable Throwable failure) {
            responseStarted.release();
            for (PendingRequest pending : requests) {
                if (!pending.response().isDone()) {
                    pending.response()
                            .completeExceptionally(
                                    failure == null
                                            ? new EOFException("the batch response has no result for this request")
                                            : failure);
                }
            }
        }
    }
}
