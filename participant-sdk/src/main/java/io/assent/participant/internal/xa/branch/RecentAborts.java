package io.assent.participant.internal.xa.branch;

import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchAction;
import io.assent.protocol.participant.BranchCondition;
import io.assent.protocol.participant.ParticipantBranch;
import io.assent.transport.RemoteText;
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

    private static final int MAX_LOGGED_LENGTH = 2_000;

    private final Map<TransactionId, Entry> entries = new LinkedHashMap<>();

    private static final class Entry {
        private final Set<String> loggedReasons = new HashSet<>();
        private @Nullable String reason;
        private boolean hasTombstone;
    }

    /** Returns why the transaction's branch was rolled back, if the reason is still known. */
    synchronized Optional<String> of(TransactionId transaction) {
        return Optional.ofNullable(entries.get(transaction)).map(entry -> entry.reason);
    }

    /** Returns whether this instance has rolled back the transaction's branch and seen its tombstone. */
    synchronized boolean hasTombstone(TransactionId transaction) {
        Entry entry = entries.get(transaction);
        return entry != null && entry.hasTombstone;
    }

    /**
     * Records why a branch must roll back, if it must. The branch calls this method after every event. If the branch's
     * response rejects a vote request or a one-phase commit, each distinct reason is also logged once, so that an
     * operator can always find it.
     *
     * @param response the branch's response to the event, or null if it has none
     */
    void record(ParticipantBranch branch, @Nullable BranchAction response) {
        String reason = branch.explanation();
        String replyReason = reasonInReply(response, reason == null ? "the state of the branch is uncertain" : reason);
        if (reason == null && replyReason == null) {
            return;
        }
        boolean shouldLog;
        synchronized (this) {
            Entry entry = entryOf(branch.transaction());
            if (reason != null) {
                entry.reason = reason;
            }
            entry.hasTombstone |= branch.condition() instanceof BranchCondition.Aborted;
            shouldLog = replyReason != null && entry.loggedReasons.add(replyReason);
        }
        if (shouldLog) {
            LOG.info(
                    "A branch will not commit: transaction={} participant={} reason={}",
                    branch.transaction(),
                    branch.participant(),
                    RemoteText.singleLine(String.valueOf(replyReason), MAX_LOGGED_LENGTH));
        }
    }

    /** Returns the transaction's entry, and creates it if necessary. Beyond the limit, the oldest entry is dropped. */
    private Entry entryOf(TransactionId transaction) {
        Entry entry = entries.computeIfAbsent(transaction, t -> new Entry());
        if (entries.size() > MAX_ENTRIES) {
            entries.remove(entries.keySet().iterator().next());
        }
        return entry;
    }

    /**
     * Returns the reason for a NO or ABORTED reply, or null for any other reply.
     *
     * @param fallback the reason to return if the reply states none
     */
    private static @Nullable String reasonInReply(@Nullable BranchAction response, String fallback) {
        return switch (response) {
            case BranchAction.ReportVote early when early.vote() == Vote.NO -> fallback;
            case BranchAction.Reply(Reply.Voted voted)
            when voted.vote() == Vote.NO -> Objects.requireNonNullElse(voted.reason(), fallback);
            case BranchAction.Reply(Reply.OutcomeReported reported)
            when reported.outcome() == Outcome.ABORTED -> Objects.requireNonNullElse(reported.reason(), fallback);
            case null, default -> null;
        };
    }
}
