package io.assent.participant.internal.propagation;

import static io.assent.participant.internal.http.StubCoordinator.TRANSACTION;
import static io.assent.participant.internal.http.StubCoordinator.problem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.github.tomakehurst.wiremock.client.WireMock;
import com.github.tomakehurst.wiremock.http.Fault;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.state.BranchField;
import io.assent.participant.internal.state.ContextState;
import io.assent.protocol.AbortReason;
import io.assent.protocol.SystemTest;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ProblemType;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;
import tools.jackson.databind.JsonNode;

/**
 * Tests that a called service enlists its branches before it sends a response that might not deliver the
 * {@code Assent-Branch} header. A commit therefore cannot miss those branches.
 */
@SystemTest
class EnlistBeforeResponseTest extends MiddleServiceFixture {

    private static final String SUBJECT = ";transaction=\"" + TRANSACTION + "\"";

    private HttpResponse<String> withPath(String route) throws Exception {
        return inTransaction(route, "Assent-Path", "unproven");
    }

    /** Records a unit of work, as the participant does. */
    private static void work(boolean hasChanges) {
        ContextState.of(current()).reportOwn(LOCAL_BRANCH);
        ContextState.of(current()).incoming().used(LOCAL_BRANCH.member(), hasChanges);
    }

    private static void awaitEnlistments(int count) {
        await().pollInterval(Duration.ofMillis(5))
                .atMost(Duration.ofMinutes(1))
                .until(() -> enlisted().size() == count);
    }

    private static List<String> enlisted() {
        return COORDINATOR.enlisted().stream()
                .map(body -> body.path("participant").asString())
                .sorted()
                .toList();
    }

    private static String branchHeader(HttpResponse<?> answer) {
        return String.join(", ", answer.headers().allValues("Assent-Branch"));
    }

    private static void setStatus(HttpServletResponse response, int status) {
        response.setStatus(status);
    }

    @Test
    void enlistsLocalAndDownstreamBranches() throws Exception {
        behaviour.work = response -> ContextState.of(current()).reportOwn(LOCAL_BRANCH);

        HttpResponse<String> answer = inTransaction("/behind");

        assertThat(enlisted()).containsExactly("bank-b", "middle");
        JsonNode own = COORDINATOR.enlisted().stream()
                .filter(body -> body.path("participant").asString().equals("middle"))
                .findFirst()
                .orElseThrow();
        assertThat(own.path("token").asString()).isEqualTo("m1");
        assertThat(own.path("calls").asInt(-1)).as("responses received (L8)").isZero();
        assertThat(branchHeader(answer))
                .as("the header for a caller that does not support the end marker")
                .doesNotContain(", end")
                .endsWith(SUBJECT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"other", "unproven"})
    void requestWithAPathHeaderGetsABranchHeaderEvenWithoutBranches(String path) throws Exception {
        behaviour.work = response -> {};

        assertThat(branchHeader(inTransaction("/work", "Assent-Path", path))).startsWith("end" + SUBJECT);
        assertThat(coordinatorRequests()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {303, 422, 503})
    void non2xxResponseEnlistsTheBranch(int status) throws Exception {
        behaviour.work = response -> {
            ContextState.of(current()).reportOwn(LOCAL_BRANCH);
            setStatus(response, status);
        };

        HttpResponse<String> answer = withPath("/work");

        assertThat(answer.statusCode()).isEqualTo(status);
        assertThat(enlisted()).containsExactly("middle");
    }

    @ParameterizedTest
    @ValueSource(strings = {"unproven", "other", ""})
    void enlistsAndGivesNoProofWhateverThePathHeaderIs_L9(String path) throws Exception {
        behaviour.work = response -> work(true);

        assertThat(branchHeader(inTransaction("/work", "Assent-Path", path))).endsWith(", end" + SUBJECT);
        assertThat(enlisted()).containsExactly("middle");
    }

    @Test
    void requiredCallEnlistsOnceWhileItsWorkIsRunning() throws Exception {
        behaviour.work = response -> {
            work(true);
            awaitEnlistments(1);
            work(true);
        };

        assertThat(inTransaction("/work", "Assent-Required", "?1").statusCode()).isEqualTo(200);
        assertThat(enlisted()).containsExactly("middle");
    }

    @Test
    void requiredCallFailsIfItsEnlistmentDoes_L9() throws Exception {
        COORDINATOR.onEnlist(problem(ProblemType.NOT_ACTIVE));
        behaviour.work = response -> work(true);

        assertThat(inTransaction("/work", "Assent-Required", "?1").statusCode()).isEqualTo(409);
        assertThat(rolledBack.contexts).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"?1, true", "?0, false"})
    void downstreamCallIsRequiredOnlyIfTheReceivedCallIs(String received, boolean required) throws Exception {
        behaviour.work = response -> {};

        inTransaction("/behind", "Assent-Required", received);

        assertThat(DOWNSTREAM.calls().getLast().containsHeader("Assent-Required"))
                .isEqualTo(required);
    }

    @Test
    void branchWithoutChangesIsReportedButNotEnlisted() throws Exception {
        behaviour.work = response -> work(false);

        assertThat(members(inTransaction("/work", "Assent-Required", "?1"))).containsExactly(LOCAL_BRANCH);
        assertThat(coordinatorRequests()).isEmpty();
    }

    @Test
    void branchWithoutChangesIsEnlistedIfACircularCallHasUsedIt_L9() throws Exception {
        behaviour.work = response -> {
            work(false);
            ContextState.of(current()).answered("http://behind", List.of(LOCAL_BRANCH));
        };

        inTransaction("/work");

        assertThat(enlisted()).containsExactly("middle");
    }

    @Test
    void callThatReadsTheChangesOfAnotherCallEnlistsTheBranchWithoutReportingIt_L9() throws Exception {
        behaviour.work = response -> ContextState.of(current()).incoming().used(LOCAL_BRANCH.member(), true);

        assertThat(branchHeader(inTransaction("/work"))).isEmpty();
        assertThat(enlisted()).containsExactly("middle");
    }

    @Test
    void onlyAResponseWithABranchForbidsCaching() throws Exception {
        behaviour.work = response -> response.setHeader("Cache-Control", "public, max-age=60");

        assertThat(withPath("/work").headers().allValues("Cache-Control")).containsExactly("public, max-age=60");
        assertThat(withPath("/behind").headers().allValues("Cache-Control")).containsExactly("no-store");
    }

    @Test
    void sendRedirectEnlistsAndReportsTheBranch() throws Exception {
        behaviour.work = response -> {
            ContextState.of(current()).reportOwn(LOCAL_BRANCH);
            try {
                response.sendRedirect("/elsewhere");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        };

        HttpResponse<String> answer = withPath("/work");

        assertThat(answer.statusCode()).isEqualTo(302);
        assertThat(members(answer)).containsExactly(LOCAL_BRANCH);
        assertThat(coordinatorRequests()).containsExactly("branches");
    }

    @Test
    void branchIsNotEnlistedIfTheCallerAlreadyHasItsToken_L8() throws Exception {
        behaviour.work = response -> ContextState.of(current()).reportOwn(LOCAL_BRANCH);

        inTransaction("/work", "Assent-Branches", "\"middle\";token=\"m1\"");
        assertThat(coordinatorRequests()).isEmpty();

        inTransaction("/work", "Assent-Branches", "\"middle\";token=\"another\"");
        assertThat(enlisted()).containsExactly("middle");
    }

    @Test
    void rolledBackBranchSendsAnAbortThatListsAllKnownBranches() throws Exception {
        behaviour.work = response -> {
            ContextState.of(current())
                    .answered(
                            "http://behind",
                            BranchField.readAnswer(List.of(B + ";calls=1")).members());
            ContextState.of(current()).reportOwn(LOCAL_BRANCH.withVote(Vote.NO));
            ContextState.of(current()).setRollbackOnly(new AbortReason(AbortReason.Code.VOTE_NO, "middle", "no money"));
            throw new ResponseStatusException(HttpStatus.UNPROCESSABLE_CONTENT);
        };

        HttpResponse<String> answer = withPath("/work");

        assertThat(answer.statusCode()).isEqualTo(422);
        assertThat(coordinatorRequests()).containsExactly("abort");
        assertThat(COORDINATOR.abortBody().path("message").asString()).isEqualTo("[middle: 422] no money");
        assertThat(COORDINATOR.abortBody().path("branches")).hasSize(2);
    }

    @Test
    void abortAfterAFailedCallNamesTheServiceBehindThisOne() throws Exception {
        DOWNSTREAM.respond(WireMock.aResponse().withStatus(400));
        behaviour.work = response -> ContextState.of(current()).reportOwn(LOCAL_BRANCH.withVote(Vote.NO));

        assertThat(withPath("/behind").statusCode()).isEqualTo(500);

        assertThat(COORDINATOR.abortBody().path("message").asString())
                .startsWith("[" + URI.create(DOWNSTREAM.url()).getAuthority() + ": 400] ");
    }

    @Test
    void rejectedWorkIsExplainedInTheBodyAndTheHeaderWithoutAnAbort() throws Exception {
        behaviour.work = response -> {
            throw new WorkOutsideBranchException("\"update café\"\r\nneeds @Branch");
        };

        HttpResponse<String> answer = withPath("/work");

        assertThat(answer.statusCode()).isEqualTo(500);
        assertThat(answer.headers().firstValue("Content-Type")).hasValue("application/problem+json");
        assertThat(answer.body()).contains("needs @Branch");
        assertThat(BranchField.readRejection(answer.headers().allValues("Assent-Branch")))
                .startsWith("\"update café\" needs @Branch");
        assertThat(coordinatorRequests()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(
            value = ProblemType.class,
            names = {"NOT_ACTIVE", "NOT_FOUND", "EXPIRED"})
    void rollsBackAndRespondsWith409IfTheTransactionHasEnded(ProblemType refusal) throws Exception {
        assertRolledBackWithProblem(refusal, ProblemType.TRANSACTION_OVER);
    }

    @Test
    void rollsBackAndRespondsWith409IfTheProtocolIsUnsupported() throws Exception {
        assertRolledBackWithProblem(ProblemType.UNSUPPORTED_PROTOCOL, ProblemType.UNSUPPORTED_PROTOCOL);
    }

    private void assertRolledBackWithProblem(ProblemType refusal, ProblemType expected) throws Exception {
        COORDINATOR.onEnlist(problem(refusal));
        behaviour.work = response -> {
            ContextState.of(current()).reportOwn(LOCAL_BRANCH);
            response.setHeader("Location", "/elsewhere");
        };

        HttpResponse<String> answer = inTransaction("/work");

        assertThat(answer.statusCode()).isEqualTo(expected.status());
        assertThat(answer.headers().firstValue("Content-Type")).hasValue("application/problem+json");
        assertThat(answer.headers().firstValue("Location")).isEmpty();
        assertThat(answer.body())
                .startsWith("{")
                .endsWith("}")
                .contains(expected.urn(), "do this next", "were rolled back", TRANSACTION.toString());
        assertThat(members(answer)).containsExactly(LOCAL_BRANCH.withVote(Vote.NO));
        assertThat(rolledBack.contexts).hasSize(1);
    }

    @Test
    void rollsBackAndRespondsWith503IfNoCoordinatorResponds() throws Exception {
        COORDINATOR.onEnlist(WireMock.aResponse().withFault(Fault.EMPTY_RESPONSE));
        behaviour.work = response -> ContextState.of(current()).reportOwn(LOCAL_BRANCH);

        HttpResponse<String> answer =
                post("/work", "", "Assent-Transaction", TRANSACTION.toString(), "Assent-Timeout", "PT0.3S");

        assertThat(answer.statusCode()).isEqualTo(ProblemType.NOT_READY.status());
        assertThat(answer.body())
                .contains(ProblemType.NOT_READY.urn(), "middle", "No coordinator could enlist a branch in time");
        assertThat(rolledBack.contexts).hasSize(1);
    }

    @Test
    void failedEnlistmentRollsBackButKeepsTheApplicationsErrorResponse() throws Exception {
        COORDINATOR.onEnlist(problem(ProblemType.NOT_ACTIVE));
        behaviour.work = response -> {
            ContextState.of(current()).reportOwn(LOCAL_BRANCH);
            setStatus(response, 418);
        };

        HttpResponse<String> answer = inTransaction("/work");

        assertThat(answer.statusCode()).isEqualTo(418);
        assertThat(answer.body()).isEqualTo("worked");
        assertThat(members(answer)).containsExactly(LOCAL_BRANCH.withVote(Vote.NO));
        assertThat(rolledBack.contexts).hasSize(1);
        awaitEndOfRequests();
        assertThat(coordinatorRequests()).containsExactly("branches", "abort");
    }
}
