package io.assent.participant.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.Deadline;
import io.assent.participant.internal.http.BatchCollector.Waiting;
import io.assent.participant.internal.http.CoordinatorHttp.Response;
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
import tools.jackson.databind.json.JsonMapper;

/**
 * Batches this service's begin, commit and abort requests under load, because an HTTP request costs a coordinator more
 * than the operation itself.
 *
 * <p>At low concurrency, each request is sent individually and immediately. At high concurrency, {@link BatchCollector}
 * forms batches. This class is thread-safe.
 */
final class Batches {

    private static final JsonMapper JSON = CoordinatorHttp.mapper();

    /** The idle time after which the sender thread ends. */
    private static final long IDLE_SECONDS = 10;

    /** How long batching is suspended for a coordinator of an older version that does not support it. */
    private static final Duration REST = Duration.ofMinutes(1);

    private final CoordinatorHttp http;
    private final Map<URI, Line> lines = new ConcurrentHashMap<>();

    Batches(CoordinatorHttp http) {
        this.http = http;
    }

    /**
     * Sends a request once, individually or in a batch.
     *
     * @throws NoAnswerException if there is no response, or a retry may give a different one
     * @throws CoordinatorRefusedException if the coordinator rejects the request permanently
     */
    Response<TransactionView> send(URI coordinator, BatchRequest.Item item) {
        Line line = lines.computeIfAbsent(coordinator, Line::new);
        String url = coordinator + item.path();
        try {
            if (line.queue.enter() && line.takesBatches()) {
                Optional<BatchAnswer> answer = line.send(item, url);
                if (answer.isPresent()) {
                    return read(answer.get(), url);
                }
            }
            return http.send(HttpMethod.POST, URI.create(url), item.body(), TransactionView.class);
        } finally {
            line.queue.leave();
        }
    }

    private static Response<TransactionView> read(BatchAnswer answer, String url) {
        if (answer.transaction() != null) {
            return new Response<>(answer.transaction(), CoordinatorHttp.url(answer.leader()));
        }
        if (answer.problem() != null) {
            throw CoordinatorHttp.refusal(HttpMethod.POST, URI.create(url), answer.problem(), answer.retryAfter());
        }
        throw new NoAnswerException(url + ": empty response", Duration.ZERO, null);
    }

    /** The queue and the sender for one coordinator. */
    private final class Line {
        private final URI batch;
        private final BatchCollector queue = new BatchCollector();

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

        private volatile Deadline rest = Deadline.in(Duration.ZERO);

        Line(URI coordinator) {
            batch = URI.create(coordinator + "/v1/batch");
        }

        boolean takesBatches() {
            return rest.isOver();
        }

        Optional<BatchAnswer> send(BatchRequest.Item item, String url) {
            Waiting waiting = new Waiting(item, new CompletableFuture<>());
            if (queue.add(waiting)) {
                sender.execute(this::sendWhatWaits);
            }
            try {
                return CoordinatorHttp.await(waiting.answer(), http.requestTimeout(), url);
            } finally {
                if (!waiting.answer().isDone()) {
                    queue.withdraw(waiting);
                }
            }
        }

        /** Sends batches in sequence, each after the coordinator has acknowledged receipt of the previous one. */
        private void sendWhatWaits() {
            for (List<Waiting> together = queue.next(); !together.isEmpty(); together = queue.next()) {
                Batch sent = new Batch(this, together);
                long since = System.nanoTime();
                try {
                    byte[] body = JSON.writeValueAsBytes(new BatchRequest(together.stream()
                            .<BatchRequest.@Nullable Item>map(Waiting::item)
                            .toList()));
                    var unused =
                            http.post(batch, body, sent::answered).whenComplete((answer, failure) -> sent.end(failure));
                } catch (RuntimeException e) {
                    sent.end(e);
                }
                sent.arrived.acquireUninterruptibly();
                queue.arrivedAfter(System.nanoTime() - since);
            }
        }
    }

    /** A batch in flight, until the last line of its response has been read. */
    private static final class Batch implements Flow.Subscriber<String> {
        private final Line line;
        private final List<Waiting> together;

        /** Released when the coordinator has received the batch, or the request has failed or timed out. */
        private final Semaphore arrived = new Semaphore(0);

        Batch(Line line, List<Waiting> together) {
            this.line = line;
            this.together = together;
        }

        /** Handles the status and headers of the response. */
        BodySubscriber<Batch> answered(ResponseInfo head) {
            arrived.release();
            if (head.statusCode() == HttpStatus.OK.value()) {
                return BodySubscribers.fromLineSubscriber(this, batch -> batch, UTF_8, "\n");
            }
            if (head.statusCode() == HttpStatus.NOT_FOUND.value()) {
                line.rest = Deadline.in(REST);
            }
            // Nothing in the batch was executed. Each request is resent individually and gets its own error.
            together.forEach(waiting -> waiting.answer().complete(Optional.empty()));
            return BodySubscribers.replacing(this);
        }

        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(Long.MAX_VALUE); // Bounded, because there is at most one line per request.
        }

        @Override
        public void onNext(String text) {
            try {
                BatchAnswer answer = JSON.readValue(text, BatchAnswer.class);
                together.get(answer.request()).answer().complete(Optional.of(answer));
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
            arrived.release();
            for (Waiting waiting : together) {
                if (!waiting.answer().isDone()) {
                    waiting.answer()
                            .completeExceptionally(
                                    failure == null
                                            ? new EOFException("the batch response has no result for this request")
                                            : failure);
                }
            }
        }
    }
}
