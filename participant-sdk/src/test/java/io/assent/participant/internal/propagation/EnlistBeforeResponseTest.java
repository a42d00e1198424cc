package io.assent.participant.internal.propagation;

import static io.assent.participant.internal.http.StubCoordinator.TRANSACTION;
import static io.assent.participant.internal.http.StubCoordinator.problem;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.tomakehurst.wiremock.client.WireMock;
import com.github.tomakehurst.wiremock.http.Fault;
import io.assent.participant.BranchField;
import io.assent.participant.BranchMember;
import io.assent.participant.ContextState;
import io.assent.participant.internal.http.PathHeader;
import io.assent.participant.internal.http.RevocationToken;
import io.assent.participant.internal.transaction.ProofIssuer;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.message.MessageBatch;
import io.assent.protocol.message.MessageForm;
import io.assent.protocol.message.ReplyBatch;
import io.assent.protocol.message.ReplyForm;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;
import tools.jackson.databind.JsonNode;

/**
 * Tests that a called service enlists its branches before it sends a response that might not deliver the
 * {@code Assent-Branch} header. A commit therefore cannot miss those branches.
 */
class EnlistBeforeResponseTest extends MiddleServiceFixture {

    private static final String SUBJECT = ";transaction=\"" + TRANSACTION + "\"";

    @Autowired
    private ProofIssuer proofs;

    /** Obtains the value of {@code Assent-Path} from a first response of the route. */
    private String proofOf(String route) throws Exception {
        Consumer<HttpServletResponse> work = behaviour.work;
        behaviour.work = response -> {};
        String header = branchHeader(inTransaction(route, "Assent-Path", "unproven"));
        behaviour.work = work;
        COORDINATOR.server().resetRequests();
        return "proven" + header.substring(header.indexOf(";route="), header.indexOf(";at=")) + ";call="
                + PathHeader.newCall();
    }

    private HttpResponse<String> onProvenPath(String route) throws Exception {
        return inTransaction(route, "Assent-Path", proofOf(route));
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
    void enlistsLocalAndDownstreamBranchesUnlessTheCallerMarksThePathProven() throws Exception {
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

    @Test
    void successResponseOnAProvenPathSendsNoCoordinatorRequest() throws Exception {
        behaviour.work = response -> ContextState.of(current()).reportOwn(LOCAL_BRANCH);

        HttpResponse<String> answer = onProvenPath("/behind");

        assertThat(coordinatorRequests()).isEmpty();
        assertThat(members(answer)).extracting(BranchMember::participant).containsExactlyInAnyOrder("bank-b", "middle");
        assertThat(branchHeader(answer)).contains(", end" + SUBJECT + ";by=\"middle\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"proven", "unproven"})
    void requestWithAPathHeaderGetsABranchHeaderEvenWithoutBranches(String path) throws Exception {
        behaviour.work = response -> {};

        assertThat(branchHeader(inTransaction("/work", "Assent-Path", path))).startsWith("end" + SUBJECT);
        assertThat(coordinatorRequests()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {303, 422, 503})
    void non2xxResponseEnlistsTheBranchEvenOnAProvenPath(int status) throws Exception {
        behaviour.work = response -> {
            ContextState.of(current()).reportOwn(LOCAL_BRANCH);
            setStatus(response, status);
        };

        HttpResponse<String> answer = onProvenPath("/work");

        assertThat(answer.statusCode()).isEqualTo(status);
        assertThat(enlisted()).containsExactly("middle");
    }

    @Test
    void enlistsUnlessTheProofNamesThisInstanceAndRoute_L9() throws Exception {
        behaviour.work = response -> ContextState.of(current()).reportOwn(LOCAL_BRANCH);

        for (String proof : List.of(
                proofOf("/work").replace("instance=\"", "instance=\"x"),
                proofOf("/other"),
                "proven",
                "proven;by=(",
                "")) {
            COORDINATOR.server().resetRequests();
            inTransaction("/work", "Assent-Path", proof);

            assertThat(enlisted()).as(proof).containsExactly("middle");
        }
    }

    @Test
    void lateCallEnlistsIfItsProofIsRevoked_L9() throws Exception {
        behaviour.work = response -> ContextState.of(current()).reportOwn(LOCAL_BRANCH);
        String proof = proofOf("/work");

        assertThat(revoke(proof).vote()).isEqualTo("READ_ONLY");
        inTransaction("/work", "Assent-Path", proof);

        assertThat(enlisted()).containsExactly("middle");
    }

    @ParameterizedTest
    @CsvSource({"200, NO", "307, READ_ONLY"})
    void proofCanBeRevokedAfterACallOnlyIfTheBranchHasEnlisted_L9(int status, String vote) throws Exception {
        behaviour.work = response -> {
            ContextState.of(current()).reportOwn(LOCAL_BRANCH);
            setStatus(response, status);
        };
        String proof = proofOf("/work");

        inTransaction("/work", "Assent-Path", proof);

        assertThat(revoke(proof).vote()).isEqualTo(vote);
    }

    @Test
    void proofOfAnEarlierProcessCannotBeRevoked_L9() {
        ReplyForm reply = revoke(new PathHeader(List.of("1"), List.of("earlier"), 1).format());

        assertThat(reply.vote()).isEqualTo("NO");
        assertThat(reply.reason()).contains("restarted");
    }

    private ReplyForm revoke(String proof) {
        PathHeader presented = Objects.requireNonNull(PathHeader.parse(proof));
        String token = new RevocationToken(presented.instances().getFirst(), presented.call(), 60).format();
        MessageForm prepare = new MessageForm(
                TRANSACTION.toString(),
                "middle",
                "PREPARE",
                "TWO_PHASE",
                1L,
                List.of(),
                "PT10S",
                token,
                1,
                null,
                null,
                null,
                null);
        ReplyBatch replies = proofs.answer(new MessageBatch(List.of(prepare), null), rest -> new ReplyBatch(List.of()));
        return Objects.requireNonNull(replies.replies()).getFirst();
    }

    @Test
    void onlyAResponseWithABranchForbidsCaching() throws Exception {
        behaviour.work = response -> response.setHeader("Cache-Control", "public, max-age=60");

        assertThat(onProvenPath("/work").headers().allValues("Cache-Control")).containsExactly("public, max-age=60");
        assertThat(onProvenPath("/behind").headers().allValues("Cache-Control")).containsExactly("no-store");
    }

    @Test
    void status429WithoutABranchHasTheBareEndMarkerThatEarlierReleasesRetry() throws Exception {
        behaviour.work = response -> setStatus(response, 429);

        assertThat(branchHeader(onProvenPath("/work"))).isEqualTo("end");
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

        HttpResponse<String> answer = onProvenPath("/work");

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
            ContextState.of(current()).answered("http://behind", BranchField.read(List.of(B + ";calls=1")));
            ContextState.of(current()).reportOwn(LOCAL_BRANCH.withVote(Vote.NO));
            ContextState.of(current()).setRollbackOnly(new AbortReason(AbortReason.Code.VOTE_NO, "middle", "no money"));
            throw new ResponseStatusException(HttpStatus.UNPROCESSABLE_CONTENT);
        };

        HttpResponse<String> answer = onProvenPath("/work");

        assertThat(answer.statusCode()).isEqualTo(422);
        assertThat(coordinatorRequests()).containsExactly("abort");
        assertThat(COORDINATOR.abortBody().path("message").asString()).isEqualTo("middle: no money");
        assertThat(COORDINATOR.abortBody().path("branches")).hasSize(2);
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
    }
}
