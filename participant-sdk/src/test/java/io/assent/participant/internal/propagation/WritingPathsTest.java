package io.assent.participant.internal.propagation;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.TransactionAbortedException;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.participant.internal.http.StubService;
import io.assent.participant.internal.http.coordinator.InitiatorFixture;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ReasonView;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.web.client.HttpClientErrorException;

/** Tests that a caller notices a write whose request has lost its headers, on a path that has led to a participant. */
@SystemTest
class WritingPathsTest extends InitiatorFixture {

    private static final String ENDED = A + ";token=\"t\";calls=1, end";

    private void transfer() {
        template().execute(transaction -> call(bankA));
    }

    private void assertCommits(int transactions) {
        assertThat(coordinator.requests()).filteredOn("commit"::equals).hasSize(transactions);
    }

    @Test
    void everyCallSendsTheSamePathHeader() {
        bankA.respondWithBranches(ENDED + ";by=\"bank-a\";route=\"1\";instance=\"i1\";at=\"http://127.0.0.1:1/a\"");

        transfer();
        transfer();

        assertThat(bankA.calls())
                .extracting(call -> call.getHeader("Assent-Path"))
                .containsExactly("unproven", "unproven");
    }

    @Test
    void successWithoutTheHeaderAbortsOnceEvenIfThePathAlternatesBetweenServices() {
        bankA.respond(StubService.ok(ENDED), aResponse(), StubService.ok(ENDED), aResponse());
        transfer();

        assertThatThrownBy(this::transfer)
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("lacks the header Assent-Branch");
        transfer();
        transfer();

        assertCommits(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"end", A + ";calls=1"})
    void headerWithoutABranchOrWithoutTheEndMarkerNeedNotBeRepeated(String header) {
        bankA.respond(StubService.ok(header), aResponse());

        transfer();
        transfer();

        assertCommits(2);
    }

    @Test
    void pathIsNoLongerCheckedAfterAHeaderWithoutTheEndMarker() {
        bankA.respond(StubService.ok(ENDED), StubService.ok(A + ";calls=1"), aResponse());

        transfer();
        transfer();
        transfer();

        assertCommits(3);
    }

    @Test
    void errorResponseWithoutTheHeaderNeitherAbortsNorEndsTheCheck() {
        bankA.respond(StubService.ok(ENDED), aResponse().withStatus(401), aResponse());
        transfer();

        template()
                .executeWithoutResult(transaction -> assertThatThrownBy(() -> call(bankA))
                        .isInstanceOf(HttpClientErrorException.Unauthorized.class));

        assertCommits(2);
        assertThatThrownBy(this::transfer).hasMessageContaining("lacks the header Assent-Branch");
    }

    @Test
    void readWithoutTheHeaderNeverAborts() {
        bankA.respond(StubService.ok(ENDED), aResponse());

        for (int i = 0; i < 2; i++) {
            template()
                    .execute(transaction ->
                            http.get().uri(bankA.url()).retrieve().toBodilessEntity());
        }

        assertCommits(2);
    }

    @Test
    void abortExceptionReportsBothCountsIfAServiceRanMoreCallsThanResponsesArrived() {
        bankA.respondWithBranches(A + ";token=\"t\";calls=2, end");
        coordinator.onCommit(StubCoordinator.problem(
                ProblemType.TRANSACTION_ABORTED, new ReasonView("VOTE_NO", "bank-a", "other work", null), null));

        assertThatThrownBy(this::transfer)
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining(
                        "other work. bank-a executed 2 calls, but the initiator received responses to only 1");
    }

    @Test
    void callsWithTheSameUriTemplateShareAPath() {
        bankA.respond(StubService.ok(ENDED), aResponse());
        Consumer<String> credit = account -> template()
                .execute(transaction -> http.post()
                        .uri(bankA.url() + "/accounts/{id}", account)
                        .retrieve()
                        .body(String.class));
        credit.accept("alice");

        assertThatThrownBy(() -> credit.accept("bob")).hasMessageContaining("/accounts/* lacks the header");
    }

    @Test
    void removedPathCanBeAddedAgainAfterThePause() {
        WritingPaths paths = new WritingPaths(Duration.ZERO);
        paths.add("a");
        paths.remove("a");
        assertThat(paths.contains("a")).isFalse();

        paths.add("a");

        assertThat(paths.contains("a")).isTrue();
    }

    @Test
    void leastRecentlyUsedPathIsEvictedAtTheLimit() {
        WritingPaths paths = new WritingPaths(Duration.ofHours(1));
        for (int i = 0; i <= WritingPaths.LIMIT; i++) {
            paths.add("path " + i);
        }

        assertThat(paths.contains("path 0")).isFalse();
        assertThat(paths.contains("path 1")).isTrue();
    }
}
