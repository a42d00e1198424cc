package io.assent.participant.internal.propagation;

import static io.assent.participant.internal.http.StubCoordinator.TRANSACTION;
import static io.assent.participant.internal.http.StubCoordinator.aborted;
import static io.assent.participant.internal.http.StubCoordinator.json;
import static io.assent.participant.internal.http.StubCoordinator.problem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.github.tomakehurst.wiremock.client.WireMock;
import com.github.tomakehurst.wiremock.http.Fault;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.initiator.OptionalCall;
import io.assent.participant.internal.http.Gateway;
import io.assent.participant.internal.http.coordinator.InitiatorFixture;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.participant.internal.initiator.DistributedTransactions;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.participant.internal.transaction.TransactionReceiver;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ReasonView;
import jakarta.servlet.http.HttpServletRequest;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.http.HttpStatus;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.web.client.HttpServerErrorException;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** Tests calls from an initiator through a gateway to a service, and the coordinator requests that they cause. */
@SystemTest
class ThroughAGatewayTest extends MiddleServiceFixture {

    private final RestCoordinatorClient coordinators = InitiatorFixture.client(List.of(COORDINATOR.url()));
    private final RestClient http = InitiatorFixture.http(coordinators);
    private final DistributedTransactionTemplate template =
            new DistributedTransactions(coordinators, LocalBranches.NONE, Duration.ofMinutes(1), "shop").template();
    private Gateway gateway;

    @BeforeEach
    void start() {
        gateway = new Gateway("http://127.0.0.1:" + port());
        behaviour.work = response -> ContextState.of(current()).reportOwn(LOCAL_BRANCH);
    }

    @AfterEach
    void stop() {
        gateway.close();
    }

    private void transfer() {
        template.execute(transaction -> call());
    }

    private String read() {
        return http.get().uri(gateway.url() + "/work").retrieve().body(String.class);
    }

    private void replayResponseOfAnotherTransaction() {
        RestClient.create()
                .post()
                .uri(gateway.url() + "/work")
                .header("Assent-Transaction", "0006mpbvvv4j81d50000008000000frbj7u2u1th")
                .retrieve()
                .toBodilessEntity();
        gateway.replays = true;
        COORDINATOR.server().resetRequests();
    }

    private String call() {
        return http.post().uri(gateway.url() + "/work").retrieve().body(String.class);
    }

    @Test
    void everyTransactionEnlistsItsBranch_L9() {
        transfer();
        transfer();

        assertThat(coordinatorRequests()).containsExactly("begin", "branches", "commit", "begin", "branches", "commit");
        assertThat(COORDINATOR.commitBody().path("branches")).hasSize(1);
    }

    @Test
    void transactionAbortsWithAnExplanationIfTheGatewayDropsTheBranchHeader() {
        gateway.dropsAssentHeaders = true;
        COORDINATOR.onCommit(
                problem(ProblemType.TRANSACTION_ABORTED, new ReasonView("BRANCH_MISMATCH", null, null, null), null));
        COORDINATOR.onGet(json(200, aborted("middle")));

        assertThatThrownBy(this::transfer)
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("middle took part in this transaction, but no response reported its branch")
                .hasMessageContaining("Assent-Branch")
                .hasMessageContaining("Configure gateways to forward response headers");

        assertThat(coordinatorRequests()).containsExactly("begin", "branches", "commit");
        assertThat(COORDINATOR.enlisted().getFirst().path("participant").asString())
                .isEqualTo("middle");
        assertThat(COORDINATOR.commitBody().path("branches")).isEmpty();
    }

    @Test
    void newlyDroppedBranchHeaderAborts() {
        transfer();
        gateway.dropsAssentHeaders = true;
        COORDINATOR.server().resetRequests();

        assertThatThrownBy(this::transfer)
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("lacks the header Assent-Branch");

        assertThat(coordinatorRequests()).containsExactly("begin", "branches", "abort");
    }

    @Test
    void caught504FromTheGatewayDoesNotPreventTheCommitRequest() {
        transfer();
        gateway.errorStatus = 504;
        COORDINATOR.server().resetRequests();

        template.execute(transaction -> {
            assertThatThrownBy(this::call)
                    .isInstanceOfSatisfying(
                            HttpServerErrorException.class,
                            failed -> assertThat(failed.getStatusCode()).isEqualTo(HttpStatus.GATEWAY_TIMEOUT));
            return "went on";
        });

        assertThat(coordinatorRequests()).containsExactly("begin", "branches", "commit");
    }

    @Test
    void branchThatTheResponseOfAnotherServiceHidesIsEnlisted_L9() {
        transfer();
        DOWNSTREAM.respondWithBranches("end;transaction=\"" + TRANSACTION + "\"");
        gateway.continuesAt = DOWNSTREAM.url();
        COORDINATOR.server().resetRequests();

        transfer();

        assertThat(coordinatorRequests()).containsExactly("begin", "branches", "commit");
        assertThat(COORDINATOR.commitBody().path("branches")).isEmpty();
    }

    @Test
    void routeThatReceivesCopiedHeadersEnlists_L9() {
        transfer();
        COORDINATOR.server().resetRequests();
        behaviour.work = response -> {
            behaviour.work = next -> ContextState.of(current()).reportOwn(LOCAL_BRANCH);
            HttpServletRequest incoming =
                    ((ServletRequestAttributes) RequestContextHolder.currentRequestAttributes()).getRequest();
            RestClient.create()
                    .post()
                    .uri("http://127.0.0.1:" + port() + "/other")
                    .header("Assent-Transaction", incoming.getHeader("Assent-Transaction"))
                    .header("Assent-Path", incoming.getHeader("Assent-Path"))
                    .retrieve()
                    .toBodilessEntity();
        };

        transfer();

        assertThat(coordinatorRequests()).containsExactly("begin", "branches", "commit");
    }

    @Test
    void callIsRequiredOnlyIfItsLossWouldAbortTheTransaction() {
        RestClient.RequestBodySpec write = http.post().uri(DOWNSTREAM.url());
        DOWNSTREAM.respond(WireMock.ok());

        template.execute(transaction -> write.retrieve().toBodilessEntity());
        template.withRepeatableCalls().execute(transaction -> write.retrieve().toBodilessEntity());
        template.execute(
                transaction -> write.headers(OptionalCall::mark).retrieve().toBodilessEntity());
        template.execute(
                transaction -> http.get().uri(DOWNSTREAM.url()).retrieve().toBodilessEntity());

        assertThat(DOWNSTREAM.calls())
                .extracting(call -> call.containsHeader("Assent-Required"))
                .containsExactly(true, false, false, false);
    }

    @Test
    void replayedResponseToAWriteAborts_L9() {
        replayResponseOfAnotherTransaction();

        assertThatThrownBy(this::transfer)
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("belongs to another transaction");

        assertThat(coordinatorRequests()).containsExactly("begin", "abort");
        assertThat(COORDINATOR.abortBody().path("branches")).isEmpty();
    }

    @Test
    void cachedResponseToAReadAddsNoBranch_L9() {
        template.execute(transaction -> read());
        replayResponseOfAnotherTransaction();

        assertThat(template.<String>execute(transaction -> read())).isEqualTo("worked");

        assertThat(COORDINATOR.commitBody().path("branches")).isEmpty();
    }

    @Test
    void readWithoutABranchMayLaterReceiveAResponseThatWasCachedOutsideTransactions() {
        behaviour.work = response -> {};
        template.execute(transaction -> read());
        read();
        gateway.replays = true;

        assertThat(template.<String>execute(transaction -> read())).isEqualTo("worked");
    }

    @Test
    void retryAfterATruncatedBodyAborts() {
        gateway.truncatesBody = true;

        assertThatThrownBy(() -> template.execute(transaction -> {
                    assertThatThrownBy(this::call).isInstanceOf(RestClientException.class);
                    gateway.truncatesBody = false;
                    return call();
                }))
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("/work broke off in its body");
    }

    @Test
    void truncatedBodyOfAReadDoesNotAbort() {
        gateway.truncatesBody = true;

        template.executeWithoutResult(
                transaction -> assertThatThrownBy(this::read).isInstanceOf(RestClientException.class));

        assertThat(COORDINATOR.commitBody().path("branches")).hasSize(1);
    }

    @Test
    void abortAfterDroppedRequestHeadersSaysThatTheServiceMayHaveCommittedAlone() {
        transfer();
        behaviour.work = response -> {};
        gateway.dropsRequestHeaders = true;

        assertThatThrownBy(this::transfer)
                .hasMessageContaining("may have committed its work alone")
                .hasMessageNotContaining("can be retried");
    }

    @Test
    void abortAfterALostReadNamesThatCall() {
        DOWNSTREAM.respond(WireMock.aResponse().withFault(Fault.EMPTY_RESPONSE));
        COORDINATOR.onCommit(problem(
                ProblemType.TRANSACTION_ABORTED, new ReasonView("BRANCH_MISMATCH", "bank-b", null, null), null));

        assertThatThrownBy(() -> template.execute(transaction -> catchThrowable(() ->
                        http.get().uri(DOWNSTREAM.url() + "/prices").retrieve().toBodilessEntity())))
                .hasMessageContaining("The response to GET " + DOWNSTREAM.url() + "/prices was lost")
                .hasMessageNotContaining("Configure gateways");
    }

    @Test
    void callWithCredentialsGoesToTheFallbackOfAnInstanceThatHasReceivedThem(@Autowired TransactionReceiver receiver) {
        ReflectionTestUtils.setField(receiver, "fallback", URI.create(DOWNSTREAM.url()));
        rolledBack.shuttingDown = true;

        template.execute(transaction -> http.post()
                .uri(gateway.url() + "/work")
                .header("Authorization", "Bearer user")
                .header("Cookie", "id=1")
                .retrieve()
                .toBodilessEntity());

        assertThat(DOWNSTREAM.calls().getFirst().getHeader("Authorization")).isEqualTo("Bearer user");
    }
}
