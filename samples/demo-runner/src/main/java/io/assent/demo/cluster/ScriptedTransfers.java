package io.assent.demo.cluster;

import io.assent.launcher.Server;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.initiator.LastCall;
import io.assent.participant.internal.initiator.DistributedTransactions;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.protocol.Protocol;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Phaser;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.web.client.RestClient;

/** Transfers that this process initiates itself, step by step, so that it can kill a bank at an exact point. */
public final class ScriptedTransfers {

    private static final String PAYER = "own-payer";
    private static final String PAYEE = "own-payee";

    /** The accounts that these transfers use at each bank. No other load touches them. */
    public static final List<String> ACCOUNTS = List.of(PAYER, PAYEE);

    private final DistributedTransactionTemplate template;
    private final RestClient http;
    private final List<Attempt> attempts = new CopyOnWriteArrayList<>();

    public ScriptedTransfers(CoordinatorClient coordinators, Protocol protocol) {
        Duration timeout = Duration.ofSeconds(90);
        template = new DistributedTransactions(coordinators, LocalBranches.NONE, timeout, "demo")
                .template()
                .withName("demo")
                .withProtocol(protocol);
        http = ClusterClient.propagating(Duration.ofSeconds(15), coordinators.coordinators());
    }

    /** An action inside the transaction. */
    @FunctionalInterface
    public interface Step {
        void run(String transactionId);
    }

    /**
     * Runs the steps in one transaction and commits it.
     *
     * @return the transaction ID
     */
    public String execute(List<Step> steps) {
        Progress progress = new Progress();
        try {
            template.executeWithoutResult(context -> progress.run(context.id().toString(), steps));
            progress.result = Attempt.Result.COMMITTED;
            return Objects.requireNonNull(progress.id);
        } catch (RuntimeException e) {
            if (e instanceof TransactionAbortedException) {
                progress.result = Attempt.Result.ABORTED;
            }
            progress.failure = e.toString();
            throw e;
        } finally {
            attempts.add(new Attempt(progress.id, progress.result, progress.failure));
        }
    }

    /** Runs two transfers that lock the same accounts in opposite orders, and returns the failures. */
    public List<Throwable> executeCrosswise(Step one, Step other) {
        Phaser firstCalls = new Phaser(2);
        List<Future<String>> transfers = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(2)) {
            for (List<Step> order : List.of(List.of(one, other), List.of(other, one))) {
                transfers.add(threads.submit(() -> {
                    try {
                        return execute(
                                List.of(order.getFirst(), id -> firstCalls.arriveAndAwaitAdvance(), order.getLast()));
                    } finally {
                        firstCalls.forceTermination();
                    }
                }));
            }
        }
        return transfers.stream()
                .filter(transfer -> transfer.state() == Future.State.FAILED)
                .map(Future::exceptionNow)
                .toList();
    }

    /** The ID of a running transfer and its outcome as far as it is known. */
    private static final class Progress {

        private @Nullable String id;
        private String failure = "";

        /** A transfer whose steps fail never requests a commit. After the last step, only the coordinator knows. */
        private Attempt.Result result = Attempt.Result.ABORTED;

        private void run(String transaction, List<Step> steps) {
            id = transaction;
            steps.forEach(step -> step.run(transaction));
            result = Attempt.Result.UNKNOWN;
        }
    }

    /** Returns a step that debits the payer's account at the bank. */
    public Step debit(Server bank, String amount, boolean prepareNow) {
        return call(bank.url() + "/accounts/" + PAYER + "/debit", amount, prepareNow);
    }

    /** Returns a step that credits the payee's account at the bank. */
    public Step credit(Server bank, String amount, boolean prepareNow) {
        return call(bank.url() + "/accounts/" + PAYEE + "/credit", amount, prepareNow);
    }

    private Step call(String url, String amount, boolean prepareNow) {
        return id -> http.post()
                .uri(url)
                .contentType(MediaType.APPLICATION_JSON)
                .headers(headers -> {
                    headers.set("Call-Id", UUID.randomUUID().toString());
                    if (prepareNow) {
                        LastCall.mark(headers);
                    }
                })
                .body(Map.of("amount", amount))
                .retrieve()
                .toBodilessEntity();
    }

    public List<Attempt> attempts() {
        return List.copyOf(attempts);
    }
}
