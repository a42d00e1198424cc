package io.assent.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.assent.participant.TransactionAbortedException;
import io.assent.participant.saga.SagaCancelledException;
import io.assent.participant.saga.SagaEndedException;
import io.assent.participant.saga.Sagas;
import io.assent.protocol.SystemTest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Autowired;

/** Tests the SDK's sagas against the embedded coordinator, with the faults and assertions of {@link AssentTestKit}. */
@SystemTest
class SagaFaultsIT extends StoreFixture {

    @Autowired
    private AssentTestKit assent;

    @Autowired
    private Reservations reservations;

    @Autowired
    private Reservations.Orders orders;

    @Autowired
    private Sagas sagas;

    private int recordsBefore;

    @BeforeEach
    void forgetEarlierTests() {
        reservations.released().clear();
        recordsBefore = reservations.records();
    }

    private void order(String... items) {
        orders.place(() -> List.of(items).forEach(reservations::reserve));
    }

    private void orderAndFail(Runnable work) {
        assertThatThrownBy(() -> orders.place(() -> {
                    work.run();
                    throw new IllegalStateException("withdrawn");
                }))
                .hasMessage("withdrawn");
    }

    private void awaitNoRecords() {
        await().atMost(Duration.ofMinutes(1)).until(() -> reservations.records() == recordsBefore);
    }

    @Test
    void closedSagaKeepsItsStepsAndFailsTheOppositeAssertion() {
        order("cup", "pot");

        assent.assertSagaClosed();
        assertThat(sales.items()).containsExactlyInAnyOrder("cup", "pot");
        assertThat(reservations.records()).isEqualTo(recordsBefore);
        assertThatThrownBy(assent::assertSagaCancelled).hasMessageContaining("but is CLOSED");
    }

    @ParameterizedTest
    @CsvSource({"BEFORE_STEP, ''", "AFTER_STEP, cup"})
    void failureInjectedAtAStepCancelsTheSaga(Point point, String released) {
        assent.failOnce("reserve", point);

        assertThatThrownBy(() -> order("cup")).hasMessage("The test injected a failure of \"reserve\" at " + point);

        assent.assertSagaCancelled();
        assertThat(String.join(" ", reservations.released())).isEqualTo(released);
        assertThat(sales.items()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"BEFORE_COMPENSATE", "AFTER_COMPENSATE"})
    void compensationsRunOnceAndInReverseOrderDespiteAFailure(Point point) {
        assent.failOnce("reserve", point);

        orderAndFail(() -> List.of("cup", "pot").forEach(reservations::reserve));

        assent.assertSagaCancelled();
        assertThat(reservations.released()).containsExactly("pot", "cup");
    }

    @Test
    void closedNestedSagaIsCompensatedWithItsParent() {
        orderAndFail(() -> order("cup"));

        assent.assertSagaCancelled();
        assertThat(reservations.released()).containsExactly("cup");
    }

    @Test
    void parentClosesAfterANestedSagaWasCancelledAndNoRecordRemains() {
        orders.place(() -> {
            orderAndFail(() -> reservations.reserve("cup"));
            order("pot");
        });

        assent.assertSagaClosed();
        assertThat(sales.items()).containsExactly("pot");
        awaitNoRecords();
    }

    @Test
    void committedDistributedStepIsCompensated() {
        orderAndFail(() -> reservations.reserveEverywhere("cup"));

        assent.assertCommitted();
        assent.assertSagaCancelled();
        assertThat(reservations.released()).containsExactly("cup");
    }

    @Test
    void abortedDistributedStepIsNotCompensated() {
        assent.failOnce("shop", Point.BEFORE_PREPARE);

        assertThatThrownBy(() -> orders.place(() -> reservations.reserveEverywhere("cup")))
                .isInstanceOf(TransactionAbortedException.class);

        assent.assertSagaCancelled();
        assertThat(reservations.released()).isEmpty();
        assertThat(sales.items()).isEmpty();
    }

    @Test
    void sagaThatHasTimedOutRejectsStepsAndCannotClose() {
        String saga = sagas.start("abandoned", Duration.ofMillis(100));
        await().atMost(Duration.ofMinutes(1))
                .until(() -> sagas.status(saga).orElseThrow().isCancelled());

        assertThatThrownBy(() -> sagas.run(saga, () -> reservations.reserve("cup")))
                .isInstanceOf(SagaEndedException.class);
        assertThatThrownBy(() -> sagas.close(saga)).isInstanceOf(SagaCancelledException.class);
    }

    @Test
    void permanentlyFailedCompensationIsNotReportedAsCancelled() {
        orderAndFail(() -> List.of("cup", "perishable").forEach(reservations::reserve));

        assertThatThrownBy(assent::assertSagaCancelled)
                .hasMessageContainingAll("without an operator", "FAILED_TO_CANCEL");
        assertThat(sales.items()).containsExactly("perishable");
    }
}
