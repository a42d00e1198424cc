package io.assent.protocol.participant;

import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.BiFunction;

/**
 * Remembers the last {@value #MAX_ENTRIES} READ_ONLY votes of one participant instance, so that it can repeat them
 * (section 1.5). Such a vote ends the branch and leaves no trace in the resource, so a later PREPARE would get NO.
 *
 * <p>A vote is repeated only for exactly the work that has voted (rule L8), and only while the instance holds no other
 * work of the transaction. The leader therefore receives nothing that a delayed first reply could not have told it. A
 * forgotten vote only aborts the transaction. This class is thread-safe.
 */
public final class ReadOnlyVotes {

    static final int MAX_ENTRIES = 10_000;

    private final SequencedMap<TransactionId, Work> voted = new LinkedHashMap<>();

    /**
     * Repeats the vote if the event requests it, and otherwise passes the event to the role.
     *
     * @param role the state machine, which is {@link ParticipantBranch#on} outside tests
     */
    public BranchStep on(
            ParticipantBranch branch, BranchEvent event, BiFunction<ParticipantBranch, BranchEvent, BranchStep> role) {
        if (event instanceof BranchEvent.MessageReceived received
                && received.message() instanceof Message.Prepare prepare
                && branch.mayBeDropped()
                && prepare.term() >= branch.seenTerm()
                && hasVoted(prepare)) {
            return branch.vote(Vote.READ_ONLY, null);
        }
        BranchStep step = role.apply(branch, event);
        Work work = branch.work();
        if (work != null && step.actions().stream().anyMatch(ReadOnlyVotes::isReadOnlyVote)) {
            remember(branch.transaction(), work);
        }
        return step;
    }

    private static boolean isReadOnlyVote(BranchAction action) {
        return switch (action) {
            case BranchAction.ReportVote early -> early.vote() == Vote.READ_ONLY;
            case BranchAction.Reply(Reply.Voted reply) -> reply.vote() == Vote.READ_ONLY;
            default -> false;
        };
    }

    private synchronized boolean hasVoted(Message.Prepare prepare) {
        Work work = voted.get(prepare.transaction());
        return work != null && work.matches(prepare.token(), prepare.calls());
    }

    private synchronized void remember(TransactionId transaction, Work work) {
        voted.putLast(transaction, work);
        if (voted.size() > MAX_ENTRIES) {
            voted.pollFirstEntry();
        }
    }
}
