package io.assent.participant.internal.propagation;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static io.assent.participant.internal.http.StubCoordinator.TRANSACTION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.github.tomakehurst.wiremock.http.Fault;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.http.coordinator.InitiatorFixture;
import io.assent.participant.internal.state.BranchField;
import io.assent.participant.internal.state.BranchMember;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LiveMember;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.participant.internal.transaction.TransactionReceiver;
import io.assent.participant.internal.transaction.http.TransactionFilter;
import io.assent.protocol.SystemTest;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ProblemType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.http.HttpStatus;
import org.springframework.mock.web.MockFilterChain;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.web.server.ResponseStatusException;

/** Tests how a called service reads the propagation headers and reports its own and its downstream branches. */
@SystemTest
class TransactionFilterTest extends MiddleServiceFixture {

    @Test
    void requestWithoutATransactionGetsNoContextAndNoBranchHeader() throws Exception {
        behaviour.work = response -> assertThat(TransactionContext.current()).isNull();

        HttpResponse<String> answer = post("/work", "");

        assertThat(answer.statusCode()).isEqualTo(200);
        assertThat(answer.headers().firstValue("Assent-Branch")).isEmpty();
    }

    @Test
    void requestThatOpensNoBranchGetsNoBranchHeader() throws Exception {
        behaviour.work = response -> {};

        assertThat(inTransaction("/work").headers().firstValue("Assent-Branch")).isEmpty();
        assertThat(coordinatorRequests()).doesNotContain("abort");
    }

    @Test
    void requestHeadersPopulateTheTransactionContext() throws Exception {
        behaviour.work = response -> {
            assertThat(current().id()).isEqualTo(TRANSACTION);
            assertThat(current().timeLeft()).isPositive().isLessThanOrEqualTo(Duration.ofMinutes(1));
            assertThat(ContextState.of(current()).receivedCall()).hasValueSatisfying(call -> {
                assertThat(call.prepareNow()).isTrue();
                assertThat(call.live()).containsExactly(new LiveMember("middle", "m1", null));
            });
        };

        HttpResponse<String> answer = post(
                "/work",
                "",
                "Assent-Transaction",
                TRANSACTION.toString(),
                "Assent-Timeout",
                "PT1M",
                "Assent-Prepare",
                "now",
                "Assent-Branches",
                "\"middle\";token=\"m1\"");

        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    }

    @Test
    void malformedTransactionIdIsABadRequest() throws Exception {
        assertRefused(
                post("/work", "", "Assent-Transaction", "nonsense"), ProblemType.MALFORMED_ID, "Assent-Transaction");
    }

    @ParameterizedTest
    @CsvSource({"Assent-Timeout, 20", "Assent-Timeout, -PT1S", "Assent-Timeout, PT25H", "Assent-Branches, ("})
    void requestWithAMalformedPropagationHeaderIsRejectedWithTheHeaderName(String header, String value)
            throws Exception {
        HttpResponse<String> answer = post("/work", "", "Assent-Transaction", TRANSACTION.toString(), header, value);

        assertRefused(answer, ProblemType.INVALID_REQUEST, header);
    }

    private static void assertRefused(HttpResponse<String> answer, ProblemType type, String header) {
        assertThat(answer.statusCode()).isEqualTo(400);
        assertThat(answer.headers().firstValue("Content-Type")).hasValue("application/problem+json");
        assertThat(answer.body()).contains(type.urn()).contains(header);
    }

    @ParameterizedTest
    @CsvSource({"client", "template"})
    void responseReportsDownstreamBranchesWithTheirResponseCounts_L8(String kind) throws Exception {
        DOWNSTREAM.respondWithBranches(B + ";token=\"b\";calls=3", B + ";token=\"b\";calls=4;vote=yes");
        behaviour.work = response -> {
            ContextState.of(current())
                    .answered(
                            "http://elsewhere",
                            BranchField.readAnswer(List.of(B + ";token=\"b\";calls=2;seen=2"))
                                    .members());
            ContextState.of(current()).reportOwn(LOCAL_BRANCH);
        };

        HttpResponse<String> answer =
                post("/behind", kind, "Assent-Transaction", TRANSACTION.toString(), "Content-Type", "text/plain");

        assertThat(DOWNSTREAM.calls().getLast().getHeader("Assent-Transaction")).isEqualTo(TRANSACTION.toString());
        assertThat(members(answer))
                .extracting(
                        BranchMember::participant,
                        BranchMember::seen,
                        m -> m.member().calls())
                .containsExactlyInAnyOrder(tuple("bank-b", 3, 3), tuple("middle", 1, 1));
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void errorResponseIncludesTheBranchHeader(boolean handled) throws Exception {
        behaviour.work = response -> {
            ContextState.of(current()).reportOwn(LOCAL_BRANCH);
            if (handled) {
                throw new ResponseStatusException(HttpStatus.UNPROCESSABLE_CONTENT);
            }
            throw new IllegalStateException("a bug");
        };

        HttpResponse<String> answer = inTransaction("/work");

        assertThat(answer.statusCode()).isEqualTo(handled ? 422 : 500);
        assertThat(members(answer)).containsExactly(LOCAL_BRANCH);
    }

    @Test
    void responseCallbackRunsOnceAndItsVoteAppearsInTheBranchHeader() throws Exception {
        int[] times = new int[1];
        behaviour.work = response -> {
            TransactionContext context = current();
            ContextState.of(context).reportOwn(LOCAL_BRANCH);
            ContextState.of(context).beforeAnswer(() -> {
                times[0]++;
                ContextState.of(context).reportOwn(LOCAL_BRANCH.withVote(Vote.YES));
            });
        };

        assertThat(members(inTransaction("/work"))).containsExactly(LOCAL_BRANCH.withVote(Vote.YES));
        assertThat(times[0]).isEqualTo(1);
    }

    @Test
    void lostDownstreamResponseMakesTheLocalBranchVoteNo() throws Exception {
        DOWNSTREAM.respond(aResponse().withFault(Fault.EMPTY_RESPONSE));
        behaviour.work = response -> ContextState.of(current()).reportOwn(LOCAL_BRANCH);

        HttpResponse<String> answer = inTransaction("/behind");

        assertThat(answer.statusCode()).isEqualTo(500);
        assertThat(members(answer)).containsExactly(LOCAL_BRANCH.withVote(Vote.NO));
    }

    @Test
    void lostDownstreamResponseRequestsAbortIfThereIsNoBranchToVoteNo() throws Exception {
        DOWNSTREAM.respond(aResponse().withFault(Fault.EMPTY_RESPONSE));
        behaviour.work = response -> {};

        HttpResponse<String> answer = inTransaction("/behind");

        assertThat(answer.headers().firstValue("Assent-Branch")).isEmpty();
        assertThat(coordinatorRequests()).contains("abort");
    }

    @Test
    void branchHeaderOverSixKilobytesCausesA500AndANoVote() throws Exception {
        StringBuilder many = new StringBuilder(B + ";calls=1");
        for (int i = 0; i < 120; i++) {
            many.append(", \"bank-").append(i).append("\";endpoint=\"http://127.0.0.1:1/assent/v1/branches\";calls=1");
        }
        behaviour.work = response -> {
            ContextState.of(current()).reportOwn(LOCAL_BRANCH);
            ContextState.of(current())
                    .answered(
                            "http://many",
                            BranchField.readAnswer(List.of(many.toString())).members());
        };

        HttpResponse<String> answer = inTransaction("/work");

        assertThat(answer.statusCode()).isEqualTo(500);
        assertThat(members(answer)).containsExactly(LOCAL_BRANCH.withVote(Vote.NO));
    }

    @Test
    void branchOpenedAfterTheResponseWasFlushedAbortsTheTransaction() throws Exception {
        behaviour.work = response -> {
            try {
                response.getOutputStream().write(new byte[100_000]);
                response.flushBuffer();
            } catch (IOException | UncheckedIOException e) {
                throw new IllegalStateException(e);
            }
            ContextState.of(current()).reportOwn(LOCAL_BRANCH);
        };

        HttpResponse<String> answer = inTransaction("/work");

        assertThat(answer.headers().firstValue("Assent-Branch")).isEmpty();
        assertThat(coordinatorRequests()).contains("abort");
    }

    @Test
    void transactionIsUnboundFromTheThreadEvenIfAResponseCallbackThrows() {
        TransactionFilter filter = new TransactionFilter(new TransactionReceiver(
                InitiatorFixture.client(List.of(COORDINATOR.url())),
                Duration.ofMinutes(1),
                () -> LocalBranches.NONE,
                null));
        MockHttpServletRequest request = new MockHttpServletRequest("POST", "/work");
        request.addHeader("Assent-Transaction", TRANSACTION.toString());

        assertThatThrownBy(() -> filter.doFilter(
                        request,
                        new MockHttpServletResponse(),
                        (served, answer) -> ContextState.of(current()).beforeAnswer(() -> {
                            throw new IllegalStateException("a bug");
                        })))
                .hasMessage("a bug");

        assertThat(TransactionContext.current()).isNull();
    }

    @Test
    void responseCanBeFlushedAfterItsRequestHasEnded() throws Exception {
        TransactionFilter filter = new TransactionFilter(new TransactionReceiver(
                InitiatorFixture.client(List.of(COORDINATOR.url())),
                Duration.ofMinutes(1),
                () -> LocalBranches.NONE,
                null));
        MockHttpServletRequest request = new MockHttpServletRequest("POST", "/work");
        request.addHeader("Assent-Transaction", TRANSACTION.toString());
        request.addHeader("Assent-Path", "unproven");
        MockHttpServletResponse response = new MockHttpServletResponse();
        MockFilterChain chain = new MockFilterChain();
        filter.doFilter(request, response, chain);

        chain.getResponse().flushBuffer();

        assertThat(response.isCommitted()).isTrue();
        assertThat(response.getHeader("Assent-Branch")).contains(TRANSACTION.toString());
    }
}
