package io.assent.participant.internal.propagation;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static io.assent.participant.internal.http.StubService.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.github.tomakehurst.wiremock.http.Fault;
import com.github.tomakehurst.wiremock.verification.LoggedRequest;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.LastCall;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.participant.internal.http.StubService;
import io.assent.participant.internal.http.coordinator.InitiatorFixture;
import io.assent.participant.internal.state.TransactionContextAccessor;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.Headers;
import io.micrometer.context.ContextSnapshotFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.HttpServerErrorException;
import org.springframework.web.client.ResourceAccessException;
import org.springframework.web.client.RestClient;
import tools.jackson.databind.JsonNode;

/** Tests how an initiator writes the propagation headers of a call and handles those of the response. */
@Tag("L8")
@SystemTest
class PropagationTest extends InitiatorFixture {

    @Test
    void callCarriesTheTransactionItsProtocolTheCoordinatorsAndTheTimeLeft() {
        bankA.respondWithBranches(A + ";token=\"t\";calls=1");

        template().execute(transaction -> call(bankA));

        LoggedRequest call = bankA.calls().getFirst();
        assertThat(call.getHeader("Assent-Transaction")).isEqualTo(StubCoordinator.TRANSACTION.toString());
        assertThat(call.getHeader("Assent-Protocol")).isEqualTo("TWO_PHASE");
        assertThat(call.getHeader("Assent-Coordinator"))
                .isEqualTo(coordinator.url().toString());
        assertThat(Duration.parse(call.getHeader("Assent-Timeout")))
                .isPositive()
                .isLessThanOrEqualTo(TIMEOUT);
        assertThat(call.containsHeader("Assent-Branches")).isFalse();
        assertThat(call.containsHeader("Assent-Prepare")).isFalse();
        assertThat(call.getBodyAsString()).isEqualTo("5.00");
    }

    @Test
    void callOutsideATransactionHasNoAssentHeaders() {
        bankA.respondWithoutBranches();

        call(bankA);

        assertThat(bankA.calls().getFirst().getAllHeaderKeys())
                .noneMatch(name -> name.regionMatches(true, 0, "assent-", 0, 7));
        assertThat(coordinator.requests()).isEmpty();
    }

    @Test
    void callSendsTheBranchTokensOfAllEarlierResponses() {
        bankA.respondWithBranches(
                "\"bank-a.files\";endpoint=\"http://127.0.0.1:1/f\";token=\"f1\";calls=1, " + A
                        + ";token=\"k3\";calls=1",
                A + ";token=\"k3\";calls=2");
        bankB.respondWithBranches(B + ";token=\"other\";calls=1");

        template().execute(transaction -> call(bankB) + call(bankA) + call(bankA));

        String ofBankB = "\"bank-b\";token=\"other\";endpoint=\"http://127.0.0.1:1/b\"";
        assertThat(bankB.calls().getFirst().containsHeader("Assent-Branches")).isFalse();
        assertThat(bankA.calls().get(0).getHeader("Assent-Branches")).isEqualTo(ofBankB);
        assertThat(bankA.calls().get(1).getHeader("Assent-Branches"))
                .isEqualTo("\"bank-a\";token=\"k3\";endpoint=\"http://127.0.0.1:1/a\","
                        + " \"bank-a.files\";token=\"f1\";endpoint=\"http://127.0.0.1:1/f\", " + ofBankB);
    }

    @Test
    void branchesHeaderIsOmittedAboveFourKilobytes() {
        StringBuilder members = new StringBuilder(A + ";token=\"k3\";calls=1");
        for (int i = 0; i < 80; i++) {
            members.append(", \"bank-").append(i).append("\";endpoint=\"http://127.0.0.1:1/\";token=\"");
            members.append("x".repeat(50)).append("\";calls=1");
        }
        bankA.respondWithBranches(members.toString());

        template().execute(transaction -> call(bankA) + call(bankA));

        assertThat(bankA.calls().get(1).containsHeader("Assent-Branches")).isFalse();
    }

    @Test
    void prepareHeaderIsSentOnlyInTwoPhaseCommit() {
        bankA.respondWithBranches(A + ";calls=1;vote=yes");

        template().execute(transaction -> lastCall());
        template().withProtocol(Protocol.THREE_PHASE).execute(transaction -> lastCall());

        assertThat(bankA.calls().get(0).getHeader("Assent-Prepare")).isEqualTo("now");
        assertThat(bankA.calls().get(1).containsHeader("Assent-Prepare")).isFalse();
    }

    private String lastCall() {
        return http.post().uri(bankA.url()).headers(LastCall::mark).retrieve().body(String.class);
    }

    @Test
    void micrometerPropagatesTheTransactionToOtherThreads() throws Exception {
        bankA.respondWithBranches(A + ";calls=1");
        assertThat(TransactionContextAccessor.KEY).isNotEmpty();
        try (ExecutorService other = Executors.newSingleThreadExecutor()) {
            template()
                    .execute(transaction -> CompletableFuture.supplyAsync(
                                    () -> call(bankA),
                                    ContextSnapshotFactory.builder()
                                            .build()
                                            .captureAll()
                                            .wrapExecutor(other))
                            .join());
            assertThat(CompletableFuture.supplyAsync(() -> TransactionContext.current() == null, other)
                            .join())
                    .isTrue();
        }

        assertThat(coordinator.commitBody().path("branches")).hasSize(1);
    }

    @Test
    void callAfterTheTransactionHasEndedIsSentWithAMarkInItsPlace() {
        TransactionContext[] ended = new TransactionContext[1];
        bankA.respondWithBranches(A + ";calls=1");
        template().execute(transaction -> {
            ended[0] = transaction;
            return call(bankA);
        });

        TransactionContext.Scope bound = ended[0].bind();
        try {
            call(bankA);
        } finally {
            bound.close();
        }
        assertThat(bankA.calls()).hasSize(2);
        assertThat(bankA.calls().getLast().getAllHeaderKeys())
                .filteredOn(name -> name.startsWith("Assent-"))
                .containsExactly(Headers.UNPROPAGATED);
    }

    @Test
    void callAfterTheDeadlineIsNotSent() {
        assertThatThrownBy(() -> template().withTimeout(Duration.ofMillis(100)).execute(transaction -> {
                    transaction.id(); // Begins the transaction, which sets its deadline.
                    await().atMost(TIMEOUT).until(transaction.deadline()::isOver);
                    return call(bankA);
                }))
                .hasMessageContaining("has timed out");
        assertThat(bankA.calls()).isEmpty();
        assertThat(coordinator.requests()).contains("abort").doesNotContain("commit");
    }

    @Nested
    class BranchHeader {

        @Test
        void repeatedAndCommaSeparatedBranchHeadersAreEquivalent() {
            bankA.respond(ok(A + ";calls=1", B + ";calls=1"));
            template().execute(transaction -> call(bankA));
            JsonNode lines = coordinator.commitBody().path("branches");
            coordinator.server().resetRequests();

            bankA.respond(ok(A + ";calls=1," + B + ";calls=1"));
            template().execute(transaction -> call(bankA));

            assertThat(coordinator.commitBody().path("branches")).isEqualTo(lines);
            assertThat(lines).hasSize(2);
        }

        @Test
        void branchHeaderParametersAreCopiedToTheCommitRequest() {
            bankA.respondWithBranches(A + ";fallback=\"http://127.0.0.1:2/a\";protocols=\"TWO_PHASE THREE_PHASE\""
                    + ";token=\"k3\";calls=1;one-phase;later=?0");

            template().execute(transaction -> call(bankA));

            JsonNode branch = coordinator.commitBody().path("branches").path(0);
            assertThat(branch).isEqualTo(StubCoordinator.JSON.readTree("""
                    {"participant":"bank-a","endpoint":"http://127.0.0.1:1/a",
                     "fallbackEndpoint":"http://127.0.0.1:2/a","protocols":["TWO_PHASE","THREE_PHASE"],
                     "onePhase":true,"token":"k3","calls":1}"""));
        }

        @ParameterizedTest
        @ValueSource(
                strings = {
                    "bank-a;endpoint=\"http://127.0.0.1:1/a\"",
                    "\"bank-a\"",
                    "\"bank-a\";endpoint=7",
                    "\"bank a\";endpoint=\"http://127.0.0.1:1/a\"",
                    "\"bank-a\";endpoint=\"http://127.0.0.1:1/a\";vote=maybe",
                    "\"bank-a\";endpoint=\"http://127.0.0.1:1/a\";calls=-1",
                    "\"bank-a\";endpoint=\"http://127.0.0.1:1/a\";seen=0",
                    "\"bank-a\";endpoint=\"http://127.0.0.1:1/a",
                    "(\"bank-a\")"
                })
        void malformedBranchHeaderAbortsTheTransaction(String field) {
            bankA.respondWithBranches(field);

            assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                    .isInstanceOf(TransactionAbortedException.class)
                    .hasMessageContaining("has an invalid Assent-Branch header");
            assertThat(coordinator.requests()).containsExactly("begin", "abort");
        }

        @Test
        void conflictingEndpointsOfOneParticipantAbortTheTransaction() {
            bankA.respondWithBranches(A + ";calls=1", "\"bank-a\";endpoint=\"http://127.0.0.1:1/other\";calls=2");

            assertAborts(AbortReason.Code.BRANCH_MISMATCH);
        }

        @Test
        void conflictingTokensOfOneParticipantAbortTheTransaction_L8() {
            bankA.respondWithBranches(A + ";token=\"k3\";calls=1", A + ";token=\"k4\";calls=1");

            assertAborts(AbortReason.Code.BRANCH_MISMATCH);
        }

        @Test
        void responseThatVotesNoAbortsTheTransaction() {
            bankA.respondWithBranches(A + ";calls=1", A + ";calls=2;vote=no");

            assertAborts(AbortReason.Code.VOTE_NO);
        }

        private void assertAborts(AbortReason.Code code) {
            assertThatThrownBy(() -> template().execute(transaction -> call(bankA) + call(bankA)))
                    .isInstanceOfSatisfying(TransactionAbortedException.class, aborted -> {
                        assertThat(aborted.reason().code()).isEqualTo(code);
                        assertThat(aborted.branch()).isEqualTo("bank-a");
                        assertThat(aborted.transaction()).isEqualTo(StubCoordinator.TRANSACTION);
                    });
            assertThat(coordinator.requests()).containsExactly("begin", "abort");
        }

        @Test
        void commitRequestCountsDirectAndIndirectResponsesPerBranch_L8() {
            bankA.respondWithBranches(A + ";token=\"k3\";calls=1", A + ";token=\"k3\";calls=2");
            bankB.respondWithBranches(B + ";token=\"b\";calls=1, " + A + ";token=\"k3\";calls=5;seen=3");

            template().execute(transaction -> call(bankA) + call(bankB) + call(bankA));

            JsonNode branches = coordinator.commitBody().path("branches");
            assertThat(branches.path(0).path("participant").asString()).isEqualTo("bank-a");
            assertThat(branches.path(0).path("calls").asInt()).isEqualTo(5);
            assertThat(branches.path(1).path("calls").asInt()).isEqualTo(1);
        }

        @Test
        void commitRequestIncludesAVoteIfEveryResponseOfTheBranchArrived_L8() {
            bankA.respondWithBranches(A + ";calls=1", A + ";calls=2;vote=yes");
            bankB.respondWithBranches(B + ";calls=1;vote=read-only");

            template().execute(transaction -> call(bankA) + call(bankA) + call(bankB));

            JsonNode branches = coordinator.commitBody().path("branches");
            assertThat(branches.path(0).path("vote").asString()).isEqualTo("YES");
            assertThat(branches.path(1).path("vote").asString()).isEqualTo("READ_ONLY");
        }

        @Test
        void commitRequestOmitsAVoteIfAResponseOfTheBranchIsMissing_L8() {
            bankA.respondWithBranches(A + ";calls=2;vote=yes");

            template().execute(transaction -> call(bankA));

            JsonNode branch = coordinator.commitBody().path("branches").path(0);
            assertThat(branch.has("vote")).isFalse();
            assertThat(branch.path("calls").asInt()).isEqualTo(1);
        }

        @Test
        void branchReportedInAnErrorResponseIsIncludedInTheCommit() {
            bankA.respond(aResponse().withStatus(422).withHeader("Assent-Branch", A + ";calls=1"));

            template().execute(transaction -> {
                assertThatThrownBy(() -> call(bankA)).isInstanceOf(HttpClientErrorException.class);
                return "went on";
            });

            assertThat(coordinator.commitBody().path("branches")).hasSize(1);
        }
    }

    @Nested
    class LostResponses {

        @ParameterizedTest
        @EnumSource(
                value = Fault.class,
                names = {"EMPTY_RESPONSE", "CONNECTION_RESET_BY_PEER"})
        void callWithoutAResponseMakesTheTransactionRollbackOnly(Fault fault) {
            bankA.respond(aResponse().withFault(fault));

            assertThatThrownBy(() -> template().execute(transaction -> {
                        assertThatThrownBy(() -> call(bankA)).isInstanceOf(ResourceAccessException.class);
                        return "swallowed";
                    }))
                    .isInstanceOf(TransactionAbortedException.class)
                    .hasMessageContaining("without a response");
            assertThat(coordinator.requests()).containsExactly("begin", "abort");
        }

        @Test
        void readTimeoutAbortsTheTransactionEvenIfARetrySucceeds() throws IOException {
            bankA.respondWithBranches(A + ";calls=2");
            ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
            URI silentUrl = URI.create("http://127.0.0.1:" + silent.getLocalPort());
            AtomicBoolean firstAttempt = new AtomicBoolean(true);
            RestClient retrying = http.mutate()
                    .requestFactory((url, method) -> firstAttempt.getAndSet(false)
                            ? requestFactory(Duration.ofMillis(200)).createRequest(silentUrl, method)
                            : requestFactory(TIMEOUT).createRequest(url, method))
                    .requestInterceptors(all -> all.addFirst((request, body, execution) -> {
                        try {
                            return execution.execute(request, body);
                        } catch (IOException e) {
                            return execution.execute(request, body);
                        }
                    }))
                    .build();

            try (silent) {
                assertThatThrownBy(() -> template()
                                .execute(transaction -> retrying.post()
                                        .uri(bankA.url())
                                        .retrieve()
                                        .body(String.class)))
                        .isInstanceOf(TransactionAbortedException.class)
                        .hasMessageContaining("without a response");
            }
        }

        @Test
        void lostResponseDoesNotAbortIfCallsAreDeclaredRepeatable() {
            bankA.respond(aResponse().withFault(Fault.EMPTY_RESPONSE), ok(A + ";calls=1"));

            template().withRepeatableCalls().execute(transaction -> {
                assertThatThrownBy(() -> call(bankA)).isInstanceOf(ResourceAccessException.class);
                return call(bankA);
            });

            assertThat(coordinator.requests()).containsExactly("begin", "commit");
        }

        @Test
        void lostResponseOfAGetRequestDoesNotAbort() {
            bankA.respond(aResponse().withFault(Fault.RANDOM_DATA_THEN_CLOSE));

            template()
                    .execute(transaction -> assertThatThrownBy(
                                    () -> http.get().uri(bankA.url()).retrieve().toBodilessEntity())
                            .isInstanceOf(ResourceAccessException.class));

            assertThat(coordinator.requests()).containsExactly("begin", "commit");
        }

        @Test
        void refusedConnectionDoesNotAbortTheTransaction() {
            bankB.respondWithBranches(B + ";calls=1");
            StubService gone = new StubService();
            gone.close();

            template().execute(transaction -> {
                assertThatThrownBy(() -> call(gone)).isInstanceOf(ResourceAccessException.class);
                return call(bankB);
            });

            assertThat(coordinator.requests()).containsExactly("begin", "commit");
        }

        @Test
        void callIsNotRetriedAfterA503WithRetryAfter() {
            bankA.respond(aResponse().withStatus(503).withHeader("Retry-After", "0"));

            assertThatThrownBy(() -> template().execute(transaction -> call(bankA)))
                    .isInstanceOf(HttpServerErrorException.class);

            assertThat(bankA.calls()).hasSize(1);
        }
    }
}
