package io.assent.coordinator.leader;

import static io.assent.coordinator.leader.Stage.assertLeaderChanged;
import static io.assent.coordinator.leader.Stage.member;
import static io.assent.coordinator.leader.Stage.prepared;
import static io.assent.coordinator.leader.Stage.shown;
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

/** What a new leader does with what it finds (table 1.3 of the rules). */
@Tag("L7")
@Tag("L9")
@Tag("1.9")
class LeaderTakeOverTest {

    /** How long a record waits that nobody waits for. */
    private static final Duration COMPANY = Duration.ofMillis(20);

    private final Stage stage = Stage.founded();

    private TransactionId enrolled() {
        TransactionId id = stage.begin();
        var unused = stage.commit(id, member("a"));
        stage.pass(COMPANY);
        stage.applyAll();
        return id;
    }

    @Test
    void whatIsEnrolledGoesToTheLogWithTheNextRecordOrAfterAMoment() {
        TransactionId id = stage.begin();
        var unused = stage.commit(id, member("a"));
        assertThat(stage.sent()).as("nobody waits for the log").hasSize(1);
        stage.applyAll();
        assertThat(stage.log.state.open(id)).isNull();

        stage.pass(COMPANY);
        stage.applyAll();

        assertThat(stage.log.state.open(id)).isNotNull();
    }

    @Test
    void whatIsCommittedIsToldAgainAtOnce() {
        var unused = stage.commit(stage.begin(), prepared("a"));
        stage.applyAll();

        stage.lead(2);

        assertThat(stage.sent())
                .singleElement()
                .isInstanceOfSatisfying(
                        Message.Commit.class,
                        commit -> assertThat(commit.term()).isEqualTo(2));
    }

    /** A commit that this leader tells again, while the log has ended and forgotten it by records of the earlier one. */
    private Message forgottenCommit() {
        TransactionId id = stage.begin();
        var unused = stage.commit(id, prepared("a"));
        stage.applyAll();
        stage.lead(2);
        Message commit = stage.sent().getFirst();
        stage.applyElsewhere(new LogRecord.Acknowledged(id, List.of("a")));
        stage.applyElsewhere(new LogRecord.Forgotten(Horizon.of(id), new BirthMark(1, Horizon.of(id))));
        return commit;
    }

    @Test
    void theFirstTransactionOfALeaderIsAboveEveryHorizon() {
        var unused = stage.abort(stage.begin());
        stage.pass(Duration.ofHours(1));
        stage.applyAll();
        stage.lead(2);
        for (int i = 0; i < 4; i++) {
            stage.pass(Duration.ofHours(1));
            stage.applyAll();
        }
        assertThat(stage.log.state.horizon().term())
                .as("the old one is forgotten")
                .isEqualTo(1);

        TransactionId first = stage.begin();

        assertThat(stage.log.state.horizon().covers(first)).isFalse();
    }

    @Test
    void l7WhatTheLogHasForgottenIsToldNoMoreWhenItsParticipantSaysExpired() {
        Message commit = forgottenCommit();
        assertThat(stage.leader.table().size()).isEqualTo(1);

        stage.reply(commit, new Reply.Expired(commit.transaction(), commit.branch()));

        assertThat(stage.leader.table().size()).isZero();
        assertThat(stage.delivery.takenBack).containsExactly(commit);
        assertThat(stage.ended).last().extracting(Transaction::outcome).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void l7WhatTheLogHasForgottenIsToldNoMoreThoughItsParticipantSaysNothing() {
        Message commit = forgottenCommit();

        stage.pass(Duration.ofMinutes(1));

        assertThat(stage.leader.table().size()).isZero();
        assertThat(stage.delivery.takenBack).containsExactly(commit);
    }

    @Test
    void l7WhatTheLogHasNotEndedIsOwedWhateverItsParticipantSays() {
        TransactionId id = stage.begin();
        var unused = stage.commit(id, prepared("a"));
        stage.applyAll();
        Message commit = stage.sent().getFirst();

        stage.reply(commit, new Reply.Expired(id, "a"));
        stage.pass(Duration.ofMinutes(1));

        assertThat(stage.leader.table().get(id)).isNotNull();
        assertThat(stage.delivery.takenBack).isEmpty();
        assertThat(stage.leader.table().entries())
                .singleElement()
                .extracting(entry -> entry.toView().branches().getFirst().lastError())
                .asString()
                .contains("EXPIRED");
    }

    @Test
    void whatIsEnrolledIsAskedAgainOnlyWhenTheClaimIsApplied() {
        TransactionId id = enrolled();

        stage.lead(2);
        assertThat(stage.log.handedOver).last().isEqualTo(new LogRecord.Adopted(id));
        assertThat(stage.sent()).isEmpty();
        stage.applyAll();

        Message prepare = stage.sent().getFirst();
        assertThat(prepare).isInstanceOf(Message.Prepare.class);
        stage.vote(prepare, Vote.YES);
        stage.applyAll();
        assertThat(stage.sent()).hasOnlyElementsOfType(Message.Commit.class).hasSize(1);
    }

    @Test
    void whatIsEnrolledAndPastItsDeadlineAborts() {
        TransactionId id = enrolled();
        stage.pass(Duration.ofSeconds(29));
        stage.lead(2);
        stage.pass(Duration.ofSeconds(1));

        stage.applyAll();

        assertThat(stage.log.handedOver).contains(new LogRecord.Aborted(id));
        assertThat(shown(stage.abort(id)).outcome()).isEqualTo(Outcome.ABORTED);
    }

    @Test
    void whatIsEnrolledByAClockThatWasAheadHasItsTimeoutOnceMoreAndNoLonger() {
        TransactionId id = enrolled();
        stage.pass(Duration.ofMinutes(-10));
        stage.lead(2);
        stage.applyAll();
        stage.pass(Duration.ofSeconds(29));
        assertThat(stage.log.handedOver).doesNotContain(new LogRecord.Aborted(id));

        stage.pass(Duration.ofSeconds(1));

        assertThat(stage.log.handedOver).contains(new LogRecord.Aborted(id));
    }

    @Test
    void aRequestForWhatIsBeingAdoptedWaitsForTheClaim() {
        TransactionId id = enrolled();
        stage.lead(2);

        CompletableFuture<LeaderAnswer> commit = stage.commit(id, member("a"));
        assertThat(commit).isNotDone();
        stage.applyAll();
        stage.vote(stage.sent().getFirst(), Vote.YES);
        stage.applyAll();
        stage.acknowledge(stage.sent().getFirst());

        assertThat(shown(commit).outcome()).isEqualTo(Outcome.COMMITTED);
    }

    @Test
    void aBranchThatEnlistedItselfIsNotForgottenByALaterLeader() {
        CompletableFuture<LeaderAnswer> begun = stage.askToBegin(
                new Group.Begin(Protocol.TWO_PHASE, 30_000, Transaction.Description.NONE, "key", "digest"));
        stage.applyAll();
        TransactionId id = shown(begun).id();
        CompletableFuture<LeaderAnswer> enlisted =
                stage.enlist(id, Member.of("a", Stage.ENDPOINT).withWork("token", 0));
        assertThat(enlisted).as("a later leader would not know yet").isNotDone();
        stage.applyAll();
        assertThat(shown(enlisted).branches()).hasSize(1);

        stage.lead(2);
        CompletableFuture<LeaderAnswer> commit = stage.commit(id, prepared("b"));
        stage.applyAll();

        assertThat(shown(commit).outcome()).isEqualTo(Outcome.ABORTED);
    }

    @Test
    void aBranchThatEnlistsItselfAsksAgainWhenTheLeaderRetires() {
        CompletableFuture<LeaderAnswer> begun = stage.askToBegin(
                new Group.Begin(Protocol.TWO_PHASE, 30_000, Transaction.Description.NONE, "key", "digest"));
        stage.applyAll();
        CompletableFuture<LeaderAnswer> enlisted =
                stage.enlist(shown(begun).id(), Member.of("a", Stage.ENDPOINT).withWork("token", 0));

        stage.leader.retire();

        assertLeaderChanged(enlisted);
    }

    @Test
    void whatWasOnlyInTheOldLeadersMemoryIsAborted() {
        TransactionId id = stage.begin();

        stage.lead(2);

        Transaction transaction = shown(stage.commit(id, prepared("a")));
        assertThat(transaction.outcome()).isEqualTo(Outcome.ABORTED);
        assertThat(transaction.reason()).extracting(AbortReason::code).isEqualTo(AbortReason.Code.COORDINATOR_LOST);
    }

    @Test
    void theOnlyMemberOfAOnePhaseCommitIsAskedAndFenced() {
        TransactionId id = stage.begin();
        var unused = stage.commit(
                id, new CommitMember("a", Stage.ENDPOINT, null, Member.DEFAULT_PROTOCOLS, true, null, null, null));
        stage.applyAll();
        assertThat(stage.sent())
                .hasOnlyElementsOfType(Message.CommitOnePhase.class)
                .hasSize(1);

        stage.lead(2);

        assertThat(stage.sent())
                .singleElement()
                .isInstanceOfSatisfying(
                        Message.Inquire.class,
                        inquire -> assertThat(inquire.fence()).isTrue());
    }

    @Test
    void g5AnOwnerOfALaterTermDeposesTheWholeTable() {
        TransactionId id = enrolled();
        CompletableFuture<LeaderAnswer> commit = stage.commit(id, member("a"));
        List<Message> prepares = stage.sent();
        // Another leader's claim comes first in the log.
        stage.log.state.apply(new LogRecord.Adopted(id), 2);

        stage.vote(prepares.getFirst(), Vote.YES);
        stage.applyAll();

        assertThat(stage.isDeposed()).isTrue();
        assertThat(stage.sent()).isEmpty();
        assertThat(commit).as("nothing is said about it").isNotDone();
        stage.leader.retire();
        assertLeaderChanged(commit);
    }

    @Test
    void muchIsTakenOverInTurnsSoThatOthersAreServedBetween() {
        Stage large =
                Stage.founded(new RuntimeLimits(1_000, 10_000, 100, 10, 100, 100, Duration.ofHours(1), Duration.ZERO));
        List<TransactionId> ids = IntStream.range(0, 300)
                .mapToObj(i -> {
                    TransactionId id = large.begin();
                    var unused = large.commit(id, prepared("a"));
                    return id;
                })
                .toList();
        large.applyAll();

        large.lead(2);

        assertThat(large.sent()).hasSizeLessThan(ids.size());
        assertThat(large.leader.millisUntilNextTask()).isZero();
        large.turn();
        assertThat(large.leader.table().size()).isEqualTo(ids.size());
    }
}
