package io.assent.participant.internal.propagation;

import static io.assent.participant.internal.http.StubCoordinator.aborted;
import static io.assent.participant.internal.http.StubCoordinator.json;
import static io.assent.participant.internal.http.StubCoordinator.problem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.ContextState;
import io.assent.participant.LocalBranches;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.initiator.DistributedTransactions;
import io.assent.participant.internal.http.Gateway;
import io.assent.participant.internal.http.coordinator.InitiatorFixture;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ReasonView;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.http.HttpStatus;
import org.springframework.web.client.HttpServerErrorException;
import org.springframework.web.client.RestClient;

/** Tests calls from an initiator through a gateway to a service, and the coordinator requests that they cause. */
@SystemTest
class ThroughAGatewayTest extends MiddleServiceFixture {

    private final RestCoordinatorClient coordinators = InitiatorFixture.client(List.of(COORDINATOR.url()));
    private final RestClient http = InitiatorFixture.http(coordinators);
    private final DistributedTransactionTemplate template = new DistributedTransactionTemplate(
            new DistributedTransactions(coordinators, LocalBranches.NONE, Duration.ofMinutes(1), "shop"));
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

    private String call() {
        return http.post().uri(gateway.url() + "/work").retrieve().body(String.class);
    }

    @Test
    void onlyTheFirstCallEnlistsIfTheGatewayForwardsTheBranchHeader() {
        transfer();
        assertThat(coordinatorRequests()).containsExactly("begin", "branches", "commit");
        COORDINATOR.server().resetRequests();

        transfer();
        transfer();

        assertThat(coordinatorRequests()).containsExactly("begin", "commit", "begin", "commit");
        assertThat(COORDINATOR.commitBody().path("branches")).hasSize(1);
    }

    @Test
    void transactionAbortsWithAnExplanationIfTheGatewayDropsTheBranchHeader() {
        gateway.dropsAssentHeaders = true;
        COORDINATOR.onCommit(
                problem(ProblemType.TRANSACTION_ABORTED, new ReasonView("BRANCH_MISMATCH", null, null), null));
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
    void newlyDroppedBranchHeaderAbortsAndMakesLaterCallsEnlist() {
        transfer();
        gateway.dropsAssentHeaders = true;
        COORDINATOR.server().resetRequests();

        assertThatThrownBy(this::transfer)
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("lacks the header Assent-Branch");
        assertThat(coordinatorRequests()).containsExactly("begin", "abort");

        gateway.dropsAssentHeaders = false;
        COORDINATOR.server().resetRequests();
        transfer();
        transfer();
        assertThat(coordinatorRequests()).containsExactly("begin", "branches", "commit", "begin", "branches", "commit");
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

        assertThat(coordinatorRequests()).containsExactly("begin", "commit");
    }
}
