package io.assent.protocol.participant;

import static io.assent.protocol.participant.BranchScript.BANK;
import static io.assent.protocol.participant.BranchScript.TERM;
import static io.assent.protocol.participant.BranchScript.members;

import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchEvent.LookupOutcome;
import io.assent.protocol.participant.BranchEvent.OutcomeLearned;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a branch with an outcome raises a notice when it meets the other one, and only then. */
@Tag("P16")
class ContradictedBranchTest {

    private static final TransactionId THREE_PHASE = BranchScript.id(Protocol.THREE_PHASE);
    private static final Message ABORT = new Message.Abort(THREE_PHASE, BANK, TERM);

    /** Returns a three-phase branch that has read these facts, with bank-b as the other member of any decision. */
    private static BranchScript having(Facts facts) {
        return BranchScript.unknown(THREE_PHASE)
                .receive(new Message.Inquire(THREE_PHASE, BANK, TERM, false, null))
                .on(new BranchEvent.FactsRead(facts, null, null, members(BANK, "bank-b")));
    }

    private static BranchEvent peerReply(String peer, BranchState state, String... members) {
        return new BranchEvent.PeerReplied(TERM, new Reply.StateReported(THREE_PHASE, peer, state, List.of(members)));
    }

    @Test
    void lookupThatArrivesAfterTheBranchHasEndedIsComparedWithItsOutcome() {
        BranchScript.committed().on(new OutcomeLearned(LookupOutcome.ABORTED)).expectNotice(Notice.ABORT_AFTER_COMMIT);
        BranchScript.aborted().on(new OutcomeLearned(LookupOutcome.COMMITTED)).expectNotice(Notice.COMMIT_AFTER_ABORT);
    }

    @Test
    void lateLookupWithTheSameOrNoOutcomeIsIgnored() {
        BranchScript.committed().on(new OutcomeLearned(LookupOutcome.COMMITTED)).expectNoActions();
        BranchScript.aborted().on(new OutcomeLearned(LookupOutcome.ABORTED)).expectNoActions();
        for (LookupOutcome none : List.of(LookupOutcome.PENDING, LookupOutcome.EXPIRED)) {
            BranchScript.committed().on(new OutcomeLearned(none)).expectNoActions();
            BranchScript.aborted().on(new OutcomeLearned(none)).expectNoActions();
        }
    }

    @Test
    void recoveredBranchFindsItsPersistedDecisionInsteadOfRollingBack() {
        BranchScript.unknown(THREE_PHASE)
                .on(new BranchEvent.FoundPrepared(null, null))
                .on(new OutcomeLearned(LookupOutcome.ABORTED))
                .completeRead(Facts.PRE_COMMITTED)
                .expectNotice(Notice.ABORT_AFTER_PRE_COMMIT);
    }

    @Test
    void preparedBranchFindsTheDecisionThatAnotherInstanceHasPersisted() {
        having(Facts.PREPARED)
                .receive(ABORT)
                .completeRead(Facts.PRE_COMMITTED)
                .expectNotice(Notice.ABORT_AFTER_PRE_COMMIT);
    }

    @Test
    void preparedBranchWithoutADecisionRollsBackAfterOneRead() {
        having(Facts.PREPARED)
                .receive(ABORT)
                .completeRead(Facts.PREPARED)
                .completeRollbackAndTombstone()
                .expectActions(new BranchAction.Reply(new Reply.Acknowledged(THREE_PHASE, BANK)));
    }

    @Test
    void preCommitContradictsATombstone() {
        having(Facts.ABORTED)
                .receive(new Message.PreCommit(THREE_PHASE, BANK, TERM, members(BANK)))
                .expectNotice(Notice.COMMIT_AFTER_ABORT);
    }

    @Test
    void lateReplyOfAPeerContradictsTheBranchIfTheAbortedOneIsAMemberOfTheDecision() {
        BranchEvent aborted = peerReply("bank-b", BranchState.ABORTED);
        having(Facts.COMMITTED).on(aborted).expectNotice(Notice.ABORT_AFTER_COMMIT);
        having(Facts.PRE_COMMITTED).on(aborted).expectNotice(Notice.ABORT_AFTER_PRE_COMMIT);
        having(Facts.ABORTED)
                .on(peerReply("bank-b", BranchState.COMMITTED, BANK, "bank-b"))
                .expectNotice(Notice.COMMIT_AFTER_ABORT);
    }

    @Test
    void abortOfABranchOutsideTheDecisionContradictsNoPeer() {
        having(Facts.COMMITTED).on(peerReply("bank-c", BranchState.ABORTED)).expectNoActions();
        having(Facts.ABORTED)
                .on(peerReply("bank-b", BranchState.COMMITTED, "bank-b"))
                .expectNoActions();
    }
}
