package io.assent.participant.internal.propagation;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.TransactionAbortedException;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.participant.internal.http.StubService;
import io.assent.participant.internal.http.coordinator.InitiatorFixture;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ReasonView;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.web.client.HttpClientErrorException;

/**
 * Tests the {@code Assent-Path} request header. A path is proven once a response on it has delivered a complete
 * {@code Assent-Branch} header in a committed transaction, which shows that no gateway drops that header.
 */
class ProvenPathTest extends InitiatorFixture {

    private static final String PROOF = ";by=\"bank-a\";route=\"1\";instance=\"i1\";at=\"http://127.0.0.1:1/a\"";
    private static final String PROVEN = "proven;route=\"1\";instance=\"i1\"";
    static final String ENDED = A + ";token=\"t\";calls=1, end" + PROOF;

    private List<String> sentPathHeaders() {
        return bankA.calls().stream()
                .map(call -> call.getHeader("Assent-Path").replaceFirst(";call=\\d+$", ""))
                .toList();
    }

    private void transfer() {
        template().execute(transaction -> call(bankA));
    }

    @Test
    void pathBecomesProvenAfterItsBranchHeaderArrivesAndTheTransactionCommits() {
        bankA.respondWithBranches(ENDED, A + ";token=\"t\";calls=2, end", ENDED);

        template().execute(transaction -> call(bankA) + call(bankA));
        transfer();

        assertThat(sentPathHeaders()).containsExactly("unproven", "unproven", PROVEN);
    }

    @Test
    void pathStaysUnprovenAfterAnAbortedTransaction() {
        bankA.respondWithBranches(ENDED);

        assertThatThrownBy(() -> template().execute(transaction -> {
                    call(bankA);
                    throw new IllegalStateException("changed its mind");
                }))
                .hasMessage("changed its mind");
        transfer();

        assertThat(sentPathHeaders()).containsExactly("unproven", "unproven");
    }

    @Test
    void pathStaysUnprovenIfTheBranchHeaderLacksTheEndMarker() {
        bankA.respondWithBranches(A + ";token=\"t\";calls=1");

        transfer();
        transfer();

        assertThat(sentPathHeaders()).containsExactly("unproven", "unproven");
    }

    @Test
    void branchHeaderWithoutEndMarkerIsAcceptedButResetsThePathToUnproven() {
        bankA.respondWithBranches(ENDED, A + ";token=\"t\";calls=1", ENDED);

        transfer();
        transfer();
        transfer();

        assertThat(sentPathHeaders()).containsExactly("unproven", PROVEN, "unproven");
        assertThat(coordinator.commitBody().path("branches")).hasSize(1);
    }

    @Test
    void successResponseWithoutBranchHeaderOnAProvenPathAborts() {
        bankA.respond(StubService.ok(ENDED), aResponse().withStatus(204), StubService.ok(ENDED));

        transfer();
        assertThatThrownBy(this::transfer)
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("lacks the header Assent-Branch");
        transfer();
        transfer();

        assertThat(sentPathHeaders()).containsExactly("unproven", PROVEN, "unproven", "unproven");
    }

    @Test
    void errorResponseWithoutBranchHeaderNeitherAbortsNorResetsThePath() {
        bankA.respond(StubService.ok(ENDED), aResponse().withStatus(401), StubService.ok(ENDED));
        transfer();

        template().execute(transaction -> {
            assertThatThrownBy(() -> call(bankA)).isInstanceOf(HttpClientErrorException.Unauthorized.class);
            return call(bankA);
        });

        assertThat(sentPathHeaders()).containsExactly("unproven", PROVEN, PROVEN);
    }

    @Test
    void writeWithoutABranchNeedsNoProofButLaterResponsesNeedTheHeader() {
        bankA.respond(StubService.ok("end" + PROOF), aResponse());
        transfer();

        assertThatThrownBy(this::transfer).hasMessageContaining("lacks the header Assent-Branch");

        assertThat(sentPathHeaders()).containsExactly("unproven", "unproven");
    }

    @Test
    void serviceOfAnEarlierReleaseGetsAnUnnamedProofUntilAnUpgradedInstanceResponds() {
        String earlier = A + ";token=\"t\";calls=1, end";
        bankA.respondWithBranches(earlier, ENDED, earlier);

        for (int i = 0; i < 4; i++) {
            transfer();
        }

        assertThat(sentPathHeaders()).containsExactly("unproven", "proven", PROVEN, PROVEN);
    }

    @Test
    void pathThatLeadsToTwoServicesStaysUnproven() {
        bankA.respondWithBranches(ENDED, B + ", end" + PROOF.replace("bank-a", "bank-b"), ENDED);

        template().execute(transaction -> call(bankA) + call(bankA));
        transfer();
        transfer();

        assertThat(sentPathHeaders()).containsOnly("unproven");
    }

    @Test
    void responseOfAnotherServiceRevokesTheProofAtEachCurrentInstance_L9() {
        String second = ENDED.replace("i1", "i2").replace(":1/a", ":2/a");
        String restarted = ENDED.replace("i1", "i3");
        bankA.respondWithBranches(ENDED, second, restarted, B);

        for (int i = 0; i < 4; i++) {
            coordinator.server().resetRequests();
            transfer();
        }

        assertThat(sentPathHeaders().getLast()).isEqualTo(PROVEN.replace("i1", "i3 i2"));
        assertThat(coordinator.requests()).containsExactly("begin", "begin", "commit", "begin", "commit", "commit");
    }

    @Test
    void readOnAProvenPathAcceptsACachedResponseWithoutTheHeader() {
        bankA.respond(StubService.ok(ENDED), aResponse().withHeader("Age", "3"));

        for (int i = 0; i < 3; i++) {
            template()
                    .execute(transaction ->
                            http.get().uri(bankA.url()).retrieve().toBodilessEntity());
        }

        assertThat(sentPathHeaders()).containsExactly("unproven", PROVEN, "unproven");
    }

    @Test
    void abortExceptionReportsBothCountsIfAServiceRanMoreCallsThanResponsesArrived() {
        bankA.respondWithBranches(A + ";token=\"t\";calls=2, end");
        coordinator.onCommit(StubCoordinator.problem(
                ProblemType.TRANSACTION_ABORTED, new ReasonView("VOTE_NO", "bank-a", "other work"), null));

        assertThatThrownBy(this::transfer)
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining(
                        "other work. bank-a executed 2 calls, but the initiator received responses to only 1");
    }

    @ParameterizedTest
    @CsvSource({
        "/accounts/17/debit, , POST http://bank/accounts/*/debit",
        "/v2/accounts/3f2b-77/debit, , POST http://bank/v2/accounts/*/debit",
        "/accounts/alice/debit, , POST http://bank/accounts/alice/debit",
        "/accounts/alice/debit, /accounts/{id}/debit?dry={dry}, POST http://bank/accounts/*/debit",
        "/base/accounts/alice/debit, accounts/{id}/debit, POST http://bank/base/accounts/*/debit",
        "/accounts, http://{host}/accounts, POST http://bank/accounts",
        "'', , POST http://bank"
    })
    void idsAndTemplateVariablesInAPathAreNormalizedToWildcards(String path, String template, String name) {
        assertThat(CallPath.of("POST", URI.create("http://bank" + path), template))
                .isEqualTo(name);
    }

    @Test
    void callsWithTheSameUriTemplateShareAProvenPath() {
        bankA.respondWithBranches(ENDED);

        for (String account : List.of("alice", "bob")) {
            template()
                    .execute(transaction -> http.post()
                            .uri(bankA.url() + "/accounts/{id}", account)
                            .retrieve()
                            .body(String.class));
        }

        assertThat(sentPathHeaders()).containsExactly("unproven", PROVEN);
    }

    @Test
    void provenPathsExpireAndAreEvictedAtTheSizeLimit() {
        ProvenPaths forgetful = new ProvenPaths(Duration.ZERO);
        forgetful.add("a", null, false);
        assertThat(forgetful.expect("a").header()).isFalse();

        ProvenPaths paths = new ProvenPaths(Duration.ofHours(1));
        for (int i = 0; i <= ProvenPaths.LIMIT; i++) {
            paths.add("path " + i, null, false);
        }
        assertThat(paths.expect("path 0").header()).isFalse();
        assertThat(paths.expect("path 1").header()).isTrue();
    }
}
