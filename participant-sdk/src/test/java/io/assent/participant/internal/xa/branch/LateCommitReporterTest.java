package io.assent.participant.internal.xa.branch;

import static com.github.tomakehurst.wiremock.client.WireMock.noContent;
import static com.github.tomakehurst.wiremock.client.WireMock.post;
import static com.github.tomakehurst.wiremock.client.WireMock.postRequestedFor;
import static com.github.tomakehurst.wiremock.client.WireMock.urlEqualTo;
import static com.github.tomakehurst.wiremock.client.WireMock.urlPathMatching;
import static io.assent.participant.internal.http.StubCoordinator.problem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.github.tomakehurst.wiremock.client.ResponseDefinitionBuilder;
import io.assent.participant.internal.resource.Ledger;
import io.assent.participant.internal.xa.engine.EngineEnvironment;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.message.Message;
import io.assent.protocol.participant.BranchCondition;
import io.assent.protocol.participant.ParticipantBranch;
import io.assent.protocol.participant.PendingOperation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** Tests that a service reports each commit that an operator's resolution may have preceded. */
@Tag("P17")
@SystemTest
class LateCommitReporterTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final String EARLY_LOOKUP = "assent.participant.lookup.after=200ms";
    private static final String STORED = "assent_meta WHERE meta_key LIKE 'late-commit:%'";

    @TempDir
    private Path folder;

    @AutoClose
    private final FakeCoordinator coordinator = new FakeCoordinator(79);

    private static void reportNow(Bank bank) {
        new LateCommitReporter(
                        bank.branches(),
                        bank.bean(Ledger.class),
                        bank.bean(EngineEnvironment.class).lateCommits())
                .report();
    }

    private void respondToReportsWith(ResponseDefinitionBuilder response) {
        coordinator.server().stubFor(post(urlPathMatching(".*/late-commits")).willReturn(response));
    }

    private void awaitReport(Object transaction) {
        String url = "/v1/transactions/" + transaction + "/late-commits?participant=" + Bank.ID;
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

    @Test
    void commitWithoutACoordinatorIsReportedAfterARestart() {
        TransactionId transaction = coordinator.transaction(Protocol.THREE_PHASE);
        respondToReportsWith(problem(ProblemType.FORBIDDEN));
        try (Bank bank =
                Bank.start(coordinator, folder, ThreePhaseBankTest.ShortLookupApplication.class, EARLY_LOOKUP)) {
            List<Member> members = List.of(prepare(bank, transaction));
            coordinator.send(bank.endpoint(), new Message.PreCommit(transaction, Bank.ID, 3, members));
            await().atMost(TIMEOUT).until(() -> bank.committed("a"));
            assertThat(bank.count(STORED)).isEqualTo(1);
        }
        coordinator.server().resetRequests();
        respondToReportsWith(noContent());

        try (Bank bank = Bank.start(coordinator, folder)) {
            awaitReport(transaction);
            await().atMost(TIMEOUT).until(() -> bank.count(STORED) == 0);
        }
    }

    @Test
    void commitAfterALookupStaysStoredWhileTheCoordinatorsLackTheRouteUntilItExpires() {
        TransactionId transaction = coordinator.transaction();
        respondToReportsWith(problem(ProblemType.NOT_FOUND));
        try (Bank bank = Bank.start(coordinator, folder, EARLY_LOOKUP)) {
            prepare(bank, transaction);
            coordinator.stubOutcome(transaction, Bank.ID, "COMMITTED");

            awaitReport(transaction);
            reportNow(bank);
            assertThat(bank.committed("a")).isTrue();
            assertThat(bank.count(STORED)).isEqualTo(1);

            bank.bean(Ledger.class).advance(transaction.toString());
            await().atMost(TIMEOUT).until(() -> {
                reportNow(bank);
                return bank.count(STORED) == 0;
            });
        }
    }

    @Test
    void reportsALateCommitThatAnotherInstanceHasStored() {
        respondToReportsWith(noContent());
        try (Bank bank = Bank.start(coordinator, folder)) {
            new ResourceDatabasePopulator(new ClassPathResource("stored/late-commit.sql"))
                    .execute(bank.bean(DataSource.class));

            reportNow(bank);

            awaitReport("0006mpbvvv4j81d50000008000000frbj7u2u1th");
        }
    }

    @Test
    void onlyAPromptMessageCausesACommitThatIsNotLate() {
        TransactionId transaction = coordinator.transaction();
        ParticipantBranch told = committing(
                transaction,
                new PendingOperation.IncomingMessage(
                        FakeCoordinator.commit(transaction, Member.of(Bank.ID, "http://127.0.0.1:1"))));

        assertThat(LateCommitReporter.isLate(told, Duration.ZERO)).isFalse();
        assertThat(LateCommitReporter.isLate(told, LateCommitReporter.LATE)).isTrue();
        assertThat(List.of(new PendingOperation.Learned(true), new PendingOperation.FailedLookup(false)))
                .allMatch(cause -> LateCommitReporter.isLate(committing(transaction, cause), Duration.ZERO));
    }

    private static ParticipantBranch committing(TransactionId transaction, PendingOperation.Cause cause) {
        PendingOperation operation = new PendingOperation(PendingOperation.Stage.COMMITTING, cause, 1, 0);
        return new ParticipantBranch(
                transaction,
                Bank.ID,
                new BranchCondition.Prepared(null, false, 1),
                operation,
                1,
                List.of(),
                false,
                false,
                null);
    }
}
