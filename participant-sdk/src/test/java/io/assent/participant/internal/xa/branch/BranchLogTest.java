package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.abort;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.commit;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.prepare;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Member;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests that each step of a branch is logged at DEBUG with its transaction ID, and without the application's text. */
@ExtendWith(OutputCaptureExtension.class)
@SystemTest
class BranchLogTest {

    private static final String SDK_LOGGER = "io.assent.participant";
    private static final String DEBUG = "logging.level." + SDK_LOGGER + "=debug";

    @RegisterExtension
    static final RunningBank RUNNING = new RunningBank(57, DEBUG);

    private final FakeCoordinator coordinator = RUNNING.coordinator();
    private final Bank bank = RUNNING.bank();
    private final TransactionId transaction = coordinator.transaction();

    @AfterAll
    static void resetLogLevel() {
        LoggingSystem.get(BranchLogTest.class.getClassLoader()).setLogLevel(SDK_LOGGER, null);
    }

    private Member work(Bank service) {
        String account = UUID.randomUUID().toString();
        return service.call(
                        transaction,
                        () -> service.work().branch(() -> service.accounts().insert(account)))
                .member();
    }

    private void send(Bank service, Message message) {
        assertThat(coordinator.send(service.endpoint(), message)).isPresent();
    }

    /** Returns the logged steps of the test's branch, without the IDs. */
    private List<String> steps(CapturedOutput output) {
        String ids = ": transaction=" + transaction + " participant=" + Bank.ID;
        return output.getAll()
                .lines()
                .filter(line -> line.contains("DEBUG") && line.contains(": Branch ") && line.contains(ids))
                .map(line -> line.substring(line.indexOf(": Branch ") + 2).replace(ids, ""))
                .toList();
    }

    @Test
    void committedBranchLogsEachStepOnce(CapturedOutput output) {
        Member member = work(bank);
        send(bank, prepare(transaction, member));
        send(bank, commit(transaction, member));
        send(bank, commit(transaction, member));

        assertThat(steps(output))
                .containsExactly(
                        "Branch started",
                        "Branch ended a unit of work succeeded=true",
                        "Branch enlisted",
                        "Branch prepared",
                        "Branch voted vote=YES",
                        "Branch committed");
    }

    @Test
    void preparedBranchThatAbortsLogsItsRollbackWithTheReason(CapturedOutput output) {
        send(bank, prepare(transaction, work(bank)));
        send(bank, abort(transaction, Bank.ID));

        assertThat(steps(output))
                .endsWith("Branch voted vote=YES", "Branch rolled back reason=the coordinator aborted the transaction");
    }

    @Test
    void failedBranchLogsItsRollbackWithoutTheMessageOfTheException(CapturedOutput output) {
        bank.call(
                transaction,
                () -> bank.work().branch(() -> {
                    throw new IllegalStateException("card 4111-1111\nforged line");
                }));

        assertThat(steps(output))
                .containsExactly(
                        "Branch started",
                        "Branch ended a unit of work succeeded=false",
                        "Branch rolled back reason=a business call failed");
        assertThat(output.getAll()).doesNotContain("4111-1111", "forged line");
    }

    @Test
    void reasonForAVoteOfNoIsLoggedOnOneLine(CapturedOutput output) {
        Member member = work(bank);
        bank.call(
                transaction,
                () -> bank.work().branch(() -> {
                    throw new IllegalStateException("no funds\nsecond line");
                }));

        send(bank, prepare(transaction, member));

        assertThat(output.getAll()).contains("no funds second line").doesNotContain("\nsecond line");
    }

    @Test
    void branchLeftPreparedAtShutdownLogsItsRecovery(CapturedOutput output, @TempDir Path folder) {
        try (Bank first = Bank.start(coordinator, folder, DEBUG)) {
            send(first, prepare(transaction, work(first)));
        }
        coordinator.stubOutcome(transaction, Bank.ID, "COMMITTED");
        Bank.start(coordinator, folder, DEBUG).close();

        assertThat(steps(output)).endsWith("Branch recovered from the database as prepared", "Branch committed");
    }
}
