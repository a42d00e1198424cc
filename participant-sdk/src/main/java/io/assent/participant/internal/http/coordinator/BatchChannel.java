package io.assent.participant.internal.http.coordinator;

import io.assent.participant.Deadline;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.http.WireJson;
import io.assent.participant.internal.http.coordinator.BatchCollector.PendingRequest;
import io.assent.protocol.api.BatchAnswer;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.BatchRequest.Acknowledgement;
import io.assent.protocol.message.Message;
import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpStatus;

/**
 * Exchanges batches with one coordinator. This class is thread-safe.
 *
 * <p>A commit with a local branch is always sent as a batch, if need be alone, because only that response can have an
 * interim line. The caller commits its branch on that line, and then waits for the final one (rule L11).
 */
final class BatchChannel {

    /** The idle time after which a thread ends. */
    private static final long IDLE_SECONDS = 10;

    /** How long a feature is suspended if an older coordinator, or a gateway in front of it, does not support it. */
    private static final Duration UNSUPPORTED_RETRY_DELAY = Duration.ofMinutes(1);

    private static final Duration MAX_BUFFERING_RETRY_DELAY = Duration.ofDays(1);

    private static final Logger LOG = LoggerFactory.getLogger(BatchChannel.class);

    private final CoordinatorHttp http;
    private final URI url;
    private final LongSupplier nanos;
    private final BatchCollector collector = new BatchCollector();
    private final PendingAcknowledgements acknowledgements;

    /**
     * Runs at most one sender and one timer. Uses platform threads, because callers that pin their carriers could
     * starve a virtual one.
     */
    private final ScheduledThreadPoolExecutor threads =
            new ScheduledThreadPoolExecutor(2, BackgroundThreads.platform("assent-batches"));

    private volatile long noBatchesUntil;
    private volatile long noLocalCommitsUntil;
    private volatile Duration bufferingRetryDelay = UNSUPPORTED_RETRY_DELAY;

    BatchChannel(CoordinatorHttp http, URI coordinator, LongSupplier nanos) {
        this.http = http;
        this.url = URI.create(coordinator + "/v1/batch");
        this.nanos = nanos;
        this.noBatchesUntil = after(Duration.ZERO);
        this.noLocalCommitsUntil = after(Duration.ZERO);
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
     * @param concurrent whether there are enough callers to collect a batch
     * @return the response, or empty if the request must be sent individually
     */
    Optional<BatchAnswer> send(
            BatchRequest.Item item, LocalParticipants.@Nullable LocalCommit branch, boolean concurrent) {
        LocalParticipants.LocalCommit local = hasPassed(noLocalCommitsUntil) ? branch : null;
        if (!hasPassed(noBatchesUntil) || (local == null && !concurrent)) {
            return Optional.empty();
        }
        boolean later = local != null && acknowledgements.countCommit();
        PendingRequest pending =
                new PendingRequest(local == null ? item : withOffer(item, local, later), new CompletableFuture<>());
        long sentAt = nanos.getAsLong();
        Deadline until = Deadline.in(http.requestTimeout());
        Runnable abandon = submit(pending, concurrent);
        try {
            if (local != null) {
                CoordinatorHttp.await(
                        CompletableFuture.anyOf(pending.interim(), pending.response()), until.left(), url.toString());
                if (pending.interim().isDone() && !commit(local, pending, later, sentAt)) {
                    return Optional.empty(); // The repeated request makes the leader deliver COMMIT and its reply.
                }
            }
            return CoordinatorHttp.await(pending.response(), until.left(), url.toString());
        } catch (NoResponseException e) {
            abandon.run();
            throw e;
        }
    }

    private static BatchRequest.Item withOffer(
            BatchRequest.Item item, LocalParticipants.LocalCommit local, boolean later) {
        return new BatchRequest.Item(
                item.transaction(),
                null,
                null,
                item.commit(),
                null,
                new BatchRequest.LocalBranch(local.participant(), later));
    }

    /** Queues a request or sends it alone, and returns the action that abandons it. */
    private Runnable submit(PendingRequest pending, boolean concurrent) {
        if (!concurrent) {
            return post(List.of(pending), acknowledgements.take());
        }
        if (collector.add(pending)) {
            threads.execute(this::sendCollected);
        }
        return () -> collector.withdraw(pending);
    }

    /** Commits the local branch and acknowledges that. Returns false if the branch has not confirmed its commit. */
    private boolean commit(LocalParticipants.LocalCommit local, PendingRequest pending, boolean later, long sentAt) {
        boolean late = nanos.getAsLong() - sentAt >= Message.Commit.LOCAL_TIMEOUT.toNanos();
        if (!local.commit(pending.interim().join().horizon())) {
            return false;
        }
        Acknowledgement acknowledgement = new Acknowledgement(pending.item().transaction(), local.participant());
        if (later) {
            if (acknowledgements.add(acknowledgement)) {
                scheduleAcknowledgements(PendingAcknowledgements.MAX_DELAY);
            }
        } else if (late && pending.response().isDone()) {
            suspendBecauseOfBuffering();
        } else {
            if (!late) {
                bufferingRetryDelay = UNSUPPORTED_RETRY_DELAY;
            }
            post(List.of(), List.of(acknowledgement));
        }
        return true;
    }

    /**
     * Handles an interim line that has arrived after the leader gave up. Behind a gateway that buffers responses, every
     * further attempt would wait as long, so they quickly become rare. The cause may also be a pause of this process.
     */
    private synchronized void suspendBecauseOfBuffering() {
        if (hasPassed(noLocalCommitsUntil)) {
            Duration delay = bufferingRetryDelay;
            noLocalCommitsUntil = after(delay);
            bufferingRetryDelay = Collections.min(List.of(delay.multipliedBy(10), MAX_BUFFERING_RETRY_DELAY));
            LOG.info(
                    "A commit response arrived late, so the coordinator will send COMMIT in separate requests."
                            + " If a gateway buffers the responses of this URL, turn that off: url={} duration={}",
                    url,
                    delay);
        }
    }

    private long after(Duration delay) {
        return nanos.getAsLong() + delay.toNanos();
    }

    private boolean hasPassed(long time) {
        return nanos.getAsLong() - time >= 0;
    }

    private void scheduleAcknowledgements(Duration delay) {
        var unused = threads.schedule(this::sendOverdueAcknowledgements, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void sendOverdueAcknowledgements() {
        Duration left = acknowledgements.timeLeft();
        if (left != null) {
            if (!left.isPositive()) {
                sendAcknowledgements();
            }
            scheduleAcknowledgements(left);
        }
    }

    /** Sends the waiting acknowledgements, if there are any, in a request of their own. */
    void sendAcknowledgements() {
        List<@Nullable Acknowledgement> waiting = acknowledgements.take();
        if (!waiting.isEmpty()) {
            post(List.of(), waiting);
        }
    }

    /** Sends batches in sequence, each after the coordinator has confirmed receipt of the previous one. */
    private void sendCollected() {
        for (List<PendingRequest> requests = collector.next(); !requests.isEmpty(); requests = collector.next()) {
            long since = System.nanoTime();
            post(requests, acknowledgements.take());
            collector.recordLatency(System.nanoTime() - since);
        }
    }

    /**
     * Sends a batch and waits for the headers of its response. A failure is passed to the requests.
     *
     * @return the action that closes the connection unless the response has ended
     */
    private Runnable post(List<PendingRequest> requests, List<@Nullable Acknowledgement> acknowledged) {
        BatchReader reader = new BatchReader(requests);
        try {
            BatchRequest batch = new BatchRequest(
                    requests.stream()
                            .<BatchRequest.@Nullable Item>map(PendingRequest::item)
                            .toList(),
                    acknowledged.isEmpty() ? null : acknowledged);
            CompletableFuture<?> body = http.post(url, WireJson.API.writeValueAsBytes(batch), head -> {
                suspendIfUnsupported(head.statusCode());
                return reader.forStatus(head.statusCode());
            });
            return () -> body.cancel(false);
        } catch (RuntimeException e) {
            reader.end(e instanceof NoResponseException ? e.getCause() : e);
            return () -> {};
        }
    }

    /** A coordinator up to release 0.0.5 rejects the fields of a local commit as unknown. */
    private void suspendIfUnsupported(int status) {
        if (status == HttpStatus.NOT_FOUND.value()) {
            noBatchesUntil = after(UNSUPPORTED_RETRY_DELAY);
        } else if (status >= HttpStatus.BAD_REQUEST.value() && status < HttpStatus.TOO_MANY_REQUESTS.value()) {
            noLocalCommitsUntil = after(UNSUPPORTED_RETRY_DELAY);
        }
    }
}
