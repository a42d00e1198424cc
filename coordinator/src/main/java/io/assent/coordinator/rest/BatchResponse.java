package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderResponse;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.api.BatchAnswer;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView;
import io.assent.protocol.api.TransactionView;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Executes the items of one batch and streams one final response line for each.
 *
 * <p>The batch's request thread submits the items for locally led groups and writes all responses. Only an item that
 * has to be routed to its leader gets a separate thread.
 */
final class BatchResponse {

    /**
     * How long written output waits for another line before it is flushed. A packet costs both sides more than a line.
     */
    private static final long LINGER_NANOS = Duration.ofMillis(1).toNanos();

    /** The heap that an item holds apart from its content, including a result that lists 128 branches. */
    static final int ITEM_BYTES = 6 * 1024;

    /** The heap that the thread and the connection of a routed item hold. */
    private static final int ROUTED_ITEM_BYTES = 48 * 1024;

    private final LeaderRouting routing;
    private final OverloadGuard guard;
    private final IncomingRequest batchRequest;
    private final Consumer<HttpStatusCode> statusListener;
    private final Queue<byte[]> lines = new ArrayDeque<>();
    private final List<PendingCall> pendingCalls = new ArrayList<>();

    /**
     * The tasks for the batch's thread, a few per item. This is the only mutable state that other threads access.
     */
    private final BlockingQueue<Runnable> steps = new LinkedBlockingQueue<>();

    private int requests;
    private int responses;

    /** Whether an interim line has not been flushed. It does not linger, because its branch holds locks. */
    private boolean urgent;

    private record Part(int index, BatchRequest.Item item, String path) {}

    /** A pending result from a local leader, with its deadline in terms of {@link System#nanoTime}. */
    private record PendingCall(CompletableFuture<LeaderResponse> result, long deadline) {}

    BatchResponse(
            LeaderRouting routing,
            OverloadGuard guard,
            IncomingRequest batchRequest,
            Consumer<HttpStatusCode> statusListener) {
        this.routing = routing;
        this.guard = guard;
        this.batchRequest = batchRequest;
        this.statusListener = statusListener;
    }

    /**
     * Adds the next item of the batch.
     *
     * @param check validates the item, and throws an exception to reject it. Its argument writes the item's interim line
     *     with the given horizon, and may be called on any thread
     */
    void add(BatchRequest.Item item, Function<Consumer<@Nullable String>, LeaderCall> check) {
        Part part = new Part(requests++, item, item.path());
        run(part, () -> {
            LeaderCall call = check.apply(horizon -> steps.add(() -> addInterim(part, horizon)));
            // Submit only after all items are validated: items that reach the leader together share messages and a log
            // entry.
            steps.add(() -> run(
                    part,
                    () -> routing.ledHere(call.groupNumber())
                            .ifPresentOrElse(group -> submit(part, call, group), () -> route(part, call))));
        });
    }

    /** Runs one step of an item. A failure becomes the response to that item and does not affect the others. */
    private void run(Part part, Runnable step) {
        TransactionLogging.begin(part.item().transaction());
        try {
            step.run();
        } catch (RuntimeException e) {
            respond(part, ProblemResponses.of(e, "POST", part.path()));
        } finally {
            TransactionLogging.end();
        }
    }

    private void submit(Part part, LeaderCall call, Group group) {
        CompletableFuture<LeaderResponse> result = call.submission().apply(group);
        pendingCalls.add(new PendingCall(
                result, System.nanoTime() + call.timeLeft().get().toNanos()));
        // The group's event loop completes the future, and must not spend time building the response.
        var _ = result.whenComplete((value, cancelled) -> steps.add(() -> run(
                part,
                () -> call.responder()
                        .respond(Optional.ofNullable(value), group)
                        .filter(response -> !LeaderRouting.isRedirect(response))
                        .ifPresentOrElse(response -> addLine(part, response), () -> route(part, call)))));
    }

    private void route(Part part, LeaderCall call) {
        reserveRouting();
        BatchRequest.Item item = part.item();
        IncomingRequest itemRequest =
                batchRequest.part(part.path(), item.key(), () -> RestJson.STRICT.writeValueAsBytes(item.body()));
        Thread.startVirtualThread(() -> run(part, () -> respond(part, call.await(routing, itemRequest))));
    }

    /** Status 429 would deny that a deposed leader has executed the item, and status 413 would prevent its retry. */
    private void reserveRouting() {
        try {
            guard.reserve(ROUTED_ITEM_BYTES);
        } catch (RejectedRequestException e) {
            throw RejectedRequestException.of(
                    ProblemType.NOT_READY,
                    "This node has no heap memory to forward the request, which may have taken effect. Retry the same"
                            + " request after the Retry-After delay.");
        }
    }

    /** May be called on any thread. A line is created only when it is written, because it can be very long. */
    private void respond(Part part, ResponseEntity<?> response) {
        steps.add(() -> run(part, () -> addLine(part, response)));
    }

    private void addLine(Part part, ResponseEntity<?> response) {
        lines.add(RestJson.STRICT.writeValueAsBytes(line(part, response)));
        statusListener.accept(response.getStatusCode());
        responses++;
    }

    private void addInterim(Part part, @Nullable String horizon) {
        lines.add(RestJson.STRICT.writeValueAsBytes(BatchAnswer.interim(part.index(), horizon)));
        urgent = true;
    }

    /**
     * Submits the items and writes a response line for each. The headers are flushed early, because a client waits for
     * them before it sends its next batch.
     */
    void writeTo(OutputStream out) throws IOException {
        try {
            while (responses < requests) {
                Runnable step = steps.poll(urgent ? 0 : LINGER_NANOS, TimeUnit.NANOSECONDS);
                if (step == null) {

                    out.flush();
                    urgent = false;
                    step = awaitStep();
                }
                step.run();
                while (!lines.isEmpty()) {
                    out.write(lines.remove());
                    out.write('\n');
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("Interrupted while processing a batch", e);
        } finally {
            if (responses < requests) {
                // The client has disconnected. Its requests continue, and timeouts release their capacity at the
                // leader.
                for (PendingCall one : pendingCalls) {
                    var _ = one.result().orTimeout(one.deadline() - System.nanoTime(), TimeUnit.NANOSECONDS);
                }
            }
        }
    }

    /** Waits for the next step. Cancels items that have timed out, which enqueues a step for each. */
    private Runnable awaitStep() throws InterruptedException {
        Runnable step = null;
        while (step == null) {
            long now = System.nanoTime();
            long next = Long.MAX_VALUE;
            pendingCalls.removeIf(one -> one.result().isDone());
            for (PendingCall one : pendingCalls) {
                if (one.deadline() - now <= 0) {
                    one.result().cancel(false);
                }
                next = Math.min(next, one.deadline() - now);
            }
            step = steps.poll(next, TimeUnit.NANOSECONDS);
        }
        return step;
    }

    /** Converts a response to a batch line. A response from another node arrives as raw bytes and is parsed first. */
    private static BatchAnswer line(Part part, ResponseEntity<?> result) {
        HttpHeaders headers = result.getHeaders();
        Object body = result.getBody();
        boolean forwarded = body instanceof byte[];
        if (body instanceof byte[] written) {
            boolean isProblem = MediaType.APPLICATION_PROBLEM_JSON.isCompatibleWith(headers.getContentType());
            Class<?> success = part.item().enlist() != null ? BranchView.class : TransactionView.class;
            Class<?> type = isProblem ? ProblemView.class : success;
            body = readForwarded(written, type);
        }
        return new BatchAnswer(
                part.index(),
                result.getStatusCode().value(),
                headers.getFirst(HttpHeaders.RETRY_AFTER),
                forwarded ? headers.getFirst(Headers.LEADER) : null,
                body instanceof TransactionView transaction ? transaction : null,
                body instanceof ProblemView problem ? problem : null,
                null,
                body instanceof BranchView branch ? branch : null);
    }

    /**
     * Reads a leader's response, which has more fields if the leader runs a later release. A parser's own exception would
     * tell the client that its request was invalid, and so had no effect.
     */
    private static Object readForwarded(byte[] body, Class<?> type) {
        try {
            return JsonMapper.shared().readValue(body, type);
        } catch (JacksonException e) {
            throw RejectedRequestException.of(
                    ProblemType.NO_QUORUM,
                    "The response from the leader's URL is not from Assent. Retry the same request, and check any"
                            + " proxy in front of the leader.");
        }
    }
}
