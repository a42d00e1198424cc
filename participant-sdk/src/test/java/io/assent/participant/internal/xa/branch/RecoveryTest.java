package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.commit;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.prepare;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.internal.xa.engine.ParticipantEngine;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.Notice;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a prepared branch looks up its outcome, and is completed during a shutdown or after the next startup. */
@Tag("P8")
@FullTierTest
class RecoveryTest {

    private static final String EARLY_LOOKUP = "assent.participant.lookup.after=200ms";
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @TempDir
    private Path folder;

    private FakeCoordinator coordinator;
    private TransactionId transaction;

    @BeforeEach
    void setUp() {
        coordinator = new FakeCoordinator(61);
        transaction = coordinator.transaction();
    }

    @AfterEach
    void tearDown() {
        coordinator.close();
    }

    private Member prepared(Bank bank) {
        Member member = bank.call(
                        transaction,
                        () -> bank.work().branch(() -> bank.accounts().insert("a")))
                .member();
        assertThat(coordinator
                        .send(bank.endpoint(), prepare(transaction, member))
                        .orElseThrow()
                        .vote())
                .isEqualTo("YES");
        return member;
    }

    @Test
    void preparedBranchLooksUpItsOutcomeIfNoDecisionArrives() {
        try (Bank bank = Bank.start(coordinator, folder, EARLY_LOOKUP)) {
            prepared(bank);
            assertThat(bank.branches().countPrepared()).isEqualTo(1);
            coordinator.stubOutcome(transaction, Bank.ID, "COMMITTED");
            await().atMost(TIMEOUT).until(() -> bank.committed("a"));
        }
    }

    @Test
    void expiredOutcomeLeavesTheBranchInDoubtAndRaisesAnAlert() {
        try (Bank bank = Bank.start(coordinator, folder, EARLY_LOOKUP)) {
            Member member = prepared(bank);
            coordinator.stubOutcome(transaction, Bank.ID, "EXPIRED");
            NoticeCounters notices = bank.bean(ParticipantEngine.class).notices();
            await().atMost(TIMEOUT).until(() -> notices.count(Notice.EXPIRED_IN_DOUBT) > 0);
            assertThat(bank.inDoubt()).isEqualTo(1);
            assertThat(coordinator
                            .send(bank.endpoint(), commit(transaction, member))
                            .orElseThrow()
                            .type())
                    .isEqualTo("ACK");
        }
    }

    @Test
    void branchLeftPreparedAtShutdownCommitsAfterTheRestart() {
        try (Bank first = Bank.start(coordinator, folder)) {
            prepared(first);
        }
        coordinator.stubOutcome(transaction, Bank.ID, "COMMITTED");
        try (Bank second = Bank.start(coordinator, folder)) {
            await().atMost(TIMEOUT).until(() -> second.committed("a"));
        }
    }

    @Test
    void afterSigtermNewBranchesAreRejectedAndPreparedBranchesCanStillCommit() throws Exception {
        try (BankProcess bank = BankProcess.start(coordinator, folder, "assent.participant.drain=60s")) {
            Member member = BankProcess.member(bank.insert(transaction, "a"));
            assertThat(coordinator
                            .send(bank.endpoint(), prepare(transaction, member))
                            .orElseThrow()
                            .vote())
                    .isEqualTo("YES");
            bank.terminate();
            await().atMost(TIMEOUT).untilAsserted(() -> {
                TransactionId probe = coordinator.transaction();
                HttpResponse<String> refused = bank.insert(probe, "b");
                // A call that overtakes the signal opens a branch, for which the drain would wait.
                coordinator.send(bank.endpoint(), FakeCoordinator.abort(probe, Bank.ID));
                assertThat(refused.statusCode()).isEqualTo(503);
                assertThat(refused.body()).contains("shutting down");
            });
            assertThat(coordinator
                            .send(bank.endpoint(), commit(transaction, member))
                            .orElseThrow()
                            .type())
                    .isEqualTo("ACK");
            assertThat(bank.awaitExit()).isTrue();
        }
        assertThat(Bank.count(Bank.database(folder), "account WHERE id = 'a'")).isEqualTo(1);
    }
}
