package io.assent.coordinator.leader;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.pause.PauseScope;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OutcomeReader;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which the REST layer accesses one replication group on this node.
 *
 * <p>Requests that change transactions are processed by the event loop of the group's leader. Their futures never
 * complete exceptionally, and a caller that stops waiting should cancel its future. Reads run on the caller's thread
 * against local state.
 */
public interface Group {

    /** The point at which a commit request receives its response. */
    enum Await {
        /** Respond as soon as the outcome is known. */
        DECISION,
        /** Respond when every branch has acknowledged the commit. An abort is reported without that wait. */
        COMPLETION
    }

    /**
     * An operator's manual resolution of a branch.
     *
     * @param outcome the outcome that the participant's data now reflects
     * @param operator the operator's name
     * @param reason the operator's explanation
     * @param caller the identity of the caller, as far as the node can determine it
     * @param requestedBy the first operator under the two-person rule, or null
     */
    record Resolution(
            String participant,
            Outcome outcome,
            String operator,
            String reason,
            String caller,
            @Nullable String requestedBy) {}

    /**
     * The parameters of a begin request.
     *
     * @param protocol the commit protocol to use
     * @param timeoutMillis the transaction timeout; at least 1
     * @param key the idempotency key, or null
     * @param digest the digest of the request if there is a key, otherwise null
     */
    record Begin(
            Protocol protocol,
            long timeoutMillis,
            Transaction.Description description,
            @Nullable String key,
            @Nullable RequestDigest digest) {}

    /**
     * Identifies the request that an idempotency key belongs to.
     *
     * @param value the digest that is stored with a new key
     * @param withAllLabels the digest that 0.0.10 and earlier releases have stored for the same request
     */
    record RequestDigest(String value, String withAllLabels) {

        boolean matches(String stored) {
            return stored.equals(value) || stored.equals(withAllLabels);
        }
    }

    /**
     * An initiator's offer to commit its own branch when the response tells it to (rule L11).
     *
     * @param acknowledgesLater whether the response is completed without this branch's acknowledgement
     * @param announcement tells the initiator to commit. It runs on the event loop, and must not block
     */
    record InlineCommit(String participant, boolean acknowledgesLater, Runnable announcement) {}

    /**
     * The parameters of a commit pause.
     *
     * @param key the number with which the reader ends the pause
     * @param limit the longest time for which commits are held
     * @param maxWait the longest time for which the request waits for its turn
     * @param timeLeft the time after which the pause ends at the latest, including that wait
     */
    record Pause(long key, PauseScope scope, Duration limit, Duration maxWait, Duration timeLeft) {}

    /** Returns the group number. */
    int number();

    /**
     * Begins a transaction. The response is a {@link LeaderResponse.Shown}, {@link LeaderResponse.KeyTaken} or
     * {@link LeaderResponse.Plain}.
     */
    CompletableFuture<LeaderResponse> begin(Begin begin);

    /**
     * Enlists a branch. The {@code created} flag of the response indicates whether the branch is new.
     *
     * @param maxBranches the maximum number of branches that the transaction may have
     */
    CompletableFuture<LeaderResponse> enlist(TransactionId id, Member member, int maxBranches);

    /**
     * Requests a commit. Responds at the point given by {@code await}, or immediately if the request is rejected.
     *
     * @param branches the complete set of branches that the initiator saw, or null
     */
    CompletableFuture<LeaderResponse> commit(
            TransactionId id, @Nullable List<CommitMember> branches, Await await, @Nullable InlineCommit inline);

    /** Reports that an initiator has committed its own branch. Has no effect unless the leader awaits that commit. */
    void acknowledge(TransactionId id, String participant);

    /**
     * Waits for the acknowledgement of an initiator that has already received its commit response, so that a read
     * after that response finds the transaction complete. Waits for half a second at most.
     */
    void awaitAcknowledgement(TransactionId id);

    /**
     * Requests an abort. Responds when the outcome is known.
     *
     * @param branches the branches that the initiator saw; these are notified even if they are not enlisted
     */
    CompletableFuture<LeaderResponse> abort(TransactionId id, AbortReason reason, List<CommitMember> branches);

    /** Requests the abort of an unused leased transaction, which is then neither counted nor listed as an abort. */
    void release(TransactionId id);

    /** Applies an operator's resolution to a branch that blocks a transaction. Responds once the log has applied it. */
    CompletableFuture<LeaderResponse> resolve(TransactionId id, Resolution resolution);

    /**
     * Reports a branch that has met two outcomes, whatever the state of its transaction (rule L14). Responds with
     * {@link LeaderResponse.Barrier} once operators can see the report.
     */
    CompletableFuture<LeaderResponse> reportHeuristic(LogRecord.HeuristicReported record);

    /**
     * Reports a branch that has committed late, which is a heuristic outcome if an operator has resolved it (rule L18).
     * Responds with {@link LeaderResponse.Barrier} once the report needs no repetition.
     */
    CompletableFuture<LeaderResponse> reportLateCommit(TransactionId id, String participant);

    /**
     * Starts recovering the outcome of a Paxos Commit transaction that is unknown to this node (Q4). Returns
     * immediately; the outcome becomes readable later. Does nothing if there is nothing to recover or this node is not
     * the leader.
     */
    void settle(TransactionId id);

    /**
     * Requests a read barrier. If this node is the leader, responds with {@link LeaderResponse.Barrier} once everything
     * acknowledged before this call has been applied locally.
     */
    CompletableFuture<LeaderResponse> barrier();

    /**
     * Begins a commit pause. The response is {@link LeaderResponse.Paused} once the earlier commits have finished,
     * {@link LeaderResponse.NotPaused} or {@link LeaderResponse.Plain}.
     */
    CompletableFuture<LeaderResponse> pause(Pause pause);

    /**
     * Ends a commit pause. The response is {@link LeaderResponse.Paused} only if the pause has lasted until now, and it
     * then also serves as a read barrier. Otherwise it is a {@link LeaderResponse.BrokenPause}.
     */
    CompletableFuture<LeaderResponse> endPause(long key);

    /**
     * Appends a change of rows if this node leads the group in the given term. Responds with
     * {@link LeaderResponse.Barrier} once the record has been applied, whether or not its guard held.
     *
     * @param newWork whether the change is rejected, like a begin request, while the group is overloaded
     */
    CompletableFuture<LeaderResponse> write(LogRecord.RowsChanged record, long term, boolean newWork);

    /**
     * Starts transferring leadership to another replica. The leader first holds new transactions, and finishes its open
     * ones or passes them on. Does nothing if this node is not the leader or no eligible replica is responding.
     *
     * @param eligible selects the eligible replicas by id
     */
    void handOver(Predicate<String> eligible);

    /** Starts a new term in the same way, under any leader, including this one. */
    void renewTerm();

    /** Returns this node's current view of a transaction, or null if it has none. */
    @Nullable
    Transaction show(TransactionId id);

    /**
     * Returns a view of a transaction whose outcome this node has proved. Falls back to that outcome alone if no
     * details are available.
     */
    default Transaction show(TransactionId id, OutcomeReader.Result knownOutcome) {
        Transaction shown = show(id);
        return shown == null || shown.outcome() == null ? Transaction.finished(id, knownOutcome) : shown;
    }

    /** Returns the replicated resolution of a branch, if an operator has made one. */
    default Optional<Transaction.Resolution> resolutionOf(TransactionId id, String participant) {
        return Optional.ofNullable(new NoteRows(state().rows()).find(id))
                .flatMap(stored ->
                        Transaction.resolutionOf(participant, stored.note().resolutions()));
    }

    /** Returns the events that the current leader on this node has recorded and still holds for a transaction. */
    Timeline timeline(TransactionId id);

    /**
     * Streams the unfinished transactions: all of them on the leader, and those recorded in the log on a follower. Runs
     * on the caller's thread without blocking the event loop, so a transaction that progresses concurrently may appear
     * twice.
     */
    Stream<ListedTransaction> open();

    /**
     * Streams the finished transactions that the leader still holds in memory, and those with a heuristic outcome or an
     * operator's intervention. Empty on a follower.
     */
    Stream<ListedTransaction> ended();

    /** Returns what this node can prove about a transaction's outcome (rules U1 to U5). */
    OutcomeReader.Result outcome(TransactionId id);

    /** Returns the replicated state as applied on this node. */
    GroupState state();

    /** Returns the index of the last entry applied on this node. */
    long appliedIndex();

    /** Returns the group's leadership as known to this node. */
    Log.Leadership leadership();

    /** Returns whether this node leads the group and is ready to serve requests. */
    default boolean isLedHere() {
        return leadership().ready();
    }

    /** Returns the milliseconds since this node received the last entry that it has applied from the current leader. */
    long staleMillis();

    /** Returns the number of transactions in the leader's table, or 0 if this node is not the leader. */
    int openTransactions();
}
