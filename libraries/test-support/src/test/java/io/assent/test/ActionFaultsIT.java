package io.assent.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.TransactionAbortedException;
import io.assent.participant.action.Actions;
import io.assent.protocol.SystemTest;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.transaction.HeuristicCompletionException;

/**
 * Tests that {@link AssentTestKit} injects faults into the calls of an action handler, and waits for those calls. An
 * action handler reserves something outside the database, here a payment. It confirms the reservation if the
 * transaction commits, and cancels it otherwise.
 */
@SystemTest
class ActionFaultsIT extends StoreFixture {

    @Autowired
    private AssentTestKit assent;

    @Autowired
    private Actions actions;

    @Autowired
    private RecordingPaymentHandler payment;

    @BeforeEach
    void forgetCalls() {
        payment.calls.clear();
    }

    private void pay(String card) {
        template.executeWithoutResult(transaction -> actions.run(payment, card));
    }

    private void payAndAbort(String card) {
        assent.failOnce("shop", Point.BEFORE_PREPARE);
        assertThatThrownBy(() -> pay(card)).isInstanceOf(TransactionAbortedException.class);
    }

    @ParameterizedTest
    @CsvSource({"BEFORE_RESERVE, cancel", "AFTER_RESERVE, reserve cancel"})
    void aFailureInjectedAtReserveAbortsTheTransactionAndCallsCancel(Point point, String calls) {
        assent.failOnce("payment", point);

        assertThatThrownBy(() -> pay("visa")).hasMessage("The test injected a failure of \"payment\" at " + point);

        assent.assertAborted();
        assertThat(String.join(" ", payment.calls)).isEqualTo(calls);
    }

    @ParameterizedTest
    @CsvSource({"BEFORE_CONFIRM, reserve confirm", "AFTER_CONFIRM, reserve confirm confirm"})
    void assertCommittedWaitsUntilAFailedConfirmHasBeenRetried(Point point, String calls) {
        assent.failOnce("payment", point);

        pay("visa");

        assent.assertCommitted();
        assertThat(String.join(" ", payment.calls)).isEqualTo(calls);
    }

    @ParameterizedTest
    @CsvSource({"BEFORE_CANCEL, reserve cancel", "AFTER_CANCEL, reserve cancel cancel"})
    void awaitCompletionWaitsUntilAFailedCancelHasBeenRetried(Point point, String calls) {
        assent.failOnce("payment", point);

        payAndAbort("visa");

        assent.awaitCompletion();
        assertThat(String.join(" ", payment.calls)).isEqualTo(calls);
    }

    @Test
    void awaitCompletionTimesOutAndNamesTheActionWhoseCancelIsDelayed() {
        assent.delayOnce("payment", Point.BEFORE_CANCEL, Duration.ofDays(1));

        payAndAbort("visa");

        assertThatThrownBy(() -> assent.awaitCompletion(Duration.ofMillis(50)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("the action \"payment\" is not confirmed or cancelled yet");
    }

    @Test
    void aPermanentlyFailedConfirmIsNotReportedAsACommit() {
        try {
            pay("closed");
        } catch (HeuristicCompletionException e) {
            // The initiator learns of the failure only if it is known when the coordinator responds.
        }

        assertThatThrownBy(assent::assertCommitted)
                .isInstanceOf(AssertionError.class)
                .hasMessageContainingAll("without an operator", "The card is closed", "HAZARD");
    }

    @Test
    void aPermanentlyFailedCancelIsNotReportedAsAnAbort() {
        payAndAbort("closed");

        assertThatThrownBy(assent::assertAborted)
                .isInstanceOf(AssertionError.class)
                .hasMessageContainingAll("without an operator", "The card is closed");
    }
}
