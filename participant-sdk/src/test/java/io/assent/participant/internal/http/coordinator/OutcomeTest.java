package io.assent.participant.internal.http.coordinator;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static com.github.tomakehurst.wiremock.client.WireMock.matchingJsonPath;
import static com.github.tomakehurst.wiremock.client.WireMock.post;
import static com.github.tomakehurst.wiremock.client.WireMock.urlPathMatching;
import static io.assent.participant.internal.http.StubCoordinator.TRANSACTION;
import static io.assent.participant.internal.http.StubCoordinator.json;
import static io.assent.participant.internal.http.StubCoordinator.problem;
import static io.assent.participant.internal.http.StubCoordinator.view;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.tomakehurst.wiremock.http.Fault;
import com.github.tomakehurst.wiremock.stubbing.Scenario;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.OutcomeUnknownException;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ReasonView;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.UnexpectedRollbackException;
import tools.jackson.databind.JsonNode;

/** Tests how the client interprets the responses to commit, abort and lookup requests, and when it retries. */
class OutcomeTest extends TwoCoordinatorsFixture {

    private static final List<Member> NO_BRANCHES = List.of();

    @Nested
    class Commit {

        @Test
        void retriesCommitWhenTheResponseIsLost() {
            coordinator.onCommit(aResponse().withFault(Fault.EMPTY_RESPONSE));
            second.onCommit(aResponse().withFault(Fault.CONNECTION_RESET_BY_PEER));
            second.server()
                    .stubFor(post(urlPathMatching(".*/commit"))
                            .inScenario("commit")
                            .whenScenarioStateIs(Scenario.STARTED)
                            .willSetStateTo("again")
                            .willReturn(aResponse().withFault(Fault.EMPTY_RESPONSE)));
            second.server()
                    .stubFor(post(urlPathMatching(".*/commit"))
                            .inScenario("commit")
                            .whenScenarioStateIs("again")
                            .willReturn(json(200, view("COMMITTED", "COMMITTED"))));

            assertThat(both.commit(TRANSACTION, NO_BRANCHES, longDeadline()).outcome())
                    .isEqualTo("COMMITTED");
            assertThat(coordinator.requests()).isNotEmpty().containsOnly("commit");
        }

        @Test
        void retriesCommitWhileTheOutcomeIsPending() {
            coordinator
                    .server()
                    .stubFor(post(urlPathMatching(".*/commit"))
                            .inScenario("commit")
                            .whenScenarioStateIs(Scenario.STARTED)
                            .willSetStateTo("decided")
                            .willReturn(json(202, view("PREPARING", null))));
            coordinator
                    .server()
                    .stubFor(post(urlPathMatching(".*/commit"))
                            .inScenario("commit")
                            .whenScenarioStateIs("decided")
                            .willReturn(json(200, view("COMMITTING", "COMMITTED"))));

            assertThat(client.commit(TRANSACTION, NO_BRANCHES, longDeadline()).state())
                    .isEqualTo("COMMITTING");
            assertThat(coordinator.requests()).containsExactly("commit", "commit");
        }

        @Test
        @ExtendWith(OutputCaptureExtension.class)
        void warnsOfABranchThatHasNotAcknowledgedTheCommit(CapturedOutput output) {
            List<Map<String, String>> branches = List.of(
                    Map.of("participant", "done", "state", "COMMITTED"),
                    Map.of("participant", "down", "state", "PREPARED"));
            coordinator.onCommit(
                    json(200, Map.of("id", "t", "state", "COMMITTING", "outcome", "COMMITTED", "branches", branches)));

            client.commit(TRANSACTION, NO_BRANCHES, longDeadline());

            assertThat(output)
                    .contains("may appear later: transaction=t participant=down")
                    .doesNotContain("participant=done");
        }

        @Test
        void commitWithoutBranchesSendsABranchArrayAndABoundedWait() {
            client.commit(TRANSACTION, NO_BRANCHES, longDeadline());

            assertThat(coordinator.commitBody().path("branches").isArray()).isTrue();
            assertThat(Duration.parse(coordinator.commitBody().path("wait").asString()))
                    .isPositive()
                    .isLessThanOrEqualTo(Duration.ofSeconds(10));
        }

        @Test
        void sendsLaterCommitsToTheNodeInTheLeaderHeader() {
            coordinator.onCommit(json(200, view("COMMITTED", "COMMITTED")).withHeader("Assent-Leader", url(second)));
            second.onCommit(json(200, view("COMMITTED", "COMMITTED")).withHeader("Assent-Leader", url(second)));

            for (int i = 0; i < 6; i++) {
                both.commit(TRANSACTION, NO_BRANCHES, longDeadline());
            }

            assertThat(coordinator.requests()).hasSizeLessThanOrEqualTo(1);
            assertThat(second.requests()).hasSizeGreaterThanOrEqualTo(5);
        }

        @Test
        void followsAnUnconfiguredLeaderOnlyIfTheClusterListsThatNode() {
            coordinator.onCommit(json(200, view("COMMITTED", "COMMITTED")).withHeader("Assent-Leader", url(second)));
            client.commit(TRANSACTION, NO_BRANCHES, longDeadline());
            client.commit(TRANSACTION, NO_BRANCHES, longDeadline());
            assertThat(second.requests())
                    .as("requests to a node that the cluster has not listed")
                    .isEmpty();

            ClusterView.Node node = new ClusterView.Node("n2", url(second), "UP", null);
            coordinator.onAnything(json(200, new ClusterView(List.of(node), List.of(), "accept")));
            client.cluster(longDeadline());
            coordinator.server().resetMappings();
            coordinator.onCommit(json(200, view("COMMITTED", "COMMITTED")).withHeader("Assent-Leader", url(second)));
            client.commit(TRANSACTION, NO_BRANCHES, longDeadline());
            client.commit(TRANSACTION, NO_BRANCHES, longDeadline());

            assertThat(second.requests()).containsExactly("commit");
        }

        private static String url(StubCoordinator coordinator) {
            return coordinator.url() + "/";
        }

        @Test
        void abortedResponseThrowsWithTheReasonAndTheBranch() {
            coordinator.onCommit(problem(
                    ProblemType.TRANSACTION_ABORTED,
                    new ReasonView("VOTE_NO", "bank-b", "no such account", null),
                    null));

            assertThatThrownBy(() -> client.commit(TRANSACTION, NO_BRANCHES, longDeadline()))
                    .isInstanceOf(UnexpectedRollbackException.class)
                    .isInstanceOfSatisfying(TransactionAbortedException.class, aborted -> {
                        assertThat(aborted.reason().code()).isEqualTo(AbortReason.Code.VOTE_NO);
                        assertThat(aborted.branch()).isEqualTo("bank-b");
                        assertThat(aborted).hasMessageContaining("no such account");
                    });
        }

        @Test
        void abortedResponseWithAnUnknownReasonCodeStillThrowsAborted() {
            coordinator.onCommit(
                    problem(ProblemType.TRANSACTION_ABORTED, new ReasonView("SUNSPOTS", null, null, null), null));

            assertThatThrownBy(() -> client.commit(TRANSACTION, NO_BRANCHES, longDeadline()))
                    .isInstanceOf(TransactionAbortedException.class)
                    .hasMessageContaining("SUNSPOTS");
        }

        @Test
        void outcomeIsUnknownIfNoCoordinatorRespondsByTheDeadline() {
            coordinator.onCommit(aResponse().withFault(Fault.EMPTY_RESPONSE));

            assertThatThrownBy(() -> client.commit(TRANSACTION, NO_BRANCHES, shortDeadline()))
                    .isInstanceOf(TransactionSystemException.class)
                    .isInstanceOfSatisfying(OutcomeUnknownException.class, unknown -> {
                        assertThat(unknown.transaction()).isEqualTo(TRANSACTION);
                        assertThat(unknown.howToAsk())
                                .containsExactly(URI.create(coordinator.url() + "/v1/transactions/" + TRANSACTION));
                        assertThat(unknown).hasMessageContaining(TRANSACTION.toString());
                    });
        }

        @Test
        void outcomeIsUnknownIfTheTransactionRecordHasExpired() {
            coordinator.onCommit(problem(ProblemType.EXPIRED));

            assertThatThrownBy(() -> client.commit(TRANSACTION, NO_BRANCHES, longDeadline()))
                    .isInstanceOf(OutcomeUnknownException.class)
                    .hasMessageContaining("operator");
        }

        @Test
        void commitThrowsAbortedIfABranchMismatchResponseShowsAnAbortedTransaction() {
            coordinator.onCommit(problem(ProblemType.BRANCH_MISMATCH, null, view("ABORTED", "ABORTED")));

            assertThatThrownBy(() -> client.commit(TRANSACTION, NO_BRANCHES, longDeadline()))
                    .isInstanceOf(TransactionAbortedException.class);
        }
    }

    @Nested
    class Abort {

        @Test
        void abortReturnsCommittedIfTheTransactionHasAlreadyCommitted() {
            coordinator.onAbort(problem(ProblemType.ALREADY_COMMITTED));

            assertThat(client.abort(TRANSACTION, "no", longDeadline())).isEqualTo(Outcome.COMMITTED);
        }

        @Test
        void abortRequestIncludesTheReason() {
            assertThat(client.abort(TRANSACTION, "changed my mind", longDeadline()))
                    .isEqualTo(Outcome.ABORTED);

            assertThat(coordinator.abortBody().path("message").asString()).isEqualTo("changed my mind");
        }

        @Test
        void abortRequestShortensALongReason() {
            client.abort(TRANSACTION, "x".repeat(5_000), NO_BRANCHES, longDeadline());

            assertThat(coordinator.abortBody().path("message").asString()).hasSizeBetween(1_000, 1_024);
        }

        @Test
        void retriesAbortWithoutBranchesIfAnOlderCoordinatorRejectsThem() {
            coordinator
                    .server()
                    .stubFor(post(urlPathMatching(".*/abort"))
                            .withRequestBody(matchingJsonPath("$.branches"))
                            .willReturn(problem(ProblemType.INVALID_REQUEST)));

            List<Member> branches = List.of(Member.of("bank-a", "http://127.0.0.1:1/a"));
            assertThat(client.abort(TRANSACTION, "no", branches, longDeadline()))
                    .isEqualTo(Outcome.ABORTED);

            assertThat(coordinator.requests()).containsExactly("abort", "abort");
        }
    }

    @Test
    void lookupSendsAListOfBranchesAndReturnsTheirOutcomes() {
        coordinator.onAnything(json(
                200,
                new LookupAnswer(
                        List.of(new LookupAnswer.Item(TRANSACTION.toString(), "bank-a", "PENDING")), List.of())));

        LookupAnswer answer =
                client.lookup(List.of(new LookupRequest.Item(TRANSACTION.toString(), "bank-a")), longDeadline());

        assertThat(answer.outcomes().getFirst().outcome()).isEqualTo("PENDING");
        JsonNode request = StubCoordinator.JSON.readTree(
                coordinator.server().getAllServeEvents().getFirst().getRequest().getBody());
        assertThat(request.path("branches").path(0).path("branch").asString()).isEqualTo("bank-a");
    }

    @Test
    void clientLearnsFromTheClusterStatusThatEarlyVotesAreIgnored() {
        coordinator.onAnything(json(200, new ClusterView(List.of(), List.of(), "ignore")));
        assertThat(client.acceptsVotes()).isTrue();

        client.cluster(longDeadline());

        assertThat(client.acceptsVotes()).isFalse();
    }

    @Test
    void interruptStopsRetriesAndKeepsTheInterruptFlag() {
        coordinator.onAnything(problem(ProblemType.NO_QUORUM));
        Thread.currentThread().interrupt();
        try {
            assertThatThrownBy(() -> client.begin(BEGIN, longDeadline()))
                    .isInstanceOf(CoordinatorUnavailableException.class);
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }
}
