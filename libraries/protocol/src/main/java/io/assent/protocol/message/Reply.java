package io.assent.protocol.message;

import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A participant's reply to a {@link Message}. Replies are matched to messages by transaction and branch. */
public sealed interface Reply {

    TransactionId transaction();

    /** Returns the id of the replying branch, which is the participant id. */
    String branch();

    /**
     * Reports the branch's vote.
     *
     * @param reason the participant's explanation of a NO vote, or null
     * @param direct whether the participant also sent the vote directly to acceptors, which will report it to the
     *     leader (PAXOS_COMMIT)
     */
    record Voted(
            TransactionId transaction,
            String branch,
            Vote vote,
            @Nullable String reason,
            boolean direct) implements Reply {

        /** Creates a vote that was not sent directly to acceptors. */
        public Voted(TransactionId transaction, String branch, Vote vote, @Nullable String reason) {
            this(transaction, branch, vote, reason, false);
        }
    }

    /** Confirms that the participant has executed the message and that the effect is durable. */
    record Acknowledged(TransactionId transaction, String branch) implements Reply {}

    /**
     * Reports the outcome of a one-phase commit.
     *
     * @param reason the participant's explanation of an ABORTED outcome, or null
     */
    record OutcomeReported(
            TransactionId transaction,
            String branch,
            Outcome outcome,
            @Nullable String reason) implements Reply {

        /** Creates a report without an explanation. */
        public OutcomeReported(TransactionId transaction, String branch, Outcome outcome) {
            this(transaction, branch, outcome, null);
        }
    }

    /**
     * Reports the state of the branch.
     *
     * @param participants the ids of the transaction's members, or an empty list if the branch does not know them
     */
    record StateReported(TransactionId transaction, String branch, BranchState state, List<String> participants)
            implements Reply {}

    /** Reports that the branch completed without, or contrary to, the coordinator's decision. */
    record Heuristic(TransactionId transaction, String branch, HeuristicKind kind) implements Reply {}

    /** Reports that the transaction is at or below a horizon and that the participant has forgotten it. */
    record Expired(TransactionId transaction, String branch) implements Reply {}
}
