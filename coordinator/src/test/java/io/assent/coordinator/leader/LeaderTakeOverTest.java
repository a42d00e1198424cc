package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.LeaderFixture.assertLeaderChanged;
import static io.assent.coordinator.leader.LeaderFixture.member;
import static io.assent.coordinator.leader.LeaderFixture.prepared;
import static io.assent.coordinator.leader.LeaderFixture.transactionOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.BirthMark;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how a new leader continues or aborts the transactions of its predecessor (table 1.3 of the rules). */
@Tag("L7")
@Tag("L9")
@Tag("1.9")
class LeaderTakeOverTest {

    /** The time for which the leader delays a non-urgent log record in order to batch it. */
    private static final Duration BATCH_DELAY = Duration.ofMillis(20);

    private final LeaderFixture fixture = LeaderFixture.founded();

    private TransactionId enrolled() {
        TransactionId id = fixture.begin();
        var _ = fixture.commit(id, member("a"));
        fixture.advanceTime(BATCH_DELAY);
        fixture.applyAll();
        return id;
    }

    @Test
    void sendsPrepareImmediatelyAndLogsTheTransactionAfterTheBatchDelay() {
        TransactionId id = fixture.begin();
        var _ = fixture.commit(id, member("a"));
        assertThat(fixture.takeSentMessages())
                .as("PREPARE does not wait for the log")
                .hasSize(1);
        fixture.applyAll();
        assertThat(fixture.log.state.open(id)).isNull();

        fixture.advanceTime(BATCH_DELAY);
        fixture.applyAll();

        assertThat(fixture.log.state.open(id)).isNotNull();
    }

    @Test
    void aNewLeaderResendsAnUnacknowledgedCommitImmediately() {
        var _ = fixture.commit(fixture.begin(), prepared("a"));
        fixture.applyAll();

        fixture.electNewLeader(2);

        assertThat(fixture.takeSentMessages())
                .singleElement()
                .isInstanceOfSatisfying(
                        Message.Commit.class,
                        commit -> assertThat(commit.term()).isEqualTo(2));
    }

    /** Returns a COMMIT that the new leader resends, although the old leader's records have since expired it. */
    private Message expiredCommit() {
        TransactionId id = fixture.begin();
        var _ = fixture.commit(id, prepared("a"));
        fixture.applyAll();
        fixture.electNewLeader(2);
        Message commit = fixture.takeSentMessages().getFirst();
        fixture.applyFromOtherLeader(new LogRecord.Acknowledged(id, List.of("a")));
        fixture.applyFromOtherLeader(new LogRecord.Forgotten(Horizon.of(id), new BirthMark(1, Horizon.of(id))));
        return commit;
    }

    @Test
    void theFirstTransactionOfANewLeaderIsNotTreatedAsExpired() {
        var _ = fixture.abort(fixture.begin());
        fixture.advanceTime(Duration.ofHours(1));
        fixture.applyAll();
        fixture.electNewLeader(2);
        for (int i = 0; i < 4; i++) {
            fixture.advanceTime(Duration.ofHours(1));
            fixture.applyAll();
        }
        assertThat(fixture.log.state.horizon().term())
                .as("the transaction of term 1 has expired")
                .isEqualTo(1);

        TransactionId first = fixture.begin();

        assertThat(fixture.log.state.horizon().covers(first)).isFalse();
    }

    @Test
    void stopsResendingAnExpiredCommitWhenTheParticipantRepliesExpired_L7() {
        Message commit = expiredCommit();
        assertThat(fixture.leader.table().size()).isEqualTo(1);

        fixture.reply(commit, new Reply.Expired(commit.transaction(), commit.branch()));

        assertThat(fixture.leader.table().size()).isZero();
        assertThat(fixture.delivery.withdrawnMessages).containsExactly(commit);
        assertThat(fixture.ended).last().extracting(Transaction::outcome).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void stopsResendingAnExpiredCommitEvenIfTheParticipantNeverReplies_L7() {
        Message commit = expiredCommit();

        fixture.advanceTime(Duration.ofMinutes(1));

        assertThat(fixture.leader.table().size()).isZero();
        assertThat(fixture.delivery.withdrawnMessages).containsExactly(commit);
    }

    @Test
    void keepsResendingAnUnfinishedCommitWhenTheParticipantRepliesExpired_L7() {
        TransactionId id = fixture.begin();
        var _ = fixture.commit(id, prepared("a"));
        fixture.applyAll();
        Message commit = fixture.takeSentMessages().getFirst();

        fixture.reply(commit, new Reply.Expired(id, "a"));
        fixture.advanceTime(Duration.ofMinutes(1));

        assertThat(fixture.leader.table().get(id)).isNotNull();
        assertThat(fixture.delivery.withdrawnMessages).isEmpty();
        assertThat(fixture.leader.table().entries())
                .singleElement()
                .extracting(entry -> entry.toView().branches().getFirst().lastError())
                .asString()
                .contains("EXPIRED");
    }

    @Test
    void aNewLeaderResendsPrepareOnlyAfterItsAdoptionRecordIsApplied() {
        TransactionId id = enrolled();

        fixture.electNewLeader(2);
        assertThat(fixture.log.submitted).last().isEqualTo(new LogRecord.Adopted(id));
        assertThat(fixture.takeSentMessages()).isEmpty();
        fixture.applyAll();

        Message prepare = fixture.takeSentMessages().getFirst();
        assertThat(prepare).isInstanceOf(Message.Prepare.class);
        fixture.vote(prepare, Vote.YES);
        fixture.applyAll();
        assertThat(fixture.takeSentMessages())
                .hasOnlyElementsOfType(Message.Commit.class)
                .hasSize(1);
    }

    @Test
    void aNewLeaderAbortsAnUndecidedTransactionAtItsOriginalDeadline() {
        TransactionId id = enrolled();
        fixture.advanceTime(Duration.ofSeconds(29));
        fixture.electNewLeader(2);
        fixture.advanceTime(Duration.ofSeconds(1));

        fixture.applyAll();

        assertThat(fixture.log.submitted).contains(new LogRecord.Aborted(id));
        assertThat(transactionOf(fixture.abort(id)).outcome()).isEqualTo(Outcome.ABORTED);
    }

    @Test
    void aNewLeaderWhoseClockIsBehindAbortsAfterOneFullTimeout() {
        TransactionId id = enrolled();
        fixture.advanceTime(Duration.ofMinutes(-10));
        fixture.electNewLeader(2);
        fixture.applyAll();
        fixture.advanceTime(Duration.ofSeconds(29));
        assertThat(fixture.log.submitted).doesNotContain(new LogRecord.Aborted(id));

        fixture.advanceTime(Duration.ofSeconds(1));

        assertThat(fixture.log.submitted).contains(new LogRecord.Aborted(id));
    }

    @Test
    void aCommitRequestWaitsUntilTheNewLeaderHasAdoptedTheTransaction() {
        TransactionId id = enrolled();
        fixture.electNewLeader(2);

        CompletableFuture<LeaderResponse> commit = fixture.commit(id, member("a"));
        assertThat(commit).isNotDone();
        fixture.applyAll();
        fixture.vote(fixture.takeSentMessages().getFirst(), Vote.YES);
        fixture.applyAll();
        fixture.acknowledge(fixture.takeSentMessages().getFirst());

        assertThat(transactionOf(commit).outcome()).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void aNewLeaderAbortsACommitThatOmitsAPreviouslyEnlistedBranch() {
        CompletableFuture<LeaderResponse> begun = fixture.requestBegin(new Group.Begin(
                Protocol.TWO_PHASE,
                30_000,
                Transaction.Description.NONE,
                "key",
                new Group.RequestDigest("digest", "digest")));
        fixture.applyAll();
        TransactionId id = transactionOf(begun).id();
        CompletableFuture<LeaderResponse> enlisted =
                fixture.enlist(id, Member.of("a", LeaderFixture.ENDPOINT).withWork("token", 0));
        assertThat(enlisted).as("the enlistment is not persisted yet").isNotDone();
        fixture.applyAll();
        assertThat(transactionOf(enlisted).branches()).hasSize(1);

        fixture.electNewLeader(2);
        CompletableFuture<LeaderResponse> commit = fixture.commit(id, prepared("b"));
        fixture.applyAll();

        assertThat(transactionOf(commit).outcome()).isEqualTo(Outcome.ABORTED);
    }

    @Test
    void aPendingEnlistmentFailsWithLeaderChangedWhenTheLeaderStepsDown() {
        CompletableFuture<LeaderResponse> begun = fixture.requestBegin(new Group.Begin(
                Protocol.TWO_PHASE,
                30_000,
                Transaction.Description.NONE,
                "key",
                new Group.RequestDigest("digest", "digest")));
        fixture.applyAll();
        CompletableFuture<LeaderResponse> enlisted = fixture.enlist(
                transactionOf(begun).id(),
                Member.of("a", LeaderFixture.ENDPOINT).withWork("token", 0));

        fixture.leader.retire();

        assertLeaderChanged(enlisted);
    }

    @Test
    void aNewLeaderAbortsATransactionThatWasNeverLogged() {
        TransactionId id = fixture.begin();

        fixture.electNewLeader(2);

        Transaction transaction = transactionOf(fixture.commit(id, prepared("a")));
        assertThat(transaction.outcome()).isEqualTo(Outcome.ABORTED);
        assertThat(transaction.reason()).extracting(AbortReason::code).isEqualTo(AbortReason.Code.PRESUMED);
    }

    @Test
    void aNewLeaderSendsAFencingInquiryForAnUnfinishedOnePhaseCommit() {
        TransactionId id = fixture.begin();
        var _ = fixture.commit(
                id,
                new CommitMember("a", LeaderFixture.ENDPOINT, null, Member.DEFAULT_PROTOCOLS, true, null, null, null));
        fixture.applyAll();
        assertThat(fixture.takeSentMessages())
                .hasOnlyElementsOfType(Message.CommitOnePhase.class)
                .hasSize(1);

        fixture.electNewLeader(2);

        assertThat(fixture.takeSentMessages())
                .singleElement()
                .isInstanceOfSatisfying(
                        Message.Inquire.class,
                        inquire -> assertThat(inquire.fence()).isTrue());
    }

    @Test
    void aLeaderIsDeposedWhenALaterTermHasAdoptedOneOfItsTransactions_G5() {
        TransactionId id = enrolled();
        CompletableFuture<LeaderResponse> commit = fixture.commit(id, member("a"));
        List<Message> prepares = fixture.takeSentMessages();
        // Another leader's adoption record comes first in the log.
        fixture.log.state.apply(new LogRecord.Adopted(id), 2);

        fixture.vote(prepares.getFirst(), Vote.YES);
        fixture.applyAll();

        assertThat(fixture.isDeposed()).isTrue();
        assertThat(fixture.takeSentMessages()).isEmpty();
        assertThat(commit).as("a deposed leader reports no outcome").isNotDone();
        fixture.leader.retire();
        assertLeaderChanged(commit);
    }

    @Test
    void aNewLeaderAdoptsManyTransactionsOverSeveralLoopIterations() {
        LeaderFixture large = LeaderFixture.founded(
                new RuntimeLimits(1_000, 10_000, 100, 10, 100, 100, Duration.ofHours(1), Duration.ZERO));
        List<TransactionId> ids = IntStream.range(0, 300)
                .mapToObj(i -> {
                    TransactionId id = large.begin();
                    var _ = large.commit(id, prepared("a"));
                    return id;
                })
                .toList();
        large.applyAll();

        large.electNewLeader(2);

        assertThat(large.takeSentMessages()).hasSizeLessThan(ids.size());
        assertThat(large.leader.millisUntilNextTask()).isZero();
        large.runIteration();
        assertThat(large.leader.table().size()).isEqualTo(ids.size());
    }
}
