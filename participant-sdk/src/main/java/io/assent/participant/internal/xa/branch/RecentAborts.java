package io.assent.participant.internal.xa.branch;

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
 * Remembers why the last {@value #MAX_ENTRIES} failed branches could not commit, for diagnostics. A branch cannot hold
 * the reason itself, because it is dropped as soon as it has rolled back. This class is thread-safe.
 */
final class RecentAborts {

    private static final int MAX_ENTRIES = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(RecentAborts.class);
    private final Map<TransactionId, Entry> entries = new LinkedHashMap<>();

    private static final class Entry {
        private final Set<String> logged = new HashSet<>();
        private @Nullable String reason;
    }

    /** Returns why the transaction's branch was rolled back, if the reason is still known. */
    synchronized Optional<String> of(TransactionId transaction) {
        return Optional.ofNullable(entries.get(transaction)).map(entry -> entry.reason);
    }

    /**
     * Records why a branch must roll back. If the reply rejects a vote request or a one-phase commit, each distinct
     * reason is also logged once, so that an operator can always find it.
     *
     * @param response the reply to the requester, or null
     */
    void record(ParticipantBranch branch, @Nullable BranchAction response) {
        String reason = branch.explanation();
        String replyReason = reasonInReply(response, reason == null ? "the state of the branch is uncertain" : reason);
        if (reason == null && replyReason == null) {
            return;
        }
        boolean first;
        synchronized (this) {
            Entry entry = entries.computeIfAbsent(branch.transaction(), t -> new Entry());
            if (entries.size() > MAX_ENTRIES) {
                entries.remove(entries.keySet().iterator().next());
            }
            if (reason != null) {
                entry.reason = reason;
            }
            first = replyReason != null && entry.logged.add(replyReason);
        }
        if (first) {
            LOG.info(
                    "A branch will not commit: transaction={} participant={} reason={}",
                    branch.transaction(),
                    branch.participant(),
                    replyReason);
        }
    }

    /** Returns the reason for a NO or ABORTED reply, or null for any other reply. */
    private static @Nullable String reasonInReply(@Nullable BranchAction response, String reason) {
        if (response instanceof BranchAction.ReportVote own && own.vote() == Vote.NO) {
            return reason;
        }
        Reply reply = response instanceof BranchAction.Reply action ? action.reply() : null;
        if (reply instanceof Reply.Voted voted && voted.vote() == Vote.NO) {
            return Objects.requireNonNullElse(voted.reason(), reason);
        }
        return reply instanceof Reply.OutcomeReported reported && reported.outcome() == Outcome.ABORTED
                ? Objects.requireNonNullElse(reported.reason(), reason)
                : null;
    }
}
