package io.assent.compliance;

import io.assent.compliance.JsonClient.Response;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** A transaction that the kit initiates. It tracks the amount that its outcome must add to the counter. */
final class Transaction {

    static final int AMOUNT = 5;

    private final Trial trial;
    private final Testbed testbed;
    private final Traffic traffic;
    private final String id;
    private final long deadlineNanos;
    private final ReportedBranch branch = new ReportedBranch();
    private boolean alone;
    private long accepted;
    private boolean decided;
    private boolean committed;

    /** Begins a transaction. */
    Transaction(Trial trial, Traffic traffic, String protocol, Duration timeout) {
        this.trial = trial;
        this.traffic = traffic;
        testbed = trial.testbed();
        Response begun =
                testbed.request("/v1/transactions", Map.of("protocol", protocol, "timeout", timeout.toString()));
        if (!begun.succeeded()) {
            throw new SetupException("The coordinator did not begin a transaction: " + begun);
        }
        id = begun.json().path("id").asString();
        deadlineNanos = System.nanoTime() + timeout.toNanos();
        testbed.proxy().register(id, traffic);
        traffic.log("begins as " + id);
    }

    String id() {
        return id;
    }

    Traffic traffic() {
        return traffic;
    }

    Duration timeLeft() {
        return Duration.ofMillis(Math.max(1, (deadlineNanos - System.nanoTime()) / 1_000_000));
    }

    long committedAmount() {
        return committed ? accepted : 0;
    }

    Response call() {
        return receive(callUnseen());
    }

    Response callWithFault(String fault) {
        return receive(send(Map.of(), Map.of("amount", AMOUNT, "fault", fault)));
    }

    /** Makes a call that fails, and without which the transaction may commit. */
    Response failOptionalCall() {
        return receive(
                send(Map.of("Assent-Optional", "?1", "Assent-Undo", "?1"), Map.of("amount", AMOUNT, "fault", "fail")));
    }

    /** Returns whether a client has reported that it holds the branch for further calls. */
    boolean isHeld() {
        return branch.entries().stream()
                .anyMatch(entry -> String.valueOf(entry.get("endpoint")).endsWith(Envelope.HOLDER_PATH));
    }

    /** Makes a call whose response the initiator does not see. */
    Response callUnseen() {
        return send(Map.of(), Map.of("amount", AMOUNT));
    }

    private Response send(Map<String, String> furtherHeaders, Map<String, Object> body) {
        Map<String, String> headers = new HashMap<>(furtherHeaders);
        headers.put("Assent-Transaction", id);
        headers.put("Assent-Timeout", timeLeft().toString());
        Response response = trial.add(headers, body);
        traffic.log("call " + JsonClient.JSON.writeValueAsString(body) + " -> " + response);
        response.headers().allValues("Assent-Branch").forEach(value -> traffic.log("Assent-Branch: " + value));
        return response;
    }

    private Response receive(Response response) {
        branch.merge(response);
        if (response.succeeded()) {
            accepted += AMOUNT;
        }
        return response;
    }

    /** Omits the other participant, which permits a one-phase commit. */
    void omitOtherParticipant() {
        alone = true;
    }

    /** Makes the coordinator send PREPARE. The transaction stays undecided until it is committed or aborted. */
    void startVoting() {
        traffic.holdOtherVote(true);
        requestCommit("1ms");
    }

    /** Brings the branch into doubt. */
    void prepare() {
        startVoting();
        expectReply("PREPARE", "VOTE YES");
    }

    /** Requests commit unless an initiator would have to abort, and returns whether the transaction committed. */
    boolean tryCommit() {
        if (branch.mustAbort()) {
            abort();
        } else {
            traffic.holdOtherVote(false);
            trial.await(
                    "The coordinator has no valid reply on which to decide",
                    () -> Optional.of(requestCommit("1s")).filter(response -> decided));
        }
        return committed;
    }

    /** Requests commit, and requires that outcome. Does not wait for the branch to complete. */
    void commit() {
        if (!tryCommit()) {
            throw new Violation("The transaction aborted although the branch had no reason to fail.");
        }
    }

    private Response requestCommit(String wait) {
        List<Map<String, Object>> branches = new ArrayList<>(branch.entries());
        if (!alone) {
            branches.add(testbed.proxy().otherBranch());
        }
        traffic.log("the initiator requests commit" + (branch.entries().isEmpty() ? " without the branch" : ""));
        Response response = testbed.request(
                "/v1/transactions/" + id + "/commit", Map.of("branches", branches, "await", "DECISION", "wait", wait));
        if (response.status() != 202) {
            if (!response.succeeded()
                    && !response.json().path("type").asString("").endsWith(":transaction-aborted")) {
                throw new Violation("The coordinator rejected the reported branch: " + response);
            }
            decided = true;
            committed = response.succeeded();
            traffic.log(
                    committed
                            ? "is COMMITTED"
                            : "is ABORTED: " + response.json().path("reason"));
        }
        return response;
    }

    /** Requests abort unless the outcome is known. */
    void abort() {
        if (!decided) {
            traffic.log("the initiator requests abort");
            decided = testbed.request("/v1/transactions/" + id + "/abort", Map.of("branches", branch.entries()))
                            .status()
                    == 200;
        }
    }

    /** Waits for the service's first reply to the coordinator's message, and checks it. */
    void expectReply(String type, String expected) {
        checkReply(type, expected, () -> traffic.firstReplyTo(type));
    }

    /** Repeats the coordinator's message until the service replies, and checks the reply. */
    void expectReplyToDuplicate(String type, String expected) {
        Envelope envelope = message(type);
        checkReply("a duplicate " + type, expected, () -> deliver("duplicate", envelope));
    }

    /** Like {@link #expectReplyToDuplicate}, for the holder of the branch if it has one. */
    void expectHoldersReplyToDuplicate(String type, String expected) {
        traffic.messageToHolder(type)
                .ifPresent(envelope -> checkReply(
                        "a duplicate " + type + " to the holder", expected, () -> deliver("duplicate", envelope)));
    }

    private void checkReply(String message, String expected, Supplier<Optional<String>> query) {
        String reply = trial.await("There is no reply to " + message, query);
        if (!reply.equals(expected)) {
            throw new Violation("The reply to " + message + " is " + reply + " instead of " + expected + ".");
        }
    }

    /** Waits until the coordinator has sent a message of this type, even if it was dropped. */
    Envelope message(String type) {
        return trial.await("The coordinator has sent no " + type, () -> traffic.message(type));
    }

    /**
     * Sends a message to the service, and returns its reply.
     *
     * @param adjective describes the message in the transcript
     */
    Optional<String> deliver(String adjective, Envelope envelope) {
        Response response = testbed.http()
                .post(
                        envelope.endpoint(),
                        envelope.headers(),
                        Map.of("messages", List.of(envelope.message())),
                        JsonClient.TIMEOUT);
        traffic.log(adjective + " " + envelope.describe(response));
        return envelope.replyIn(response);
    }
}
