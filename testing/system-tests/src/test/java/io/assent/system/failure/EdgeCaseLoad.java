package io.assent.system.failure;

import io.assent.demo.cluster.Attempt;
import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.LocalCluster;
import io.assent.launcher.Server;
import io.assent.participant.internal.state.BranchField;
import io.assent.protocol.Member;
import io.assent.protocol.api.BranchRequest;
import io.assent.protocol.api.CommitBranch;
import io.assent.protocol.api.CommitRequest;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.TransactionView;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;
import org.springframework.web.client.RestClientResponseException;

/**
 * Runs a sequence of transactions at one bank that covers every way in which a branch can end: committed in one phase;
 * aborted before any work, while active, when prepared or by its own vote; and left in doubt.
 *
 * <p>Every second round begins its transactions with an idempotency key. The transactions use dedicated accounts, so
 * that the locks of a dead bank do not block all of them.
 */
final class EdgeCaseLoad implements Runnable {

    /** The number of accounts at each bank, named by {@link #account}. */
    static final int ACCOUNTS = 32;

    /** The first accounts are reserved for commits, so that in-doubt branches cannot lock every account. */
    private static final int COMMIT_ACCOUNTS = 16;

    private static final String TIMEOUT = "PT6S";

    /** Limits how often a branch is left in doubt, because it holds its lock for seconds. */
    private static final int ROUNDS_PER_IN_DOUBT_BRANCH = 8;

    private static final int WRONG_CALL_COUNT = 99;
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(100);

    private final Server bank;
    private final LocalCluster cluster;
    private final RestClient http =
            ClusterClient.restClient(Duration.ofSeconds(10)).build();
    private final Queue<Attempt> attempts = new ConcurrentLinkedQueue<>();
    private final CountDownLatch stopped = new CountDownLatch(1);
    private boolean useIdempotencyKey;
    private int coordinatorIndex;
    private int payer;
    private int abortAccountIndex;

    EdgeCaseLoad(Server bank, LocalCluster cluster) {
        this.bank = bank;
        this.cluster = cluster;
    }

    static String account(int number) {
        return "edge-case-" + number;
    }

    /** Runs one scenario in a transaction and returns the outcome that the client observed. */
    @FunctionalInterface
    private interface EdgeCase {
        Attempt.Result run(String transaction);
    }

    @Override
    public void run() {
        for (int round = 0; stopped.getCount() > 0; round++) {
            useIdempotencyKey = round % 2 == 1;
            commitOn(2 * round % COMMIT_ACCOUNTS);
            attempt(this::abortBeforeWork);
            attempt(this::abortActiveBranch);
            attempt(this::abortPreparedBranch);
            attempt(this::commitWithWrongCallCount);
            if (round % ROUNDS_PER_IN_DOUBT_BRANCH == 0) {
                attempt(this::leaveInDoubt);
            }
            transferFromUnknownAccount();
            cluster.throttleWhileStarting();
        }
    }

    void stop() {
        stopped.countDown();
    }

    /** Returns every attempted transaction with its reported outcome. */
    List<Attempt> attempts() {
        return List.copyOf(attempts);
    }

    /** Transfers money from this account to the next in one transaction, and returns whether it committed. */
    boolean commitOn(int account) {
        payer = account;
        return attempt(this::commitInOnePhase) == Attempt.Result.COMMITTED;
    }

    private Attempt.Result attempt(EdgeCase edgeCase) {
        String id = null;
        Attempt.Result result = Attempt.Result.UNKNOWN;
        try {
            id = begin();
            result = edgeCase.run(id);
        } catch (RestClientException e) {
            // A server is down or a row is still locked. No outcome was reported, and the transaction will time out.
            pause();
        }
        attempts.add(new Attempt(id, result));
        return result;
    }

    private void pause() {
        try {
            stopped.await(PAUSE_AFTER_FAILURE.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the coordinators' URLs in rotation, because one of them may be down. */
    private String nextCoordinatorUrl() {
        List<Server> coordinators = List.copyOf(cluster.coordinators());
        return coordinators.get(coordinatorIndex++ % coordinators.size()).url().toString();
    }

    private String begin() {
        TransactionView begun = http.post()
                .uri(nextCoordinatorUrl() + "/v1/transactions")
                .contentType(MediaType.APPLICATION_JSON)
                .headers(headers -> {
                    if (useIdempotencyKey) {
                        headers.set(Headers.IDEMPOTENCY_KEY, UUID.randomUUID().toString());
                    }
                })
                .body(Map.of("timeout", TIMEOUT, "name", "edge-case"))
                .retrieve()
                .requiredBody(TransactionView.class);
        return begun.id();
    }

    private Attempt.Result commitInOnePhase(String id) {
        updateAccount(id, payer, "debit", false);
        Member member = updateAccount(id, payer + 1, "credit", false);
        return commit(id, member, true, 2);
    }

    /** A branch votes NO if its call count differs from the initiator's (rule L8). */
    private Attempt.Result commitWithWrongCallCount(String id) {
        return commit(id, updateAccount(id, nextAbortAccount(), "debit", false), false, WRONG_CALL_COUNT);
    }

    private Attempt.Result commit(String id, Member member, boolean onePhase, int calls) {
        CommitRequest request = new CommitRequest(
                List.of(new CommitBranch(
                        member.participant(), member.endpoint(), null, null, onePhase, member.token(), calls, null)),
                null,
                null);
        try {
            TransactionView view = postToCoordinator(id, "/commit", request);
            return view != null && "COMMITTED".equals(view.outcome())
                    ? Attempt.Result.COMMITTED
                    : Attempt.Result.UNKNOWN;
        } catch (RestClientResponseException e) {
            return e.getResponseBodyAsString().contains(ProblemType.TRANSACTION_ABORTED.urn())
                    ? Attempt.Result.ABORTED
                    : Attempt.Result.UNKNOWN;
        }
    }

    private Attempt.Result abortBeforeWork(String id) {
        enlist(id);
        return abort(id);
    }

    private Attempt.Result abortActiveBranch(String id) {
        enlist(id);
        updateAccount(id, nextAbortAccount(), "debit", false);
        return abort(id);
    }

    private Attempt.Result abortPreparedBranch(String id) {
        enlist(id);
        updateAccount(id, nextAbortAccount(), "debit", true);
        return abort(id);
    }

    /** The branch is not enlisted with the coordinator, so the bank has to look up the outcome. */
    private Attempt.Result leaveInDoubt(String id) {
        updateAccount(id, nextAbortAccount(), "debit", true);
        return Attempt.Result.ABORTED;
    }

    /** Requests a transfer that the bank itself has to abort. */
    private void transferFromUnknownAccount() {
        String url = bank.url().toString();
        try {
            http.post()
                    .uri(url + "/transfers")
                    .contentType(MediaType.APPLICATION_JSON)
                    .body(Map.of(
                            "from", Map.of("bank", url, "account", "nobody"),
                            "to", Map.of("bank", url, "account", account(0)),
                            "amount", BigDecimal.ONE))
                    .retrieve()
                    .toBodilessEntity();
        } catch (RestClientException e) {
            // Expected.
        }
    }

    private void enlist(String id) {
        postToCoordinator(
                id,
                "/branches",
                new BranchRequest(bank.name(), bank.url() + "/assent/v1/branches", null, null, null, null, null, null));
    }

    private Attempt.Result abort(String id) {
        TransactionView view = postToCoordinator(id, "/abort", Map.of());
        return view != null && "ABORTED".equals(view.outcome()) ? Attempt.Result.ABORTED : Attempt.Result.UNKNOWN;
    }

    private @Nullable TransactionView postToCoordinator(String id, String path, Object body) {
        return http.post()
                .uri(nextCoordinatorUrl() + "/v1/transactions/" + id + path)
                .contentType(MediaType.APPLICATION_JSON)
                .body(body)
                .retrieve()
                .body(TransactionView.class);
    }

    /** Returns the next account for a transaction that does not commit. */
    private int nextAbortAccount() {
        return COMMIT_ACCOUNTS + abortAccountIndex++ % (ACCOUNTS - COMMIT_ACCOUNTS);
    }

    private Member updateAccount(String id, int account, String operation, boolean prepareNow) {
        List<String> lines = http.post()
                .uri(bank.url() + "/accounts/" + account(account) + "/" + operation)
                .contentType(MediaType.APPLICATION_JSON)
                .headers(headers -> {
                    headers.set(Headers.TRANSACTION, id);
                    headers.set(Headers.PROTOCOL, "TWO_PHASE");
                    headers.set(Headers.COORDINATOR, nextCoordinatorUrl());
                    headers.set(Headers.TIMEOUT, TIMEOUT);
                    headers.set("Call-Id", UUID.randomUUID().toString());
                    if (prepareNow) {
                        headers.set(Headers.PREPARE, "now");
                    }
                })
                .body(Map.of("amount", "0.01"))
                .retrieve()
                .toBodilessEntity()
                .getHeaders()
                .getOrEmpty(Headers.BRANCH);
        return BranchField.readAnswer(lines).members().getFirst().member();
    }
}
