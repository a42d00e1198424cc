package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.LeaderAnswer;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.protocol.api.BatchAnswer;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.Headers;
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
import java.util.function.Supplier;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;

/**
 * Executes the items of one batch and streams one response line for each.
 *
 * <p>The batch's request thread submits the items for locally led groups and writes all responses. Only an item that
 * has to be routed to its leader gets a separate thread.
 */
final class BatchResponse {

    /**
     * How long written output waits for another line before it is flushed. A packet costs both sides more than a line.
     */
    private static final long LINGER_NANOS = Duration.ofMillis(1).toNanos();

    private final LeaderRouting routing;
    private final IncomingRequest whole;
    private final Queue<byte[]> lines = new ArrayDeque<>();
    private final List<Asked> asked = new ArrayList<>();

    /**
     * The tasks for the batch's thread, at most one per item. This is the only mutable state that other threads access.
     */
    private final BlockingQueue<Runnable> steps = new LinkedBlockingQueue<>();

    private int requests;

    private record Part(int place, BatchRequest.Item item, String path) {}

    /** A pending result from a local leader, with its deadline in terms of {@link System#nanoTime}. */
    private record Asked(CompletableFuture<LeaderAnswer> answer, long end) {}

    BatchResponse(LeaderRouting routing, IncomingRequest whole) {
        this.routing = routing;
        this.whole = whole;
    }

    /**
     * Adds the next item of the batch.
     *
     * @param check validates the item, and throws an exception to reject it
     */
    void add(BatchRequest.Item item, Supplier<LeaderCall> check) {
        Part part = new Part(requests++, item, item.path());
        run(part, () -> {
            LeaderCall call = check.get();
            // Submit only after all items are validated: items that reach the leader together share messages and a log
            // entry.
            steps.add(() -> run(
                    part,
                    () -> routing.ledHere(call.home())
                            .ifPresentOrElse(group -> ask(part, call, group), () -> route(part, call))));
        });
    }

    /** Runs one step of an item. A failure becomes the response to that item and does not affect the others. */
    private void run(Part part, Runnable step) {
        TransactionLogging.begin(part.item().transaction());
        try {
            step.run();
        } catch (RuntimeException e) {
            answer(part, ProblemResponses.of(e, "POST", part.path()));
        } finally {
            TransactionLogging.end();
        }
    }

    private void ask(Part part, LeaderCall call, Group group) {
        CompletableFuture<LeaderAnswer> answer = call.question().apply(group);
        asked.add(new Asked(answer, System.nanoTime() + call.timeLeft().get().toNanos()));
        // The group's event loop completes the future, and must not spend time building the response.
        var unused = answer.whenComplete((known, cancelled) -> steps.add(() -> run(
                part,
                () -> call.responder()
                        .respond(Optional.ofNullable(known), group)
                        .ifPresentOrElse(response -> answer(part, response), () -> route(part, call)))));
    }

    private void route(Part part, LeaderCall call) {
        BatchRequest.Item item = part.item();

        IncomingRequest alone =
                whole.part(part.path(), item.key(), () -> RestJson.STRICT.writeValueAsBytes(item.body()));
        Thread.startVirtualThread(() -> run(part, () -> answer(part, call.await(routing, alone))));
    }

    private void answer(Part part, ResponseEntity<?> response) {
        byte[] line = RestJson.STRICT.writeValueAsBytes(line(part.place(), response));
        steps.add(() -> lines.add(line));
    }

    /**
     * Submits the items and writes a response line for each. The headers are flushed early, because a client waits for
     * them before it sends its next batch.
     */
    void writeTo(OutputStream out) throws IOException {
        int answered = 0;
        try {
            while (answered < requests) {
                Runnable step = steps.poll(LINGER_NANOS, TimeUnit.NANOSECONDS);
                if (step == null) {

                    out.flush();
                    step = awaitStep();
                }
                step.run();
                while (!lines.isEmpty()) {
                    out.write(lines.remove());
                    out.write('\n');
                    answered++;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("Interrupted while processing a batch", e);
        } finally {
            if (answered < requests) {
                // The client has disconnected. Its requests continue, and timeouts release their capacity at the
                // leader.
                for (Asked one : asked) {
                    var unused = one.answer().orTimeout(one.end() - System.nanoTime(), TimeUnit.NANOSECONDS);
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
            asked.removeIf(one -> one.answer().isDone());
            for (Asked one : asked) {
                if (one.end() - now <= 0) {
                    one.answer().cancel(false);
                }
                next = Math.min(next, one.end() - now);
            }
            step = steps.poll(next, TimeUnit.NANOSECONDS);
        }
        return step;
    }

    /** Converts a response to a batch line. A response from another node arrives as raw bytes and is parsed first. */
    private static BatchAnswer line(int place, ResponseEntity<?> answer) {
        HttpHeaders headers = answer.getHeaders();
        Object body = answer.getBody();
        boolean elsewhere = body instanceof byte[];
        if (body instanceof byte[] written) {
            boolean refused = MediaType.APPLICATION_PROBLEM_JSON.isCompatibleWith(headers.getContentType());
            body = refused
                    ? RestJson.STRICT.readValue(written, ProblemView.class)
                    : RestJson.STRICT.readValue(written, TransactionView.class);
        }
        return new BatchAnswer(
                place,
                answer.getStatusCode().value(),
                headers.getFirst(HttpHeaders.RETRY_AFTER),
                elsewhere ? headers.getFirst(Headers.LEADER) : null,
                body instanceof TransactionView transaction ? transaction : null,
                body instanceof ProblemView problem ? problem : null);
    }
}
