package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.abort;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.commit;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.prepare;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.protocol.FullTierTest;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a participant that is killed, completes a prepared branch after its restart, and is killed again. H2 keeps the
 * name of that branch, and after the second kill lists unrelated, unprepared work under it.
 */
@FullTierTest
class RepeatedCrashRecoveryTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final List<String> IN_FLIGHT = List.of("in-flight-1", "in-flight-2", "in-flight-3");

    @Test
    void secondCrashDoesNotCommitUnpreparedWorkUnderTheIdOfARecoveredBranch(@TempDir Path folder) throws Exception {
        try (FakeCoordinator coordinator = new FakeCoordinator(72)) {
            TransactionId settled = coordinator.transaction();
            Member member;
            try (BankProcess first = BankProcess.start(coordinator, folder)) {
                member = BankProcess.member(first.insert(settled, "settled"));
                assertThat(vote(coordinator, first, settled, member)).isEqualTo("YES");
                first.kill();
            }
            try (BankProcess second = BankProcess.start(coordinator, folder)) {
                assertThat(type(coordinator, second.endpoint(), commit(settled, member)))
                        .isEqualTo("ACK");
                for (String account : IN_FLIGHT) {
                    BankProcess.member(second.insert(coordinator.transaction(), account));
                }
                // Committing another transaction's tombstone also flushes the unprepared work to disk.
                TransactionId other = coordinator.transaction();
                assertThat(type(coordinator, second.endpoint(), abort(other, Bank.ID)))
                        .isEqualTo("ACK");
                second.kill();
            }
            coordinator.stubOutcome(settled, Bank.ID, "COMMITTED");
            try (Bank bank = Bank.start(coordinator, folder)) {
                await().atMost(TIMEOUT).until(() -> nothingIsInDoubt(bank));
                assertThat(type(coordinator, bank.endpoint(), commit(settled, member)))
                        .isEqualTo("ACK");
                assertThat(bank.committed("settled")).isTrue();
                assertThat(IN_FLIGHT).noneMatch(bank::committed);
            }
        }
    }

    private static boolean nothingIsInDoubt(Bank bank) {
        Integer inDoubt = bank.accounts()
                .jdbc()
                .queryForObject("SELECT COUNT(*) FROM INFORMATION_SCHEMA.IN_DOUBT", Integer.class);
        return inDoubt != null && inDoubt == 0;
    }

    private static @Nullable String vote(
            FakeCoordinator coordinator, BankProcess bank, TransactionId transaction, Member member) {
        return coordinator
                .send(bank.endpoint(), prepare(transaction, member))
                .orElseThrow()
                .vote();
    }

    private static @Nullable String type(FakeCoordinator coordinator, String endpoint, Message message) {
        return coordinator.send(endpoint, message).orElseThrow().type();
    }
}
