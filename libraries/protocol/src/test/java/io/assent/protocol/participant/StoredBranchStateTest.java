package io.assent.protocol.participant;

import static io.assent.protocol.participant.BranchScript.BANK;
import static io.assent.protocol.participant.BranchScript.TERM;
import static io.assent.protocol.participant.BranchScript.TOKEN;
import static io.assent.protocol.participant.BranchScript.members;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchAction.CommitPrepared;
import io.assent.protocol.participant.BranchEvent.CommitEnded;
import io.assent.protocol.participant.BranchEvent.FactsRead;
import io.assent.protocol.participant.BranchEvent.HorizonPassed;
import io.assent.protocol.participant.BranchEvent.KnownWritten;
import io.assent.protocol.participant.BranchEvent.LookupOutcome;
import io.assent.protocol.participant.BranchEvent.OutcomeLearned;
import io.assent.protocol.participant.BranchEvent.PreCommitTimedOut;
import io.assent.protocol.participant.BranchEvent.PrepareEnded;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a branch whose stored state may differ from its state in memory, because another instance finished it, the
 * transaction expired, or an operation had an unknown result.
 */
@Tag("P4")
@Tag("P7")
class StoredBranchStateTest {

    private static final TransactionId T = BranchScript.id(Protocol.THREE_PHASE);
    private static final List<Member> MEMBERS = members(BANK, "bank-b");
    private static final Message PREPARE = new Message.Prepare(T, BANK, TERM, MEMBERS, 10_000, TOKEN, 1);
    private static final Message PRE_COMMIT = new Message.PreCommit(T, BANK, TERM, MEMBERS);
    private static final Message COMMIT = new Message.Commit(T, BANK, TERM, MEMBERS);
    private static final BranchAction ACK = new BranchAction.Reply(new Reply.Acknowledged(T, BANK));

    private static BranchScript preparing() {
        return BranchScript.unknown(T)
                .on(new BranchEvent.WorkRequested(null, true, true))
                .on(new BranchEvent.WorkBegan(TOKEN, 0))
                .on(new BranchEvent.UnitEnded(true))
                .receive(PREPARE)
                .expectActions(new BranchAction.EndAndPrepare());
    }

    /** Returns a pre-committed branch whose commit had an unknown result. */
    private static BranchScript committing() {
        return preparing()
                .on(new PrepareEnded(PrepareResult.PREPARED))
                .receive(PRE_COMMIT)
                .on(new KnownWritten(true))
                .expectActions(ACK)
                .receive(COMMIT)
                .expectActions(new CommitPrepared())
                .on(new CommitEnded(false));
    }

    @Test
    void expiredBranchBecomesAbortedWhenAnotherInstanceRolledItBack() {
        BranchScript script = BranchScript.prepared()
                .on(new HorizonPassed())
                .completeRead(Facts.ABORTED)
                .expectNoActions();
        assertThat(script.branch().condition()).isInstanceOf(BranchCondition.Aborted.class);
        assertThat(script.branch().mayBeDropped()).isTrue();
    }

    @Test
    void expiredBranchWithoutStoredStateCanBeDropped() {
        BranchScript script = BranchScript.prepared()
                .on(new HorizonPassed())
                .completeEmptyRead()
                .expectNoActions();
        assertThat(script.branch().mayBeDropped()).isTrue();
    }

    @Test
    void retriesAnUncertainCommitWhenALookupReturnsCommittedAfterThePreCommitTimeout() {
        committing()
                .completeRead(Facts.UNREADABLE)
                .expectNotice(Notice.UNANSWERED)
                .on(new PreCommitTimedOut())
                .expectNoActions()
                .on(new OutcomeLearned(LookupOutcome.COMMITTED))
                .expectActions(new CommitPrepared())
                .on(new CommitEnded(true))
                .expectNoActions();
    }

    @Test
    void repliesExpiredAfterAnUncertainCommitWhenStoredStateIsNoLongerRetained_P7() {
        BranchScript script = committing()
                .completeRead(Facts.FORGOTTEN)
                .expectActions(new BranchAction.Reply(new Reply.Expired(T, BANK)));
        assertThat(script.branch().mayBeDropped()).isTrue();
    }

    @Test
    void acknowledgesPreCommitAfterAnUncertainPrepareWhenStoredStateIsPreCommitted() {
        preparing()
                .on(new PrepareEnded(PrepareResult.UNKNOWN))
                .completeRead(Facts.UNREADABLE)
                .expectNotice(Notice.UNANSWERED)
                .receive(PRE_COMMIT)
                .expectActions(new BranchAction.ReadFacts(false))
                .on(new FactsRead(Facts.PRE_COMMITTED, TOKEN, 1, MEMBERS))
                .expectActions(ACK);
    }
}
