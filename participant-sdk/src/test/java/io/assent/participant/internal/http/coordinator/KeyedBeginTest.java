package io.assent.participant.internal.http.coordinator;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static com.github.tomakehurst.wiremock.client.WireMock.matching;
import static com.github.tomakehurst.wiremock.client.WireMock.post;
import static io.assent.participant.internal.http.StubCoordinator.json;
import static io.assent.participant.internal.http.StubCoordinator.problem;
import static io.assent.participant.internal.http.StubCoordinator.view;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.tomakehurst.wiremock.client.ResponseDefinitionBuilder;
import com.github.tomakehurst.wiremock.client.ScenarioMappingBuilder;
import com.github.tomakehurst.wiremock.http.Fault;
import com.github.tomakehurst.wiremock.http.RequestMethod;
import com.github.tomakehurst.wiremock.stubbing.Scenario;
import com.github.tomakehurst.wiremock.stubbing.ServeEvent;
import io.assent.participant.TransactionAlreadyCommittedException;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.participant.internal.initiator.DistributedTransactions;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that work commits at most once when the response to a begin request with an idempotency key is lost. */
class KeyedBeginTest {

    private static final StubCoordinator COORDINATOR = new StubCoordinator();

    private final AtomicInteger runs = new AtomicInteger();
    private final DistributedTransactionTemplate template = new DistributedTransactions(
                    InitiatorFixture.client(List.of(COORDINATOR.url())),
                    LocalBranches.NONE,
                    InitiatorFixture.TIMEOUT,
                    "shop")
            .template()
            .withIdempotencyKey("order-7");

    @BeforeEach
    void reset() {
        COORDINATOR.resetToSucceed();
    }

    @AfterAll
    static void stop() {
        COORDINATOR.close();
    }

    /** Loses the first response for the key's first attempt, and sends this one to the repeated request. */
    private static void loseFirstResponseThen(ResponseDefinitionBuilder repeated) {
        COORDINATOR
                .server()
                .stubFor(firstAttempt(Scenario.STARTED)
                        .willSetStateTo("lost")
                        .willReturn(aResponse().withFault(Fault.EMPTY_RESPONSE)));
        COORDINATOR.server().stubFor(firstAttempt("lost").willReturn(repeated));
    }

    private static ScenarioMappingBuilder firstAttempt(String state) {
        return post("/v1/transactions")
                .withHeader(Headers.IDEMPOTENCY_KEY, matching(".*-1"))
                .inScenario("begin")
                .whenScenarioStateIs(state);
    }

    /** Returns the requests in order: the attempt number of a begin, the action of another POST, or GET. */
    private static List<String> requests() {
        return COORDINATOR.server().getAllServeEvents().reversed().stream()
                .map(ServeEvent::getRequest)
                .map(request -> request.containsHeader(Headers.IDEMPOTENCY_KEY)
                        ? request.getHeader(Headers.IDEMPOTENCY_KEY).replaceFirst(".*-", "begin ")
                        : request.getMethod().equals(RequestMethod.GET)
                                ? "GET"
                                : request.getUrl().replaceFirst(".*/", ""))
                .toList();
    }

    private void assertAlreadyCommitted() {
        assertThatThrownBy(() -> template.execute(context -> runs.incrementAndGet()))
                .isInstanceOf(TransactionAlreadyCommittedException.class);
        assertThat(runs).hasValue(0);
    }

    @Test
    void aTransactionThatTheLostRequestBeganIsAbortedBeforeTheNextAttempt() {
        loseFirstResponseThen(json(200, view("ACTIVE", null)));
        COORDINATOR.onGet(json(200, view("ABORTED", "ABORTED")));

        template.executeWithoutResult(context -> runs.incrementAndGet());

        assertThat(runs).hasValue(1);
        assertThat(requests()).containsExactly("begin 1", "begin 1", "abort", "GET", "begin 2", "commit");
    }

    @Test
    void lostBeginThatCreatedNoTransactionIsRetriedWithoutAnAbort() {
        loseFirstResponseThen(json(201, view("ACTIVE", null)));

        template.executeWithoutResult(context -> runs.incrementAndGet());

        assertThat(runs).hasValue(1);
        assertThat(requests()).containsExactly("begin 1", "begin 1", "commit");
    }

    @Test
    void retriedBeginThrowsAlreadyCommittedIfTheKeyHasCommitted() {
        loseFirstResponseThen(json(200, view("COMMITTED", "COMMITTED")));

        assertAlreadyCommitted();
        assertThat(requests()).containsExactly("begin 1", "begin 1");
    }

    @Test
    void throwsAlreadyCommittedIfADuplicateCommitsBeforeItCanBeAborted() {
        loseFirstResponseThen(json(200, view("ACTIVE", null)));
        COORDINATOR.onAbort(problem(ProblemType.ALREADY_COMMITTED, null, view("COMMITTED", "COMMITTED")));
        COORDINATOR.onGet(json(200, view("COMMITTED", "COMMITTED")));

        assertAlreadyCommitted();
        assertThat(requests()).containsExactly("begin 1", "begin 1", "abort", "GET");
    }
}
