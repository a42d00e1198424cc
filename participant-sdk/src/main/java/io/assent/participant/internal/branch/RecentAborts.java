package io.assent.participant.internal.branch;

import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchAction;
import io.assent.protocol.participant.ParticipantBranch;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers why the last {@value #KEPT} failed branches could not commit, for diagnostics. A branch cannot hold the
 * reason itself, because it is dropped as soon as it has rolled back. This class is thread-safe.
 */
final class RecentAborts {

    private static final int KEPT = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(RecentAborts.class);
    private final Map<TransactionId, Remembered> remembered = new LinkedHashMap<>();

    private static final class Remembered {
        private final Set<String> logged = new HashSet<>();
        private @Nullable String why;
    }

    /** Returns why the transaction's branch was rolled back, if the reason is still known. */
    synchronized Optional<String> of(TransactionId transaction) {
        return Optional.ofNullable(remembered.get(transaction)).map(known -> known.why);
    }

    /**
     * Records why a branch must roll back. If the reply rejects a vote request or a one-phase commit, each distinct
     * reason is also logged once, so that an operator can always find it.
     *
     * @param answer the reply to the requester, or null
     */
    void explain(ParticipantBranch branch, @Nullable BranchAction answer) {
        String why = branch.why();
        String refusal = refusal(answer, why == null ? "the state of the branch is uncertain" : why);
        if (why == null && refusal == null) {
            return;
        }
        boolean first;
        synchronized (this) {
            Remembered known = remembered.computeIfAbsent(branch.transaction(), t -> new Remembered());
            if (remembered.size() > KEPT) {
                remembered.remove(remembered.keySet().iterator().next());
            }
            if (why != null) {
                known.why = why;
            }
            first = refusal != null && known.logged.add(refusal);
        }
        if (first) {
            LOG.info(
                    "A branch will not commit: transaction={} participant={} reason={}",
                    branch.transaction(),
                    branch.participant(),
                    refusal);
        }
    }

    /** Returns the reason for a NO or ABORTED reply, or null for any other reply. */
    private static @Nullable String refusal(@Nullable BranchAction answer, String why) {
        if (answer instanceof BranchAction.ReportVote own && own.vote() == Vote.NO) {
            return why;
        }
        Reply reply = answer instanceof BranchAction.Reply given ? given.reply() : null;
        if (reply instanceof Reply.Voted voted && voted.vote() == Vote.NO) {
            return Objects.requireNonNullElse(voted.reason(), why);
        }
        return reply instanceof Reply.OutcomeReported told && told.outcome() == Outcome.ABORTED
                ? Objects.requireNonNullElse(told.reason(), why)
                : null;
    }
}
