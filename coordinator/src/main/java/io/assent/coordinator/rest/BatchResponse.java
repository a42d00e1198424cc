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
 * The requests of one batch on their way, and the lines that answer them. The thread of the batch asks all groups that are led
 * here and writes what comes back; only a request that must look for its leader gets a thread of its own.
 */
final class BatchResponse {

    /** How long what is written waits for the next line: a packet costs both sides more than a line. */
    private static final long LINGER_NANOS = Duration.ofMillis(1).toNanos();

    private final LeaderRouting routing;
    private final IncomingRequest whole;
    private final Queue<byte[]> lines = new ArrayDeque<>();
    private final List<Asked> asked = new ArrayList<>();

    /** What the thread of the batch has to do, at most one for each request; all that other threads touch. */
    private final BlockingQueue<Runnable> steps = new LinkedBlockingQueue<>();

    private int requests;

    private record Part(int place, BatchRequest.Item item, String path) {}

    /** An answer of a leader here, and when the time for it is over, by {@link System#nanoTime}. */
    private record Asked(CompletableFuture<LeaderAnswer> answer, long end) {}

    BatchResponse(LeaderRouting routing, IncomingRequest whole) {
        this.routing = routing;
        this.whole = whole;
    }

    /**
     * Takes the next request.
     *
     * @param check throws when the request is refused
     */
    void add(BatchRequest.Item item, Supplier<LeaderCall> check) {
        Part part = new Part(requests++, item, item.path());
        run(part, () -> {
            LeaderCall call = check.get();
            // Only when all are checked: what reaches the leader together shares its messages and its entry of the log.
            steps.add(() -> run(
                    part,
                    () -> routing.ledHere(call.home())
                            .ifPresentOrElse(group -> ask(part, call, group), () -> route(part, call))));
        });
    }

    /** Does a step of one request; if it fails, that is the answer to this request alone. */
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
        // The group's loop completes it, and must not be the one that makes the response.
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

    /** Sends the requests on their way, and writes a line for each. The head leaves early: who has more to send waits for it. */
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
            throw new IOException("Interrupted while requests of a batch were worked on", e);
        } finally {
            if (answered < requests) {
                // The client is gone. What it asked for goes on, and its places at the leader are freed in time.
                for (Asked one : asked) {
                    var unused = one.answer().orTimeout(one.end() - System.nanoTime(), TimeUnit.NANOSECONDS);
                }
            }
        }
    }

    /** Waits for the next step; a request whose time is over makes one. */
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

    /** The line of an answer; that of another node comes as it was written. */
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
