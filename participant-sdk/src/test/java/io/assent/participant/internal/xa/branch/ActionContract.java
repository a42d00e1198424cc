package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.commit;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.prepare;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.assent.participant.TransactionContext;
import io.assent.participant.action.PermanentActionException;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.action.journal.PendingAction;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.Ledger;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.message.ReplyForm;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tests that actions follow the outcome of their transaction (rules R1 to R6). An action makes a reservation in another
 * system, which the SDK confirms after a commit or cancels after an abort. Each subclass runs the tests on one database
 * engine.
 */
abstract class ActionContract extends ActionFixture {

    @ParameterizedTest
    @EnumSource
    void confirmsTheActionAfterTheCommitAndBeforeTheAcknowledgement(Protocol protocol) {
        TransactionId transaction = coordinator.transaction(protocol);
        Member member = payIn(transaction);
        assertThat(member.onePhase()).isFalse();
        assertThat(bank.bean(ActionJournal.class).hasBranchEnded(transaction)).isFalse();
        prepareFully(transaction, member);
        awaitPostponement(transaction);
        assertThat(calls(transaction)).containsExactly("reserve");

        assertThat(sendUntilReplied(bank, commit(transaction, member)).type()).isEqualTo("ACK");

        assertThat(calls(transaction)).containsExactly("reserve", "confirm");
        assertThat(pending(transaction)).isEmpty();
        awaitCompletion(transaction);
    }

    @ParameterizedTest
    @EnumSource
    void cancelsTheActionAfterThePreparedBranchRollsBack(Protocol protocol) {
        TransactionId transaction = coordinator.transaction(protocol);
        assertThat(sendUntilReplied(bank, prepare(transaction, payIn(transaction)))
                        .vote())
                .isEqualTo("YES");
        abortFully(transaction);
        awaitCompletion(transaction);
        assertThat(calls(transaction)).containsExactly("reserve", "cancel");
    }

    @Test
    @Tag("R1")
    void persistsTheActionBeforeReserveAndRunsReserveOutsideAnyTransaction() {
        TransactionId transaction = coordinator.transaction();
        List<Object> seen = new ArrayList<>();
        ActionSteps.once("before-reserve", transaction, () -> {
            seen.add(pending(transaction).size());
            seen.add(TransactionContext.current() != null);
            seen.add(TransactionSynchronizationManager.isActualTransactionActive());
            jdbc().update("INSERT INTO note VALUES (?)", transaction + "-reserve");
        });
        inBranch(transaction, () -> {
            pay(transaction);
            return jdbc().update("INSERT INTO note VALUES (?)", transaction + "-branch");
        });
        abortFully(transaction);
        awaitCompletion(transaction);

        assertThat(seen).containsExactly(1, false, false);
        assertThat(jdbc().queryForList("SELECT id FROM note WHERE id LIKE ?", String.class, transaction + "%"))
                .containsExactly(transaction + "-reserve");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("R2")
    void commitCancelsActionsThatFailedToReserveOrWereRolledBackToASavepoint(Protocol protocol) {
        TransactionId transaction = coordinator.transaction(protocol);
        ActionSteps.fail("after-reserve", transaction + "-failed");
        Bank.Response response = inBranch(transaction, () -> {
            assertThat(catchThrowable(() -> pay(transaction + "-failed"))).hasMessage("The provider is unavailable");
            Connection connection = DataSourceUtils.getConnection(bank.bean(DataSource.class));
            var savepoint = connection.setSavepoint();
            pay(transaction + "-undone");
            connection.rollback(savepoint);
            return pay(transaction);
        });
        commitFully(transaction, response.member());
        awaitCompletion(transaction);

        assertThat(calls(transaction + "-failed")).containsExactly("reserve", "cancel");
        assertThat(calls(transaction + "-undone")).containsExactly("reserve", "cancel");
        assertThat(calls(transaction)).containsExactly("reserve", "confirm");
    }

    @Test
    void abortDuringReserveDefersCancelAndRejectsFurtherActions() {
        TransactionId transaction = coordinator.transaction();
        ActionSteps.once("before-reserve", transaction, () -> {
            bank.branches().abort(transaction);
            awaitPostponement(transaction);
        });
        inBranch(transaction, () -> {
            assertThat(catchThrowable(() -> pay(transaction))).hasMessageContaining("aborting");
            return pay(transaction + "-late");
        });
        awaitCompletion(transaction);
        assertThat(inBranch(transaction, () -> pay(transaction + "-late")).status())
                .isEqualTo(409);

        assertThat(calls(transaction)).containsExactly("reserve", "cancel");
        assertThat(calls(transaction + "-late")).isEmpty();
    }

    @Test
    void branchVotesNoIfTheCallerIgnoresAFailureToStoreTheResult() {
        TransactionId transaction = coordinator.transaction();
        ActionSteps.fail("after-writeResult", transaction);
        Bank.Response response = inBranch(
                transaction, () -> catchThrowable(() -> pay(transaction)).getMessage());

        assertThat(response.member().vote()).isEqualTo(Vote.NO);
        awaitCompletion(transaction);
        assertThat(calls(transaction)).containsExactly("reserve", "cancel");
    }

    @Test
    @Tag("R6")
    void withholdsTheAcknowledgementWhileConfirmIsRetried() {
        TransactionId transaction = coordinator.transaction();
        ActionSteps.fail("before-confirm", transaction);
        Member member = payIn(transaction);
        prepareFully(transaction, member);

        assertThat(send(commit(transaction, member))).isEmpty();
        await().until(() -> pending(transaction).getFirst().attempts() >= 3);
        await().until(
                        () -> pending(transaction).getFirst().lastError(),
                        error -> error != null && error.contains("unavailable"));
        assertThat(send(commit(transaction, member))).isEmpty();

        ActionSteps.repair("before-confirm", transaction);
        assertThat(sendUntilReplied(bank, commit(transaction, member)).type()).isEqualTo("ACK");
        assertThat(calls(transaction)).containsExactly("reserve", "confirm");
    }

    @Test
    void permanentConfirmFailureIsReportedAsHeuristicAndRetriedOnlyByAnOperator() {
        TransactionId transaction = coordinator.transaction();
        ActionSteps.always("before-confirm", transaction, () -> {
            throw new PermanentActionException("The hold has expired: \0é" + "x".repeat(1000));
        });
        Member member = payIn(transaction);
        prepareFully(transaction, member);

        ReplyForm reply = sendUntilReplied(bank, commit(transaction, member));
        assertThat(List.of(reply.type(), reply.kind())).containsExactly("HEURISTIC", "HAZARD");
        PendingAction failed = pending(transaction).getFirst();
        assertThat(failed.lastError()).contains("The hold has expired").hasSize(500);
        assertThat(bank.bean(ActionJournal.class).claim(failed, failed.nextAttemptAt()))
                .isEmpty();
        assertThat(calls(transaction)).containsExactly("reserve");

        ActionSteps.repair("before-confirm", transaction);
        await().until(() -> {
            jdbc().update("UPDATE assent_action SET failed = 0 WHERE transaction_id = ?", transaction.toString());
            return pending(transaction).isEmpty();
        });
        assertThat(calls(transaction)).containsExactly("reserve", "confirm");
    }

    @Test
    @Tag("R5")
    void completesActionsAfterTheirBranchRecordsHaveExpired() {
        TransactionId committed = coordinator.transaction();
        TransactionId aborted = coordinator.transaction();
        ActionSteps.fail("before-confirm", committed);
        ActionSteps.fail("before-hasBranchEnded", aborted);
        Member member = payIn(committed);
        payIn(aborted);
        prepareFully(committed, member);
        send(commit(committed, member));
        abortFully(aborted);

        assertThat(bank.bean(Ledger.class).advance(aborted.toString())).isTrue();
        bank.bean(BranchResource.class).forget(aborted.toString());
        ActionSteps.repair("before-confirm", committed);
        ActionSteps.repair("before-hasBranchEnded", aborted);

        awaitCompletion(committed);
        awaitCompletion(aborted);
        assertThat(calls(committed)).containsExactly("reserve", "confirm");
        assertThat(calls(aborted)).containsExactly("reserve", "cancel");
        assertThat(count("assent_branch")).isZero();
    }

    @Test
    @Tag("R4")
    void confirmsIfTheBranchCommitsJustAfterAWorkerReadTheActionAsUncommitted() {
        TransactionId transaction = coordinator.transaction();
        Member member = payIn(transaction);
        prepareFully(transaction, member);
        // Bypasses the gate, and stops scans from confirming, so that only the stale listing leads to a call.
        ActionSteps.once("after-ofTransaction", transaction, () -> {
            jdbc().update(
                            "UPDATE assent_action SET next_attempt_at = next_attempt_at + 30000 WHERE transaction_id = ?",
                            transaction.toString());
            assertThat(bank.branches().receive(commit(transaction, member))).isCompleted();
        });
        awaitCompletion(transaction);
        assertThat(calls(transaction)).containsExactly("reserve", "confirm");
    }

    @Test
    @Tag("R3")
    void cancelsOnlyTheLostBranchsActionIfARetriedCallOpensANewBranch() throws Exception {
        TransactionId transaction = coordinator.transaction();
        CompletableFuture<Member> repeated = new CompletableFuture<>();
        ActionSteps.once("after-hasBranchEnded", transaction, () -> repeated.complete(payIn(transaction)));
        leaveIntent(transaction, "payment", transaction + "-lost");
        Member member = repeated.get(60, TimeUnit.SECONDS);
        await().until(() ->
                !calls(transaction + "-lost").isEmpty() && pending(transaction).size() <= 1);

        commitFully(transaction, member);

        assertThat(calls(transaction + "-lost")).containsExactly("cancel");
        assertThat(calls(transaction)).containsExactly("reserve", "confirm");
    }

    @Test
    void runsActionsWhileBothConnectionPoolsAreExhausted() throws Exception {
        List<TransactionId> transactions =
                Stream.generate(coordinator::transaction).limit(CONNECTIONS).toList();
        CyclicBarrier allOpen = new CyclicBarrier(CONNECTIONS);
        List<Connection> applicationPool = new ArrayList<>();
        List<Future<Bank.Response>> responses = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            while (applicationPool.size() < 10) {
                applicationPool.add(bank.bean(DataSource.class).getConnection());
            }
            transactions.forEach(transaction -> responses.add(threads.submit(() -> inBranch(transaction, () -> {
                allOpen.await(60, TimeUnit.SECONDS);
                return pay(transaction);
            }))));
            for (int i = 0; i < CONNECTIONS; i++) {
                commitFully(transactions.get(i), responses.get(i).get().member());
            }
        } finally {
            for (Connection connection : applicationPool) {
                connection.close();
            }
        }
        assertThat(transactions)
                .allSatisfy(transaction -> assertThat(calls(transaction)).containsExactly("reserve", "confirm"));
    }

    @Test
    void initiatorRunsActionsInItsOwnBranchWithAndWithoutALocalTransaction() throws Exception {
        TransactionId transaction = coordinator.transaction();
        coordinator.stubBegin(transaction);
        coordinator.stubCommit(transaction);
        ActionSteps.fail("after-reserve", transaction + "-failed");
        bank.work().distributed(() -> {
            assertThat(catchThrowable(() -> pay(transaction + "-failed"))).hasMessage("The provider is unavailable");
            bank.bean(ActionApplication.Notification.class).send(transaction + "-direct");
            return bank.work().required(() -> pay(transaction));
        });
        assertThat(coordinator.commitRequest(transaction).at("/branches/0/vote").asString())
                .isEqualTo("YES");
        Member member = bank.bean(ParticipantIdentity.class).memberVotingNo().member();
        assertThat(sendUntilReplied(bank, commit(transaction, member)).type()).isEqualTo("ACK");
        awaitCompletion(transaction);

        assertThat(calls(transaction + "-failed")).containsExactly("reserve", "cancel");
        assertThat(calls(transaction + "-direct")).containsExactly("reserve", "confirm");
        assertThat(calls(transaction)).containsExactly("reserve", "confirm");
    }

    @Test
    void journalCountsAllTroubledActionsAndListsTheOldest() {
        ActionJournal journal = bank.bean(ActionJournal.class);
        ActionJournal.Troubled before = journal.troubled(List.of(), 100);
        List<String> handlers = List.of("old-failed", "old-retried", "old-unknown", "old-untried");
        handlers.forEach(handler -> leaveIntent(coordinator.transaction(), handler, "order"));
        try {
            jdbc().update("UPDATE assent_action SET failed = 1 WHERE handler_name = 'old-failed'");
            jdbc().update(
                            "UPDATE assent_action SET last_error = 'down', created_at = 0 WHERE handler_name = ?",
                            "old-retried");

            for (int limit : new int[] {1, 100}) {
                ActionJournal.Troubled troubled = journal.troubled(List.of("old-unknown"), limit);
                assertThat(troubled.total()).isEqualTo(before.total() + 3);
                assertThat(troubled.failed()).isEqualTo(before.failed() + 1);
                assertThat(troubled.oldest()).hasSizeLessThanOrEqualTo(limit);
                assertThat(troubled.oldest().getFirst().handler()).isEqualTo("old-retried");
            }
        } finally {
            jdbc().update("DELETE FROM assent_action WHERE handler_name LIKE 'old-%'");
        }
    }
}
