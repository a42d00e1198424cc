package io.assent.participant.internal.http.coordinator;

import io.assent.participant.Deadline;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.http.WireJson;
import io.assent.participant.internal.http.coordinator.BatchCollector.PendingRequest;
import io.assent.protocol.api.BatchAnswer;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.BatchRequest.Acknowledgement;
import io.assent.protocol.wire.ApiPaths;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges batches with one coordinator. The response to a batch is a stream of JSON lines, with one <i>final</i> line
 * for each request. This class is thread-safe.
 *
 * <p>A commit request can offer an <i>inline commit</i> (rule L11). The coordinator may then send an <i>interim</i>
 * line, on which the caller commits its local branch before it waits for the final line. Only the response to a batch
 * can have an interim line, so such a request is sent as a batch even if it is alone.
 *
 * <p>The acknowledgement of an inline commit travels with a later batch, and the coordinator sends the final line
 * without waiting for it. A gateway that buffers the response therefore delays only the local commit.
 */
final class BatchChannel {

    /** The idle time after which a thread ends. */
    private static final long IDLE_SECONDS = 10;

    /** How long requests are sent individually after a gateway has blocked a batch. */
    private static final Duration SUSPENSION = Duration.ofMinutes(1);

    /** The statuses with which a gateway rejects a route. */
    private static final Set<Integer> BLOCKED = Set.of(403, 404, 405);

    /** A request that has been queued or sent. */
    @FunctionalInterface
    private interface Submission {

        /** Gives up on the response: withdraws a queued request, or closes the connection of one that was posted. */
        void abandon();
    }

    private final CoordinatorHttp http;
    private final URI coordinator;
    private final LongSupplier nanos;
    private final BatchCollector collector = new BatchCollector();
    private final PendingAcknowledgements acknowledgements;
    private volatile long suspendedUntil;

    /**
     * Runs the senders and the timer for acknowledgements. Uses platform threads, because waiting callers that pin
     * their carrier threads could starve a virtual thread.
     */
    private final ScheduledThreadPoolExecutor threads = new ScheduledThreadPoolExecutor(
            BatchCollector.MAX_SENDERS + 1, BackgroundThreads.platform("assent-batches"));

    BatchChannel(CoordinatorHttp http, URI coordinator, LongSupplier nanos) {
        this.http = http;
        this.coordinator = coordinator;
        this.nanos = nanos;
        this.suspendedUntil = nanos.getAsLong();
        this.acknowledgements = new PendingAcknowledgements(nanos);
        threads.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        threads.allowCoreThreadTimeOut(true);
    }

    BatchCollector collector() {
        return collector;
    }

    /**
     * Sends a request in a batch if that has an advantage.
     *
     * @param offered a local branch that may commit inside the response, or null
     * @param concurrent whether there are enough callers to collect a batch
     * @return the response, or empty if the caller must now send the request individually. That is safe whether or not
     *     a batch has carried it, because every request may be sent twice
     */
    Optional<BatchAnswer> send(
            BatchRequest.Item item,
            LocalParticipants.@Nullable InlineCommit offered,
            boolean concurrent,
            Duration timeout) {
        if (nanos.getAsLong() - suspendedUntil < 0) {
            return Optional.empty();
        }
        if (offered != null) {
            return sendWithInlineCommit(item, offered, concurrent, timeout);
        }
        return concurrent ? sendBatched(item, timeout) : Optional.empty();
    }

    /** Queues a request for the next batch, and waits for its response. */
    private Optional<BatchAnswer> sendBatched(BatchRequest.Item item, Duration timeout) {
        PendingRequest pending = new PendingRequest(item, new CompletableFuture<>());
        Deadline until = Deadline.in(timeout);
        Submission submission = enqueue(pending);
        try {
            return await(pending.response(), until);
        } catch (NoResponseException e) {
            submission.abandon();
            throw e;
        }
    }

    /**
     * Sends a commit request that offers an inline commit. If an interim line arrives, it commits the local branch
     * before it waits for the final line.
     */
    private Optional<BatchAnswer> sendWithInlineCommit(
            BatchRequest.Item item, LocalParticipants.InlineCommit inline, boolean concurrent, Duration timeout) {
        BatchRequest.Item offer = BatchItems.withInlineCommit(item, inline.participant());
        PendingRequest pending = new PendingRequest(offer, new CompletableFuture<>());
        Deadline until = Deadline.in(timeout);
        Submission submission = concurrent ? enqueue(pending) : post(List.of(pending), acknowledgements.take());
        try {
            await(CompletableFuture.anyOf(pending.interim(), pending.response()), until);
            boolean toldToCommit = pending.interim().isDone();
            if (toldToCommit && !commitAndAcknowledge(inline, pending)) {
                return Optional.empty(); // The caller repeats the request, and the leader then sends COMMIT itself.
            }
            return await(pending.response(), until);
        } catch (NoResponseException e) {
            submission.abandon();
            throw e;
        }
    }

    private <T> T await(CompletableFuture<T> line, Deadline until) {
        return CoordinatorHttp.await(line, until.left(), coordinator + ApiPaths.BATCH);
    }

    /** Queues a request for the next batch. */
    private Submission enqueue(PendingRequest pending) {
        boolean needsSender = collector.add(pending);
        if (needsSender) {
            threads.execute(this::sendCollected);
        }
        return () -> collector.withdraw(pending);
    }

    /** Commits the local branch and queues its acknowledgement. Returns false if the commit is not confirmed. */
    private boolean commitAndAcknowledge(LocalParticipants.InlineCommit inline, PendingRequest pending) {
        if (!inline.commit(pending.interim().join().horizon())) {
            return false;
        }
        boolean needsTimer =
                acknowledgements.add(new Acknowledgement(pending.item().transaction(), inline.participant()));
        if (needsTimer) {
            setAcknowledgementTimer(PendingAcknowledgements.MAX_DELAY);
        }
        return true;
    }

    private void setAcknowledgementTimer(Duration delay) {
        var _ = threads.schedule(this::onAcknowledgementTimer, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Sends the acknowledgements that no batch has taken in time. The timer repeats until it finds none waiting. */
    private void onAcknowledgementTimer() {
        Duration left = acknowledgements.timeLeft();
        if (left == null) {
            return; // The next acknowledgement starts the timer again.
        }
        if (!left.isPositive()) {
            sendAcknowledgements();
        }
        setAcknowledgementTimer(left); // After sending, it fires at once, and finds any that did not fit the request.
    }

    /** Sends the waiting acknowledgements, if there are any, in a request of their own. */
    void sendAcknowledgements() {
        List<@Nullable Acknowledgement> waiting = acknowledgements.take();
        if (!waiting.isEmpty()) {
            post(List.of(), waiting);
        }
    }

    /**
     * Runs one sender until the queues are empty. It sends each batch after the coordinator has confirmed the receipt
     * of the previous one.
     */
    private void sendCollected() {
        for (List<PendingRequest> requests = collector.next(); !requests.isEmpty(); requests = collector.next()) {
            long since = System.nanoTime();
            post(requests, acknowledgements.take());
            collector.recordLatency(System.nanoTime() - since);
        }
    }

    /** Sends a batch and waits for the headers of its response. A failure is passed to the requests. */
    private Submission post(List<PendingRequest> requests, List<@Nullable Acknowledgement> acknowledged) {
        BatchReader reader = new BatchReader(requests);
        try {
            BatchRequest batch = new BatchRequest(
                    requests.stream()
                            .<BatchRequest.@Nullable Item>map(PendingRequest::item)
                            .toList(),
                    acknowledged.isEmpty() ? null : acknowledged);
            byte[] json = WireJson.MAPPER.writeValueAsBytes(batch);
            long since = System.nanoTime();
            CompletableFuture<?> body = http.post(coordinator, ApiPaths.BATCH, json, head -> {
                collector.recordRoundTrip(System.nanoTime() - since);
                if (BLOCKED.contains(head.statusCode())) {
                    suspendedUntil = nanos.getAsLong() + SUSPENSION.toNanos();
                }
                return reader.forStatus(head.statusCode());
            });
            return () -> body.cancel(false);
        } catch (RuntimeException e) {
            Throwable failure = e instanceof NoResponseException ? e.getCause() : e;
            reader.end(failure);
            if (http.observer().isLost(coordinator)) {
                // Each further batch would wait until the node is found to be lost again.
                new BatchReader(collector.withdrawAll()).end(failure);
            }
            return () -> {}; // There is no connection to close.
        }
    }
}
