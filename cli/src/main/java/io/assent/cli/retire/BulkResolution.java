package io.assent.cli.retire;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Printer;
import io.assent.cli.transactions.ResolutionClient;
import io.assent.protocol.Outcome;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** Resolves one participant's branches in many transactions. Concurrent requests share the leader's log entries. */
final class BulkResolution {

    private static final int SENDERS = 32;
    private static final int PROGRESS_INTERVAL = 500;

    private final ResolutionClient client;
    private final Printer printer;
    private final Map<String, Outcome> resolved = new ConcurrentHashMap<>();
    private final Map<String, String> refused = new ConcurrentHashMap<>();
    private final AtomicInteger awaitingConfirmation = new AtomicInteger();
    private final AtomicInteger sent = new AtomicInteger();

    BulkResolution(ResolutionClient client, Printer printer) {
        this.client = client;
        this.printer = printer;
    }

    /**
     * Records the given state of each transaction's branch.
     *
     * @throws CommandException at the first failure that concerns more than its transaction
     */
    void send(Map<String, Outcome> states) {
        Queue<Map.Entry<String, Outcome>> queue = new ConcurrentLinkedQueue<>(states.entrySet());
        CompletableFuture<?>[] senders = Stream.generate(
                        () -> CompletableFuture.runAsync(() -> drain(queue, states.size()), Thread::startVirtualThread))
                .limit(SENDERS)
                .toArray(CompletableFuture<?>[]::new);
        try {
            CompletableFuture.allOf(senders).join();
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof CommandException failure)) {
                throw e;
            }
            throw new CommandException(
                    failure.exitCode(),
                    "Stopped after " + sent + " of " + states.size() + " resolutions. " + failure.getMessage());
        }
    }

    private void drain(Queue<Map.Entry<String, Outcome>> queue, int total) {
        try {
            for (var next = queue.poll(); next != null; next = queue.poll()) {
                resolve(next.getKey(), next.getValue());
                int count = sent.incrementAndGet();
                if (count % PROGRESS_INTERVAL == 0) {
                    printer.progress("Sent " + count + " of " + total + " resolutions.");
                }
            }
        } finally {
            queue.clear(); // Stops the other senders after a failure.
        }
    }

    private void resolve(String id, Outcome state) {
        try {
            if (ResolutionClient.awaitsConfirmation(client.resolve(id, state.name()))) {
                awaitingConfirmation.incrementAndGet();
            } else {
                resolved.put(id, state);
            }
        } catch (CommandException e) {
            if (e.exitCode() != ExitCode.REJECTED) {
                throw e;
            }
            refused.put(id, String.valueOf(e.getMessage()));
        }
    }

    Map<String, Outcome> resolved() {
        return resolved;
    }

    Map<String, String> refused() {
        return refused;
    }

    int awaitingConfirmation() {
        return awaitingConfirmation.get();
    }
}
