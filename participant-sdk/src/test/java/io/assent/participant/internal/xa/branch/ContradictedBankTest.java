package io.assent.participant.internal.xa.branch;

import static com.github.tomakehurst.wiremock.client.WireMock.noContent;
import static com.github.tomakehurst.wiremock.client.WireMock.post;
import static com.github.tomakehurst.wiremock.client.WireMock.postRequestedFor;
import static com.github.tomakehurst.wiremock.client.WireMock.urlEqualTo;
import static com.github.tomakehurst.wiremock.client.WireMock.urlPathEqualTo;
import static com.github.tomakehurst.wiremock.client.WireMock.urlPathMatching;
import static io.assent.participant.internal.http.StubCoordinator.json;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.internal.http.StubCoordinator;
import io.assent.participant.internal.xa.engine.ParticipantEngine;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.Notice;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import tools.jackson.databind.node.ObjectNode;

/** Tests that a service reports the contradictions to which it sends no reply. A fake coordinator changes its mind. */
@Tag("P16")
@SystemTest
@ExtendWith(OutputCaptureExtension.class)
class ContradictedBankTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @TempDir
    private Path folder;

    @AutoClose
    private final FakeCoordinator coordinator = new FakeCoordinator(73);

    @BeforeEach
    void acceptReports() {
        coordinator.server().stubFor(post(urlPathMatching(".*/heuristics")).willReturn(noContent()));
    }

    private void awaitReport(TransactionId transaction, String kind) {
        String url = "/v1/transactions/" + transaction + "/heuristics?participant=" + Bank.ID + "&kind=" + kind;
        await().atMost(TIMEOUT)
                .until(() -> !coordinator
                        .server()
                        .findAll(postRequestedFor(urlEqualTo(url)))
                        .isEmpty());
    }

    private Member prepare(Bank bank, TransactionId transaction) {
        Member member = bank.call(
                        transaction,
                        () -> bank.work().branch(() -> bank.accounts().insert("a")))
                .member();
        assertThat(coordinator
                        .send(bank.endpoint(), FakeCoordinator.prepare(transaction, member))
                        .orElseThrow()
                        .vote())
                .isEqualTo("YES");
        return member;
    }

    /** Initiates a transaction, and is told that it has committed while the own branch is still prepared. */
    private TransactionId initiate(Bank bank) throws Exception {
        TransactionId transaction = coordinator.transaction();
        ObjectNode committing =
                StubCoordinator.JSON.valueToTree(StubCoordinator.view(transaction, "COMMITTING", "COMMITTED"));
        committing.putArray("branches").addObject().put("participant", Bank.ID).put("state", "PREPARED");
        coordinator.stubBegin(transaction);
        coordinator
                .server()
                .stubFor(post(urlPathEqualTo("/v1/transactions/" + transaction + "/commit"))
                        .willReturn(json(200, committing)));
        bank.work()
                .distributed(() -> bank.work()
                        .required(() ->
                                bank.accounts().insert(transaction.toString().substring(20))));
        return transaction;
    }

    @Test
    void initiatorThatWasToldCommittedReportsTheRollbackOfItsOwnBranch(CapturedOutput log) throws Exception {
        try (Bank bank = Bank.start(coordinator, folder, "assent.participant.lookup.after=200ms")) {
            NoticeCounters notices = bank.bean(ParticipantEngine.class).notices();
            TransactionId kept = initiate(bank);
            coordinator.stubOutcome(kept, Bank.ID, "COMMITTED");
            await().atMost(TIMEOUT).until(() -> bank.branches().find(kept).isEmpty());
            assertThat(notices.count(Notice.ABORT_AFTER_REPORTED_COMMIT)).isZero();

            TransactionId lost = initiate(bank);
            coordinator.stubOutcome(lost, Bank.ID, "ABORTED");

            awaitReport(lost, "ROLLBACK");
            assertThat(notices.count(Notice.ABORT_AFTER_REPORTED_COMMIT)).isEqualTo(1);
            assertThat(log)
                    .contains("transaction=" + lost + " participant=" + Bank.ID
                            + " branchOutcome=ABORTED reportedOutcome=COMMITTED");
        }
    }

    @Test
    void outcomeThatArrivesAfterTheBranchWasDroppedIsStillCompared() {
        try (Bank bank = Bank.start(coordinator, folder)) {
            TransactionId aborted = coordinator.transaction();
            prepare(bank, aborted);
            coordinator.send(bank.endpoint(), FakeCoordinator.abort(aborted, Bank.ID));
            TransactionId committed = coordinator.transaction();
            Member member = prepare(bank, committed);
            LiveBranch asking = bank.branches().find(committed).orElseThrow();
            coordinator.send(bank.endpoint(), FakeCoordinator.commit(committed, member));
            await().atMost(TIMEOUT).until(() -> bank.branches().all().isEmpty());

            bank.branches().expectCommit(aborted);
            asking.dispatch(new BranchEvent.OutcomeLearned(BranchEvent.LookupOutcome.ABORTED));

            awaitReport(aborted, "ROLLBACK");
            awaitReport(committed, "COMMIT");
        }
    }

    @Test
    void preCommittedBranchThatLooksUpAbortedAfterARestartStaysPreparedUntilItsDecisionIsDeleted() {
        TransactionId transaction = coordinator.transaction(Protocol.THREE_PHASE);
        coordinator.stubOutcome(transaction, Bank.ID, "PENDING");
        try (Bank bank = Bank.start(coordinator, folder)) {
            Message preCommit = new Message.PreCommit(transaction, Bank.ID, 3, List.of(prepare(bank, transaction)));
            assertThat(coordinator
                            .send(bank.endpoint(), preCommit)
                            .orElseThrow()
                            .type())
                    .isEqualTo("ACK");
        }
        coordinator.stubOutcome(transaction, Bank.ID, "ABORTED");

        try (Bank bank = Bank.start(coordinator, folder)) {
            awaitReport(transaction, "COMMIT");
            assertThat(bank.inDoubt()).isEqualTo(1);
            new JdbcTemplate(bank.bean(DataSource.class))
                    .update("DELETE FROM assent_known WHERE transaction_id = ?", transaction.toString());
        }

        try (Bank bank = Bank.start(coordinator, folder)) {
            await().atMost(TIMEOUT).until(() -> bank.hasRecord(transaction, "A"));
        }
    }
}
