package io.assent.participant.internal.http.coordinator;

import static com.github.tomakehurst.wiremock.client.WireMock.aResponse;
import static com.github.tomakehurst.wiremock.client.WireMock.delete;
import static io.assent.participant.internal.http.StubCoordinator.json;
import static io.assent.participant.internal.http.StubCoordinator.problem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.tomakehurst.wiremock.client.ResponseDefinitionBuilder;
import com.github.tomakehurst.wiremock.http.Fault;
import io.assent.participant.CommitPause;
import io.assent.participant.CommitPauseException;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.protocol.api.PauseView;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.wire.ApiPaths;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests against stub coordinators that the result of reads is returned only if their commit pause has lasted. */
class CommitPauseTest extends TwoCoordinatorsFixture {

    private static final Set<String> BANK = Set.of("bank-a");
    private static final String PAUSE = "/v1/pauses/p1";

    private final CommitPause pause = client.commitPause();
    private final RuntimeException failure = new IllegalStateException("The total is wrong");

    @BeforeEach
    void grantThePause() {
        coordinator.onPost(ApiPaths.PAUSES, json(201, new PauseView("p1")));
        onEnd(aResponse().withStatus(204));
    }

    private Object neverRun() {
        throw new AssertionError("The reads ran without a pause");
    }

    private Object failToRead() {
        throw failure;
    }

    private void onEnd(ResponseDefinitionBuilder response) {
        coordinator.server().stubFor(delete(PAUSE).willReturn(response));
    }

    @Test
    void runsTheReadsBetweenTheBeginAndTheEnd() {
        List<String> seenByTheReads = pause.during(BANK, coordinator::requests);

        assertThat(seenByTheReads).containsExactly("pauses");
        assertThat(coordinator.requests()).containsExactlyInAnyOrder("pauses", "DELETE " + PAUSE);
        assertThat(coordinator.bodies(ApiPaths.PAUSES).getFirst())
                .hasToString("{\"participants\":[\"bank-a\"],\"limit\":\"PT1S\"}");
    }

    @Test
    void pausesAllParticipantsIfNoneIsNamed() {
        assertThat(pause.during(() -> 200)).isEqualTo(200);

        assertThat(coordinator.bodies(ApiPaths.PAUSES).getFirst()).hasToString("{\"limit\":\"PT1S\"}");
    }

    @Test
    void discardsTheResultAndTheExceptionOfTheReadsUnlessTheEndIsConfirmed() {
        for (ResponseDefinitionBuilder response : List.of(
                problem(ProblemType.PAUSE_BROKEN),
                problem(ProblemType.NO_QUORUM),
                aResponse().withStatus(200),
                aResponse().withFault(Fault.EMPTY_RESPONSE))) {
            onEnd(response);

            assertThatThrownBy(() -> pause.during(BANK, () -> 200)).isInstanceOf(CommitPauseException.class);
            assertThatThrownBy(() -> pause.during(BANK, this::failToRead))
                    .isInstanceOf(CommitPauseException.class)
                    .hasSuppressedException(failure);
        }
    }

    @Test
    void endsThePauseAndRethrowsIfTheReadsFail() {
        assertThatThrownBy(() -> pause.during(BANK, this::failToRead)).isSameAs(failure);

        assertThat(coordinator.requests()).contains("DELETE " + PAUSE);
    }

    @Test
    void refusalIsTransientButAMissingRoleIsNot() {
        coordinator.onAnything(problem(ProblemType.PAUSE_REFUSED));
        assertThatThrownBy(() -> pause.during(BANK, this::neverRun))
                .isInstanceOf(CommitPauseException.class)
                .hasMessageContaining("do this next");

        coordinator.onAnything(problem(ProblemType.FORBIDDEN));
        assertThatThrownBy(() -> pause.during(BANK, this::neverRun)).isInstanceOf(CoordinatorRefusedException.class);
    }

    @Test
    void triesTheNextNodeIfOneIsNotReady() {
        second.onAnything(problem(ProblemType.NOT_READY));

        assertThat(client(List.of(second.url(), coordinator.url()))
                        .commitPause()
                        .during(BANK, () -> 200))
                .isEqualTo(200);
    }

    @Test
    void coordinatorsWithoutTheRouteFailOnlyThePause() {
        coordinator.onAnything(aResponse().withStatus(404));
        ContactStatus before = both.contact();

        assertThatThrownBy(() -> both.commitPause().during(BANK, this::neverRun))
                .isInstanceOf(CommitPauseException.class)
                .hasMessageContainingAll("upgrade", "status 404");

        assertThat(second.requests()).containsExactly("pauses");
        assertThat(both.contact()).isEqualTo(before);
    }

    @Test
    void rejectsACallerInALocalOrADistributedTransaction() {
        TransactionTemplate local =
                new TransactionTemplate(new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));

        assertThatThrownBy(() -> local.execute(status -> pause.during(BANK, this::neverRun)))
                .isInstanceOf(IllegalTransactionStateException.class);
        assertThatThrownBy(() -> template().execute(context -> pause.during(BANK, this::neverRun)))
                .isInstanceOf(IllegalTransactionStateException.class);

        assertThat(coordinator.requests()).doesNotContain("pauses");
    }
}
