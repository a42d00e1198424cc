package io.assent.participant.internal.http.coordinator;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static com.github.tomakehurst.wiremock.client.WireMock.post;
import static io.assent.participant.internal.http.StubCoordinator.TRANSACTION;
import static io.assent.participant.internal.http.StubCoordinator.json;
import static io.assent.participant.internal.http.StubCoordinator.problem;
import static io.assent.participant.internal.http.StubCoordinator.view;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.github.tomakehurst.wiremock.stubbing.Scenario;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.Deadline;
import io.assent.participant.internal.http.ClientSecurity;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.LeasedIds;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.TransactionView;
import java.net.ConnectException;
import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.HttpMethod;
import org.springframework.transaction.CannotCreateTransactionException;

/** Tests how the client retries a begin request, and when it gives up. */
@SystemTest
class BeginRetryTest extends TwoCoordinatorsFixture {

    @Test
    void retriesAcrossCoordinatorsUntilBeginSucceeds() {
        coordinator.close();
        second.server()
                .stubFor(post("/v1/transactions")
                        .inScenario("begin")
                        .whenScenarioStateIs(Scenario.STARTED)
                        .willSetStateTo("ready")
                        .willReturn(problem(ProblemType.NO_QUORUM)));
        second.server()
                .stubFor(post("/v1/transactions")
                        .inScenario("begin")
                        .whenScenarioStateIs("ready")
                        .willReturn(json(201, view("ACTIVE", null))));

        assertThat(both.begin(BEGIN, longDeadline())).isEqualTo(TRANSACTION);

        assertThat(second.requests()).containsExactly("begin", "begin");
    }

    @Test
    void usesNoLeasedIdAfterItsCoordinatorHasRefusedAConnection() {
        TransactionId leased = TransactionId.issue(
                new TransactionId.Birth(0, 77, 3, 1),
                Protocol.TWO_PHASE,
                5,
                new IncarnationKey(new byte[IncarnationKey.LENGTH]));
        coordinator
                .server()
                .stubFor(post("/v1/leases")
                        .willReturn(json(201, new LeasedIds(Collections.nCopies(256, leased.toString())))));
        await().pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofMinutes(1))
                .until(() -> client.begin(BEGIN, longDeadline()), leased::equals);
        coordinator.close();
        Deadline oneAttempt = Deadline.in(Duration.ZERO);

        // An attempt on a pooled connection fails in another way.
        await().pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThatThrownBy(() -> client.get(leased, oneAttempt))
                        .hasMessageContaining("ConnectException"));

        assertThatThrownBy(() -> client.begin(BEGIN, oneAttempt)).isInstanceOf(CoordinatorUnavailableException.class);
    }

    @Test
    void doesNotFailOverWhenTheLeaderIsOverloaded() {
        CoordinatorDirectory known = new CoordinatorDirectory(List.of(second.url(), coordinator.url()));
        known.recordLeader(0, coordinator.url());
        coordinator.onBegin(problem(ProblemType.OVERLOADED));
        CoordinatorHttp http =
                new CoordinatorHttp(ClientSecurity.of(null), Duration.ofSeconds(30), Duration.ofSeconds(30));

        assertThatThrownBy(() -> CoordinatorRetry.call(
                        known,
                        0,
                        CoordinatorRetry.Limits.until(shortDeadline()),
                        at -> http.send(HttpMethod.POST, at, "/v1/transactions", BEGIN, TransactionView.class)))
                .hasMessageContaining("429");

        assertThat(second.requests()).isEmpty();
    }

    @Test
    void sendsNoIdempotencyKeyByDefault() {
        client.begin(BEGIN, longDeadline());

        assertThat(coordinator
                        .server()
                        .getAllServeEvents()
                        .getFirst()
                        .getRequest()
                        .containsHeader("Idempotency-Key"))
                .isFalse();
        assertThat(coordinator.beginBody()).isEqualTo(StubCoordinator.JSON.readTree("""
                {"protocol":"TWO_PHASE","timeout":"PT20S","name":"test"}"""));
    }

    @Test
    void throwsUnavailableIfNoCoordinatorIsReadyByTheDeadline() {
        coordinator.close();
        second.onAnything(problem(ProblemType.NOT_READY));

        assertThatThrownBy(() -> both.begin(BEGIN, shortDeadline()))
                .isInstanceOf(CoordinatorUnavailableException.class)
                .isInstanceOf(CannotCreateTransactionException.class)
                .hasMessageContainingAll("begin", "assent status");
    }

    /** Without the limit for unreachable coordinators, the client would retry for a day. */
    @Test
    @Timeout(60)
    void givesUpBeforeTheDeadlineIfAllCoordinatorsAreUnreachable() {
        coordinator.close();
        second.close();

        assertThatThrownBy(() -> both.begin(BEGIN, Deadline.in(Duration.ofDays(1))))
                .isInstanceOf(CoordinatorUnavailableException.class)
                .hasMessageContaining(coordinator.url().toString())
                .hasMessageContaining(second.url().toString())
                .hasMessageContainingAll("assent dev", "assent.coordinators");
    }

    @Test
    void keepsRetryingWhileAReachableCoordinatorHasNoLeader() {
        CoordinatorDirectory known =
                new CoordinatorDirectory(List.of(URI.create("http://gone"), URI.create("http://electing")));
        int[] rounds = new int[1];

        String answer = CoordinatorRetry.call(
                known, 0, new CoordinatorRetry.Limits(longDeadline(), Duration.ZERO), coordinator -> {
                    if (coordinator.getHost().equals("gone")) {
                        throw new NoResponseException("gone", Duration.ZERO, new ConnectException());
                    }
                    if (++rounds[0] < 4) {
                        throw new NoResponseException("no leader", Duration.ZERO, null);
                    }
                    return "elected";
                });

        assertThat(answer).isEqualTo("elected");
    }

    @Test
    void throwsRefusedIfTheCoordinatorRespondsWith401() {
        coordinator.onBegin(problem(ProblemType.UNAUTHENTICATED));

        assertThatThrownBy(() -> client.begin(BEGIN, longDeadline()))
                .isInstanceOfSatisfying(CoordinatorRefusedException.class, refused -> {
                    assertThat(refused.status()).isEqualTo(401);
                    assertThat(refused.type()).contains(ProblemType.UNAUTHENTICATED);
                    assertThat(refused).hasMessageContaining("do this next");
                });
    }

    @ParameterizedTest
    @ValueSource(ints = {404, 405, 302, 500, 502})
    void failsOverOnAnErrorResponseThatIsNotFromACoordinator(int status) {
        coordinator.onBegin(aResponse().withStatus(status).withBody("<html>"));

        assertThat(both.begin(BEGIN, longDeadline())).isEqualTo(TRANSACTION);
        assertThat(both.begin(BEGIN, longDeadline())).isEqualTo(TRANSACTION);
    }

    @Test
    void sendsTheSecretAsBearerToken() {
        String secret = "0123456789abcdef0123456789abcdef";
        RestCoordinatorClient secured = new RestCoordinatorClient(List.of(coordinator.url()), secret, TIMEOUT, TIMEOUT);

        secured.begin(BEGIN, longDeadline());

        assertThat(coordinator
                        .server()
                        .getAllServeEvents()
                        .getFirst()
                        .getRequest()
                        .getHeader("Authorization"))
                .isEqualTo("Bearer " + secret);
    }
}
