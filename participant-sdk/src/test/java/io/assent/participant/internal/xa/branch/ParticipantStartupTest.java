package io.assent.participant.internal.xa.branch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.StartupRefusedException;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a participant sets up its database at startup, and which configurations it rejects. */
@SystemTest
class ParticipantStartupTest {

    @TempDir
    private Path folder;

    private FakeCoordinator coordinator;

    @BeforeEach
    void setUp() {
        coordinator = new FakeCoordinator(101);
    }

    @AfterEach
    void tearDown() {
        coordinator.close();
    }

    private void assertRejected(String message, String... settings) {
        assertThatThrownBy(() -> Bank.start(coordinator, folder, settings).close())
                .hasRootCauseInstanceOf(StartupRefusedException.class)
                .rootCause()
                .hasMessageContaining(message);
    }

    @Test
    void tablesAreCreatedByDefaultAndMustExistInValidateMode() {
        assertRejected("assent_branch is missing", "assent.participant.schema=validate");
        Bank.start(coordinator, folder).close();
        Bank.start(coordinator, folder, "assent.participant.schema=validate").close();
    }

    @Test
    void startupFailsIfTheDatabaseBelongsToAnotherParticipant() {
        Bank.start(coordinator, folder).close();
        assertRejected("belongs to participant \"bank-a\"", "assent.participant.id=bank-b");
    }

    @Test
    void startupFailsIfTheParticipantUrlLacksTheContextPath() {
        assertRejected(
                "lacks the context path /shop",
                "server.servlet.context-path=/shop",
                "assent.participant.url=http://127.0.0.1:8091/");
    }

    @Test
    void startupFailsIfTheParticipantHostNameContainsAnUnderscore() {
        assertThatThrownBy(() -> Bank.start(coordinator, folder, "assent.participant.url=http://bank_a:8091")
                        .close())
                .rootCause()
                .hasMessageContaining("assent.participant.url: the host of http://bank_a:8091 contains an underscore");
    }

    @Test
    void onlyLocalTransactionsWorkWhileCoordinatorsAreUnreachable() throws Exception {
        try (Bank bank = Bank.start(coordinator, folder, "assent.coordinators=http://127.0.0.1:1")) {
            bank.work().required(() -> bank.accounts().insert("local"));
            assertThat(bank.committed("local")).isTrue();
            TransactionId transaction = coordinator.transaction();
            Bank.Response response = bank.call(
                    transaction, () -> bank.work().branch(() -> bank.accounts().insert("branch")));
            assertThat(response.status()).isEqualTo(503);
            assertThat(response.member().vote()).isEqualTo(Vote.NO);
            assertThat(bank.committed("branch")).isFalse();
        }
    }

    @Test
    void startupSetsTheWriteDelayOfH2ToZero() {
        try (Bank bank = Bank.start(coordinator, folder)) {
            assertThat(bank.accounts()
                            .jdbc()
                            .queryForList(
                                    "SELECT setting_value FROM information_schema.settings"
                                            + " WHERE setting_name = 'WRITE_DELAY'",
                                    String.class))
                    .isNotEmpty()
                    .containsOnly("0");
        }
    }

    @Test
    void startupFailsIfTheH2UrlSetsAWriteDelay() {
        assertRejected(
                "before they are durable", "spring.datasource.url=" + Bank.database(folder) + ";write_delay=500");
    }
}
