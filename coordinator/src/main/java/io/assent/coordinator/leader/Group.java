package io.assent.coordinator.leader;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.OutcomeReader;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One group on this node, as the REST layer sees it. Requests change transactions and are answered by the loop of the
 * group's leader; reads are answered on the caller's thread from what is applied here. Futures never fail and are
 * completed by the loop; a caller that stops waiting cancels its future.
 */
public interface Group {

    /** Until when a commit request waits. */
    enum Await {
        /** Until the outcome is known. */
        DECISION,
        /** Until every branch has acknowledged a commit; an abort is answered at once. */
        COMPLETION
    }

    /**
     * What an operator tells of a branch.
     *
     * @param outcome what its data are now
     * @param operator who he is
     * @param reason why, in his words
     * @param caller who asked for it, as far as the node can tell
     */
    record Resolution(String participant, Outcome outcome, String operator, String reason, String caller) {}

    /**
     * What a begin asks for.
     *
     * @param protocol which commit protocol it runs
     * @param timeoutMillis 1 or more
     * @param key idempotency key, or null
     * @param digest digest of the request's body; with a key only, else null
     */
    record Begin(
            Protocol protocol,
            long timeoutMillis,
            Transaction.Description description,
            @Nullable String key,
            @Nullable String digest) {}

    /** The group's number. */
    int number();

    /** Begins a transaction: {@link LeaderAnswer.Shown}, {@link LeaderAnswer.KeyTaken} or {@link LeaderAnswer.Plain}. */
    CompletableFuture<LeaderAnswer> begin(Begin begin);

    /**
     * Enlists a branch; {@code created} tells whether it is new.
     *
     * @param most how many branches the transaction may have
     */
    CompletableFuture<LeaderAnswer> enlist(TransactionId id, Member member, int most);

    /**
     * Asks for commit; answered when {@code await} is over, or at once when the request is refused.
     *
     * @param branches the whole set that the initiator saw, or null
     */
    CompletableFuture<LeaderAnswer> commit(TransactionId id, @Nullable List<CommitMember> branches, Await await);

    /**
     * Asks for abort; answered when the outcome is known.
     *
     * @param branches those that the initiator saw; who is not enlisted is told as well
     */
    CompletableFuture<LeaderAnswer> abort(TransactionId id, AbortReason reason, List<CommitMember> branches);

    /**
     * Ends what is stuck because of a branch, as an operator tells; answered when the log has it.
     */
    CompletableFuture<LeaderAnswer> resolve(TransactionId id, Resolution resolution);

    /**
     * Lets the leader find out the outcome of a transaction of acceptors that is not known here (Q4); does nothing where
     * nothing is to be found out, or this node does not lead. Returns at once; the outcome is there later.
     */
    void settle(TransactionId id);

    /** {@link LeaderAnswer.Barrier} when this node leads and everything acknowledged before this call is applied here. */
    CompletableFuture<LeaderAnswer> barrier();

    /** The transaction as this node knows it now, or null where it can show none. */
    @Nullable
    Transaction show(TransactionId id);

    /** The same for one whose outcome this node has proved, of which it may know nothing else. */
    default Transaction show(TransactionId id, OutcomeReader.Answer proved) {
        Transaction shown = show(id);
        return shown == null || shown.outcome() == null ? Transaction.finished(id, proved) : shown;
    }

    /** What has happened to a transaction, as far as this node has led it and remembers it. */
    Timeline timeline(TransactionId id);

    /**
     * The transactions that are not finished: at the leader all of them, elsewhere those that the log tells of. On the
     * caller's thread, without disturbing the loop; one that goes on meanwhile may come twice.
     */
    Stream<Listed> open();

    /** The transactions that have ended lately, as far as this leader remembers them; nothing elsewhere. */
    Stream<Listed> ended();

    /** What this node can prove of the outcome (rules U1 to U5). */
    OutcomeReader.Answer outcome(TransactionId id);

    /** The state that is applied here. */
    GroupState state();

    /** The index of the last entry applied here. */
    long appliedIndex();

    /** Who leads. */
    Log.Leadership leadership();

    /** Whether this node leads it, and is ready to answer. */
    default boolean isLedHere() {
        return leadership().ready();
    }

    /** How long ago this node received the last entry of the present leader that is applied here; ms. */
    long staleMillis();

    /** How many transactions are open at this leader; 0 elsewhere. */
    int openTransactions();
}
