package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.commit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import io.assent.participant.internal.action.ActionWorker;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import java.sql.Connection;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DataSourceUtils;

/**
 * Runs {@link ActionContract} while a second instance of the service scans the same database for pending actions, and
 * adds the tests that need two instances. The second instance's pool allows dirty reads, but the SDK must still read
 * only committed rows of the action tables.
 */
abstract class SharedActionContract extends ActionContract {

    private Bank other;

    abstract DatabaseServer server();

    @Override
    String newDatabase() {
        return server().newDatabase();
    }

    @BeforeAll
    void startOtherInstance() {
        other = startInstance(
                "assent.participant.schema=validate",
                "spring.datasource.hikari.transaction-isolation=TRANSACTION_READ_UNCOMMITTED");
    }

    @AfterAll
    void stopOtherInstance() {
        if (other != null) {
            other.close();
        }
    }

    @AfterEach
    void restartWorker() {
        if (!bank.bean(ActionWorker.class).isRunning()) {
            bank.bean(ActionWorker.class).start();
        }
    }

    @Test
    void anotherInstanceConfirmsTheActionOnlyAfterTheBranchCommits() {
        bank.bean(ActionWorker.class).stop();
        TransactionId transaction = coordinator.transaction();
        Member member = payIn(transaction);
        awaitPostponement(transaction);
        prepareFully(transaction, member);
        awaitPostponement(transaction);
        assertThat(calls(transaction)).containsExactly("reserve");

        send(commit(transaction, member));

        assertThat(sendUntilReplied(other, commit(transaction, member)).type()).isEqualTo("ACK");
        assertThat(calls(transaction)).containsExactly("reserve", "confirm");
    }

    @Test
    void slowConfirmIsRepeatedByTheOtherInstanceAndTheActionIsNeverCancelled() {
        TransactionId transaction = coordinator.transaction();
        CountDownLatch calls = new CountDownLatch(2);
        ActionSteps.always("before-confirm", transaction, () -> {
            calls.countDown();
            await().until(() -> calls.getCount() == 0);
        });
        commitFully(transaction, payIn(transaction));
        awaitCompletion(transaction);

        await().untilAsserted(() -> assertThat(bank.bean(ActionSteps.class).callsOf(transaction))
                .startsWith("reserve", "confirm", "confirm")
                .doesNotContain("cancel"));
    }

    @Test
    void connectionLossDuringReserveCancelsTheActionAndVotesNo() {
        TransactionId transaction = coordinator.transaction();
        Bank.Response response = inBranch(transaction, () -> {
            Connection connection = DataSourceUtils.getConnection(bank.bean(DataSource.class));
            ActionSteps.once("before-reserve", transaction, () -> {
                assertThatCode(() -> server().endSession(connection)).doesNotThrowAnyException();
                awaitCompletion(transaction);
            });
            return pay(transaction);
        });

        assertThat(response.member().vote()).isEqualTo(Vote.NO);
        awaitCompletion(transaction);
        assertThat(calls(transaction)).containsExactly("cancel", "reserve");
    }
}
