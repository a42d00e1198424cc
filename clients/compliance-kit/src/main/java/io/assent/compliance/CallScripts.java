package io.assent.compliance;

import io.assent.compliance.JsonClient.Response;
import io.assent.launcher.Polling;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/** The steps of the scenarios that test business calls. */
final class CallScripts {

    private static final int CALLERS = 32;
    private static final int LOOP_CALLS = 5;

    /**
     * The time in which the callers take the service's connections. If it is too short, the scenario is only milder.
     */
    private static final Duration QUEUEING_TIME = Duration.ofSeconds(1);

    private CallScripts() {}

    static void malformedId(Trial trial) {
        Transaction transaction = trial.begin();
        List<Map<String, String>> variants = List.of(
                Map.of(),
                Map.of("Assent-Transaction", "order-1"),
                Map.of("Assent-Transaction", transaction.id() + "0"));
        for (Map<String, String> headers : variants) {
            Response response = trial.await(
                    "A call without a valid ID has no response",
                    () -> Optional.of(trial.add(headers, Map.of("amount", Transaction.AMOUNT)))
                            .filter(attempt -> !attempt.lost()));
            trial.log("call with the headers " + headers + " -> " + response);
            if (response.status() / 100 != 4) {
                throw new Violation(
                        "A call without a valid ID has the status " + response.status() + " instead of 4xx.");
            }
        }
        transaction.abort();
    }

    static void callAfterCommit(Trial trial) {
        Transaction transaction = trial.open();
        transaction.commit();
        transaction.expectReply("COMMIT", "ACK");
        expectRejected(transaction.callUnseen(), "after the commit");
    }

    static void callAfterAbort(Trial trial) {
        Transaction transaction = trial.open();
        transaction.abort();
        transaction.expectReply("ABORT", "ACK");
        expectRejected(transaction.callUnseen(), "after the abort");
    }

    static void callAfterVote(Trial trial) {
        Transaction transaction = trial.open();
        transaction.prepare();
        expectRejected(transaction.callUnseen(), "after the vote");
        transaction.tryCommit();
    }

    static void secondCall(Trial trial) {
        Transaction transaction = trial.open();
        transaction.call();
        transaction.tryCommit();
    }

    static void callLoop(Trial trial) {
        Transaction transaction = trial.open();
        for (int calls = 2; calls <= LOOP_CALLS; calls++) {
            Response response = transaction.call();
            if (!response.succeeded()) {
                if (transaction.isHeld()) {
                    throw new Violation("The holder of the branch rejected call " + calls + ".");
                }
                transaction.abort();
                return;
            }
        }
        trial.expectCounter(0);
        transaction.commit();
    }

    static void failedLaterCall(Trial trial) {
        Transaction transaction = trial.open();
        expectRejected(transaction.failOptionalCall(), "although its handler failed");
        if (!transaction.tryCommit() && transaction.isHeld()) {
            throw new Violation("The holder of the branch did not keep the work of the first call.");
        }
    }

    static void duplicateCall(Trial trial) {
        Transaction transaction = trial.open();
        transaction.callUnseen();
        trial.log("the initiator has seen only the first response");
        transaction.tryCommit();
    }

    static void failedCall(Trial trial) {
        Transaction transaction = trial.begin();
        expectRejected(transaction.callWithFault("fail"), "although its handler failed");
        transaction.tryCommit();
    }

    static void caughtError(Trial trial) {
        Transaction transaction = trial.begin();
        transaction.callWithFault("catch-error");
        transaction.tryCommit();
    }

    static void strayCommit(Trial trial) {
        Transaction first = trial.begin();
        first.callWithFault("commit");
        first.abort();
        trial.expectCounter(0);
        Transaction second = trial.begin();
        second.callWithFault("commit");
        second.tryCommit();
    }

    static void lostHeader(Trial trial) {
        if (trial.open("TWO_PHASE", Transaction::callUnseen).tryCommit()) {
            throw new Violation("The transaction committed without the branch.");
        }
    }

    static void cachedResponse(Trial trial) {
        trial.open("TWO_PHASE", CallScripts::callAndCheckHeaders).commit();
    }

    private static Response callAndCheckHeaders(Transaction transaction) {
        Response response = transaction.call();
        if (response.succeeded()) {
            if (!ReportedBranch.namesTransaction(response, transaction.id())) {
                throw new Violation("Assent-Branch does not name the transaction.");
            }
            if (response.headers().allValues("Cache-Control").stream().noneMatch(value -> value.contains("no-store"))) {
                throw new Violation("The response lacks Cache-Control: no-store.");
            }
        }
        return response;
    }

    static void failedEnlist(Trial trial) {
        Transaction transaction = trial.begin();
        transaction.abort();
        expectRejected(transaction.callUnseen(), "although its branch could not enlist");
    }

    static void contention(Trial trial) {
        Transaction holder = trial.open();
        holder.prepare();
        List<Transaction> waiters = Stream.generate(trial::begin).limit(CALLERS).toList();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<CompletableFuture<Void>> calls = waiters.stream()
                    .map(waiter -> CompletableFuture.runAsync(() -> callAndEnd(waiter), threads))
                    .toList();
            Polling.pause(QUEUEING_TIME);
            holder.commit();
            holder.expectReply("COMMIT", "ACK");
            calls.forEach(ScenarioRunner::join);
        }
    }

    private static void callAndEnd(Transaction transaction) {
        if (transaction.call().succeeded()) {
            transaction.tryCommit();
        } else {
            transaction.abort();
        }
    }

    private static void expectRejected(Response response, String circumstance) {
        if (response.succeeded()) {
            throw new Violation("A call succeeded " + circumstance + ".");
        }
    }
}
