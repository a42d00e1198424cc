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
 * Why branches could not commit, for the people who want to know: kept in memory for the last {@value #KEPT} of them,
 * because the branch itself is let go of as soon as it is rolled back. Safe for use by several threads.
 */
final class RecentAborts {

    private static final int KEPT = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(RecentAborts.class);
    private final Map<TransactionId, Remembered> remembered = new LinkedHashMap<>();

    private static final class Remembered {
        private final Set<String> logged = new HashSet<>();
        private @Nullable String why;
    }

    /** Why the branch of this transaction was rolled back, if that is remembered. */
    synchronized Optional<String> of(TransactionId transaction) {
        return Optional.ofNullable(remembered.get(transaction)).map(known -> known.why);
    }

    /**
     * Remembers why a branch can only roll back. Who asks for a vote, or for a commit in one phase, is never told no
     * without a reason that an operator finds: it is logged, each once.
     *
     * @param answer what is said to who asked, or null
     */
    void explain(ParticipantBranch branch, @Nullable BranchAction answer) {
        String why = branch.why();
        String refusal = refusal(answer, why == null ? "it is not certain what became of it" : why);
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
                    "A branch does not commit: transaction={} participant={} reason={}",
                    branch.transaction(),
                    branch.participant(),
                    refusal);
        }
    }

    /** Why somebody is told NO or ABORTED; null when that is not what is said. */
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
