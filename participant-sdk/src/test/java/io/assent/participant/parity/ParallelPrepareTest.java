package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.Deadline;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.state.BranchMember;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.xa.branch.ParticipantMessages;
import io.assent.participant.internal.xa.engine.ParticipantEngine;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.TransactionView;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;

/** Tests when the initiator's own branch votes. The called service exists only as a member in a recorded response. */
@SystemTest
class ParallelPrepareTest {

    private static final String CALLED = "stock";

    static class RecordingCoordinator extends InProcessCoordinator {
        @Nullable
        Vote ownVote;

        boolean calledServiceVotesNo;

        RecordingCoordinator(ObjectProvider<ParticipantMessages> participant) {
            super(participant);
        }

        @Override
        public TransactionView commit(TransactionId transaction, List<Member> branches, Deadline until) {
            if (calledServiceVotesNo) {
                throw new TransactionAbortedException(transaction, AbortReason.of(AbortReason.Code.VOTE_NO));
            }
            Member own = branches.getFirst();
            ownVote = own.vote();
            Member readOnly = called(Vote.READ_ONLY);
            return super.commit(transaction, List.of(own, readOnly), until);
        }
    }

    private static Member called(@Nullable Vote vote) {
        return new Member(CALLED, "http://127.0.0.1:1/", null, List.of(Protocol.TWO_PHASE), false, "token", 1, vote);
    }

    private static WebApplicationContextRunner service(boolean parallel) {
        return JdbcService.withoutAssentProperties()
                .withBean(RecordingCoordinator.class)
                .withBean(JdbcService.class)
                .withPropertyValues(
                        "assent.coordinators=http://127.0.0.1:1",
                        "assent.participant.id=shop",
                        "assent.initiator.parallel-prepare=" + parallel);
    }

    /** Inserts two items in separate local transactions, around a call whose response has this vote. */
    private static void order(JdbcService service, @Nullable Vote earlyVote) throws Exception {
        service.distributed(() -> {
            service.local(() -> service.insert("first"));
            ContextState.of(TransactionContext.current())
                    .answered("http://127.0.0.1:1", List.of(new BranchMember(called(earlyVote), 1)));
            return service.local(() -> service.insert("second"));
        });
    }

    @ParameterizedTest
    @CsvSource({"false, , YES", "true, , ", "true, YES, YES"})
    void ownBranchIsLeftToTheLeaderOnlyIfThatMustRequestAnotherVote(boolean parallel, Vote earlyVote, Vote ownVote) {
        service(parallel).run(application -> {
            JdbcService service = JdbcService.of(application);

            order(service, earlyVote);

            assertThat(application.getBean(RecordingCoordinator.class).ownVote).isEqualTo(ownVote);
            assertThat(service.items()).containsExactly("first", "second");
        });
    }

    @Test
    void instanceThatShutsDownPreparesItsOwnBranch() {
        service(true).run(application -> {
            JdbcService service = JdbcService.of(application);
            application.getBean(ParticipantEngine.class).drain().stop();

            order(service, null);

            assertThat(application.getBean(RecordingCoordinator.class).ownVote).isEqualTo(Vote.YES);
            assertThat(service.items()).containsExactly("first", "second");
        });
    }

    @Test
    void unpreparedBranchRollsBackIfAnotherVotesNo() {
        service(true).run(application -> {
            JdbcService service = JdbcService.of(application);
            application.getBean(RecordingCoordinator.class).calledServiceVotesNo = true;

            assertThatThrownBy(() -> order(service, null)).isInstanceOf(TransactionAbortedException.class);

            assertThat(service.items()).isEmpty();
            assertThat(service.insert("first")).as("the lock is free").isOne();
        });
    }
}
