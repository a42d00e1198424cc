package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.abort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.internal.xa.engine.ParticipantEngine;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.Member;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a branch whose caller has timed out releases its locks when the transaction aborts, without waiting for
 * its deadline.
 */
@SystemTest
@Tag("P12")
class OrphanedBranchTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension
    static final RunningBank RUNNING = new RunningBank(43);

    private final FakeCoordinator coordinator = RUNNING.coordinator();
    private final Bank bank = RUNNING.bank();
    private final String account = UUID.randomUUID().toString();

    @Test
    void orphanCleanupRollsBackABranchOnlyIfItsTransactionHasAborted() {
        TransactionId aborted = coordinator.transaction();
        TransactionId active = coordinator.transaction();
        coordinator.stubOutcome(active, Bank.ID, "PENDING");
        Member member = insert(bank, active, account + "-active").member();
        insert(bank, aborted, account);

        coordinator.stubOutcome(aborted, Bank.ID, "ABORTED");

        await().atMost(TIMEOUT).until(() -> bank.hasRecord(aborted, "A"));
        assertThat(insert(bank, active, account).status()).isEqualTo(200);
        assertThat(coordinator.send(bank.endpoint(), abort(active, member.participant())))
                .isPresent();
    }

    @Test
    void branchWhoseEarlyVoteWasLostRollsBackWithoutWaitingForRecovery(@TempDir Path folder) {
        try (Bank patient = Bank.start(
                coordinator, folder, "assent.participant.lookup.after=1h", "assent.participant.lookup.longest=1h")) {
            TransactionId abandoned = coordinator.transaction();
            await().atMost(TIMEOUT)
                    .until(() ->
                            patient.bean(ParticipantEngine.class).incarnations().isKnown(abandoned));
            Bank.Response response = patient.call(
                    abandoned,
                    () -> patient.work().branch(() -> patient.accounts().insert(account)),
                    "Assent-Prepare",
                    "now");
            assertThat(response.member().vote()).isEqualTo(Vote.YES);

            coordinator.stubOutcome(abandoned, Bank.ID, "ABORTED");

            await().atMost(TIMEOUT).until(() -> patient.hasRecord(abandoned, "A"));
        }
    }

    @Test
    void orphanCleanupDoesNotRollBackTheInitiatorsOwnBranch() throws Exception {
        TransactionId own = coordinator.transaction();
        TransactionId orphan = coordinator.transaction();
        coordinator.stubBegin(own);
        coordinator.stubCommit(own);

        bank.work().distributed(() -> {
            bank.work().required(() -> bank.accounts().insert(account));
            coordinator.stubOutcome(own, Bank.ID, "ABORTED");
            coordinator.stubOutcome(orphan, Bank.ID, "ABORTED");
            insert(bank, orphan, account + "-orphan");
            await().atMost(TIMEOUT).until(() -> bank.hasRecord(orphan, "A"));
            assertThat(bank.work().required(() -> bank.accounts().exists(account)))
                    .isTrue();
            return null;
        });
    }

    @Test
    void statementWaitingForALockIsCancelledIfItsTransactionAbortedOnPostgres(@TempDir Path folder) throws Exception {
        try (Bank onPostgres = Bank.start(
                coordinator,
                folder,
                "spring.datasource.url=" + DatabaseServer.postgres().newDatabase(),
                "spring.datasource.username=" + DatabaseServer.USER,
                "spring.datasource.password=" + DatabaseServer.PASSWORD)) {
            TransactionId holder = coordinator.transaction();
            TransactionId waiter = coordinator.transaction();
            insert(onPostgres, holder, account);
            coordinator.stubOutcome(waiter, Bank.ID, "ABORTED");

            assertThat(insert(onPostgres, waiter, account).status()).isNotEqualTo(200);

            assertThat(onPostgres.branches().isBusyWith(waiter)).isFalse();
            assertThat(onPostgres.branches().isBusyWith(holder)).isTrue();
            assertThat(coordinator.send(onPostgres.endpoint(), abort(holder, Bank.ID)))
                    .isPresent();
        }
    }

    /** Makes a call whose transaction has a deadline far beyond the end of the test. */
    private static Bank.Response insert(Bank bank, TransactionId transaction, String account) {
        return bank.callPlain(
                () -> bank.work().branch(() -> bank.accounts().insert(account)),
                "Assent-Transaction",
                transaction.toString(),
                "Assent-Timeout",
                "PT1H");
    }
}
