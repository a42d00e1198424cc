package io.assent.protocol.participant;

import static io.assent.protocol.participant.BranchScript.BANK;
import static io.assent.protocol.participant.BranchScript.TERM;
import static io.assent.protocol.participant.BranchScript.TOKEN;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.TestIds;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests when a READ_ONLY vote is repeated. Each PREPARE meets a new branch object, as it does after a branch has ended. */
@Tag("1.5")
@Tag("L8")
class ReadOnlyVotesTest {

    private static final TransactionId FIRST = TestIds.born(TERM, 1);
    private static final BranchAction READ_FACTS = new BranchAction.ReadFacts(false);

    private final ReadOnlyVotes votes = new ReadOnlyVotes();

    @Test
    void repeatsTheVoteForTheSameWorkAlsoToALaterLeader() {
        vote(FIRST, prepare(FIRST, TERM, TOKEN, 1));

        assertThat(actions(unknown(FIRST), prepare(FIRST, TERM, TOKEN, 1))).containsExactly(readOnly(FIRST));
        assertThat(actions(unknown(FIRST), prepare(FIRST, TERM + 1, TOKEN, 1))).containsExactly(readOnly(FIRST));
    }

    @Test
    void repeatsAnEarlyVote() {
        vote(FIRST, new BranchEvent.VoteRequested());

        assertThat(actions(unknown(FIRST), prepare(FIRST, TERM, TOKEN, 1))).containsExactly(readOnly(FIRST));
    }

    @Test
    void doesNotRepeatTheVoteForAnotherTokenOrCallCount() {
        vote(FIRST, new BranchEvent.VoteRequested());

        assertThat(actions(unknown(FIRST), prepare(FIRST, TERM, "other", 1))).containsExactly(READ_FACTS);
        assertThat(actions(unknown(FIRST), prepare(FIRST, TERM, TOKEN, 2))).containsExactly(READ_FACTS);
    }

    @Test
    void rollsBackWorkThatHasBegunAfterTheVote() {
        vote(FIRST, new BranchEvent.VoteRequested());

        assertThat(actions(working(FIRST, "later", true), prepare(FIRST, TERM, TOKEN, 1)))
                .containsExactly(new BranchAction.RollBackLive());
    }

    @Test
    void forgetsTheOldestVoteAtItsLimit() {
        for (int sequence = 1; sequence <= ReadOnlyVotes.MAX_ENTRIES + 1; sequence++) {
            vote(TestIds.born(TERM, sequence), new BranchEvent.VoteRequested());
        }

        TransactionId second = TestIds.born(TERM, 2);
        assertThat(actions(unknown(FIRST), prepare(FIRST, TERM, TOKEN, 1))).containsExactly(READ_FACTS);
        assertThat(actions(unknown(second), prepare(second, TERM, TOKEN, 1))).containsExactly(readOnly(second));
    }

    private void vote(TransactionId transaction, BranchEvent request) {
        ParticipantBranch preparing = votes.on(working(transaction, TOKEN, false), request, ParticipantBranch::on)
                .next();
        votes.on(preparing, new BranchEvent.PrepareEnded(BranchEvent.PrepareResult.READ_ONLY), ParticipantBranch::on);
    }

    private List<BranchAction> actions(ParticipantBranch branch, BranchEvent event) {
        return votes.on(branch, event, ParticipantBranch::on).actions();
    }

    private static ParticipantBranch unknown(TransactionId transaction) {
        return ParticipantBranch.unknown(transaction, BANK, false);
    }

    private static ParticipantBranch working(TransactionId transaction, String token, boolean writing) {
        return unknown(transaction).with(new BranchCondition.Working(new Work(token, 1, writing, false)), null);
    }

    private static BranchEvent prepare(TransactionId transaction, long term, String token, int calls) {
        return new BranchEvent.MessageReceived(
                new Message.Prepare(transaction, BANK, term, List.of(), 0, token, calls));
    }

    private static BranchAction readOnly(TransactionId transaction) {
        return new BranchAction.Reply(new Reply.Voted(transaction, BANK, Vote.READ_ONLY, null));
    }
}
