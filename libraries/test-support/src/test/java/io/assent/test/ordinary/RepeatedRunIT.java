package io.assent.test.ordinary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.Sagas;
import io.assent.protocol.SystemTest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Autowired;

/** Tests that a repeated {@code Sagas.run} finds the steps that the called service has run in nested sagas. */
@SystemTest
class RepeatedRunIT extends ShopFixture {

    @Autowired
    private Sagas sagas;

    private Bundles bundles;
    private String saga;

    @BeforeEach
    void startSaga(@Autowired Shop.Started depot) {
        bundles = depot.context().getBean(Bundles.class);
        saga = sagas.start("trip", Duration.ofMinutes(10));
    }

    private String order(String route) {
        return post(depot("/bundles/" + route));
    }

    private String run(String route) {
        return sagas.call(saga, () -> order(route));
    }

    private void runAndFail(String route) {
        assertThatThrownBy(() -> sagas.run(saga, () -> {
                    order(route);
                    soldOut();
                }))
                .hasMessage("sold out");
    }

    private static void soldOut() {
        throw new IllegalStateException("sold out");
    }

    private void assertClosesWith(String items) {
        sagas.close(saga);
        assertThat(items()).isEqualTo(items);
    }

    @ParameterizedTest
    @CsvSource({
        "attempt, tea1",
        "saga, visa",
        "twice, tea1 tea2",
        "same-key, tea1",
        "via/pay/visa, visa",
        "via/bundles/attempt, tea1"
    })
    void repetitionReturnsTheStoredResults(String route, String items) {
        runAndFail(route);
        runAndFail(route);

        assertThat(run(route)).isEqualTo(items);
        assertClosesWith(items);
    }

    @ParameterizedTest
    @CsvSource({"attempt", "same-key", "via/bundles/attempt"})
    void equalRequestAfterASuccessfulRunRunsAnew(String route) {
        assertThat(run(route)).isEqualTo("tea1");
        runAndFail(route);
        assertThat(run(route)).isEqualTo("tea2");
        assertThat(run(route)).isEqualTo("tea3");

        assertClosesWith("tea1 tea2 tea3");
    }

    @Test
    void overlappingRunsCannotBothSucceedWithOneStep() {
        assertThatThrownBy(() -> sagas.run(saga, () -> {
                    order("attempt");
                    CompletableFuture.runAsync(() -> run("attempt"), PLAIN).join();
                }))
                .isInstanceOf(SagaCancelledException.class);

        assertThat(items()).isEmpty();
    }

    @Test
    void requestOfAFailedRunThatArrivesAfterItsRepetitionPreventsTheClose() {
        assertThatThrownBy(() -> sagas.run(saga, () -> {
                    CompletableFuture.runAsync(() -> run("attempt"), PLAIN).join();
                    order("attempt");
                    soldOut();
                }))
                .hasMessage("sold out");

        assertThatThrownBy(() -> sagas.close(saga))
                .isInstanceOf(SagaCancelledException.class)
                .hasMessageContaining("/cup may have run twice");
        assertThat(items()).isEmpty();
    }

    @Test
    void cancellationCompensatesTheStepThatARepetitionHasFound() {
        runAndFail("attempt");
        run("attempt");

        sagas.cancel(saga);

        assertThat(items()).isEmpty();
    }

    @Test
    void repetitionFindsTheStepOfAnAttemptThatReplacedAFailedOne() {
        bundles.inNextAttempt(RepeatedRunIT::soldOut);
        runAndFail("retry");

        run("retry");

        assertClosesWith("tea1");
    }

    @Test
    void failedDuplicateLeavesTheStepOfTheSuccessfulRequest() {
        run("attempt");
        bundles.inNextAttempt(RepeatedRunIT::soldOut);

        optional(() -> run("attempt"));

        assertClosesWith("tea1");
    }

    @Test
    void repetitionFailsWhileTheEarlierNestedSagaCanStillBeCancelled() {
        bundles.inNextAttempt(() -> CompletableFuture.runAsync(() -> optional(() -> run("attempt")), PLAIN)
                .join());

        run("attempt");

        assertClosesWith("tea1");
    }

    @Test
    void equalRequestsOfOneRunAndOfTheCallersOwnAttemptsAreNoRepetitions() {
        sagas.run(saga, () -> {
            order("attempt");
            order("attempt");
            sagas.attempt(() -> order("attempt"));
            sagas.attempt(() -> order("attempt"));
        });

        assertClosesWith("tea1 tea2 tea3 tea4");
    }
}
