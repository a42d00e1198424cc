package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.commit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.github.tomakehurst.wiremock.client.WireMock;
import io.assent.participant.TransactionContext;
import io.assent.participant.action.Actions;
import io.assent.participant.action.PermanentActionException;
import io.assent.participant.internal.action.ActionReporter;
import io.assent.participant.internal.xa.branch.ActionApplication.Charge;
import io.assent.participant.internal.xa.branch.ActionApplication.Payment;
import io.assent.protocol.Member;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.transaction.IllegalTransactionStateException;

/**
 * Runs {@link ActionContract} on H2 with JPA, and tests the validation, retries and monitoring of actions. An action
 * makes a reservation in another system, which the SDK confirms after a commit or cancels after an abort.
 */
@SystemTest
class H2ActionTest extends ActionContract {

    @Override
    @Nullable
    String newDatabase() {
        return null;
    }

    /** Runs the work in a request, and checks that the action in it is rejected before anything is recorded. */
    private void assertRejected(String cause, Callable<?> work) {
        TransactionId transaction = coordinator.transaction();
        AtomicReference<Throwable> thrown = new AtomicReference<>();
        bank.call(transaction, () -> {
            thrown.set(catchThrowable(work::call));
            return "done";
        });
        assertThat(thrown.get())
                .isInstanceOf(IllegalTransactionStateException.class)
                .hasMessageStartingWith("The action \"payment\" cannot run " + cause + ". ");
        assertThat(calls("rejected")).isEmpty();
        assertThat(pending(transaction)).isEmpty();
        abortFully(transaction);
    }

    @Test
    void rejectsAnActionStartedOutsideAReadWriteBranch() {
        BankApplication.Work work = bank.work();
        Callable<?> pay = () -> pay("rejected");
        String independent = "in work that is independent of the distributed transaction";

        assertThatThrownBy(() -> work.required(pay)).hasMessageContaining("outside a distributed transaction");
        assertRejected("outside the branch", pay);
        assertRejected("in a read-only transaction", () -> work.readOnlyBranch(pay));
        assertRejected("in a read-only transaction", () -> work.distributed(() -> work.readOnly(pay)));
        assertRejected(independent, () -> work.branch(() -> work.requiresNew(pay)));
        assertRejected(independent, () -> work.branch(() -> work.notSupported(pay)));
        assertRejected(independent, () -> work.distributed(() -> work.requiresNew(pay)));
        assertRejected("on a thread that has no access to the branch", () -> {
            TransactionContext context = TransactionContext.current();
            throw CompletableFuture.supplyAsync(() -> {
                        TransactionContext.Scope bound = context.bind();
                        RuntimeException rejection = (RuntimeException) catchThrowable(pay::call);
                        bound.close();
                        return rejection;
                    })
                    .get();
        });
    }

    @Test
    void rejectsAHandlerThatIsNotABeanAndANullOrOversizedArgument() {
        Actions actions = bank.bean(Actions.class);
        Payment payment = bank.bean(Payment.class);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> actions.run(new Payment(bank.bean(ActionSteps.class)), Charge.of("rejected")))
                .withMessageContaining("is not a bean");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> actions.run(payment, null))
                .withMessageContaining("must not be null");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> actions.run(payment, new Charge("rejected", "x".repeat(65_536))))
                .withMessageContaining("the limit is 65536");
    }

    @Test
    void oversizedResultCancelsTheActionAndVotesNo() {
        TransactionId transaction = coordinator.transaction();
        Bank.Response response = inBranch(transaction, () -> pay(transaction + "-oversized"));

        assertThat(response.member().vote()).isEqualTo(Vote.NO);
        assertThat(bank.branches().abortReason(transaction).orElseThrow()).contains("the limit is 65536");
        awaitCompletion(transaction);
        assertThat(calls(transaction + "-oversized")).containsExactly("reserve", "cancel");
    }

    @ParameterizedTest
    @ValueSource(strings = {"assent_action", "assent_action_result"})
    void retriesConfirmAndNeverCancelsIfAJournalRowCannotBeDeleted(String table) {
        TransactionId transaction = coordinator.transaction();
        jdbc().execute("CREATE TABLE pin (t CHAR(40), a CHAR(36), FOREIGN KEY (t, a) REFERENCES " + table + ")");
        ActionSteps.once(
                "before-confirm",
                transaction,
                () -> jdbc().update(
                                "INSERT INTO pin SELECT transaction_id, action_id FROM assent_action WHERE transaction_id = ?",
                                transaction.toString()));
        Member member = payIn(transaction);
        prepareFully(transaction, member);

        assertThat(send(commit(transaction, member))).isEmpty();
        await().until(() -> bank.bean(ActionSteps.class).callsOf(transaction).size() >= 3);
        jdbc().execute("DELETE FROM pin");
        awaitCompletion(transaction);
        jdbc().execute("DROP TABLE pin");
        assertThat(calls(transaction)).containsExactly("reserve", "confirm");
    }

    @Test
    void hangingHandlerStaysWithinItsConcurrencyLimitAndDoesNotBlockOtherHandlers() {
        TransactionId hanging = coordinator.transaction();
        TransactionId unaffected = coordinator.transaction();
        CompletableFuture<Void> released = new CompletableFuture<>();
        AtomicInteger started = new AtomicInteger();
        ActionSteps.always("before-cancel", hanging, () -> {
            started.incrementAndGet();
            released.join();
        });
        inBranch(hanging, () -> List.of(pay(hanging), pay(hanging), pay(hanging)));
        abortFully(hanging);
        await().until(() -> started.get() >= 2);

        Bank.Response response = inBranch(
                unaffected,
                () -> bank.bean(ActionApplication.Notification.class).send(unaffected.toString()));
        commitFully(unaffected, response.member());

        assertThat(started).hasValue(2);
        released.complete(null);
        awaitCompletion(hanging);
    }

    @Test
    void errorsAndInterruptsOfAHandlerAreRetried() {
        TransactionId transaction = coordinator.transaction();
        ActionSteps.once("before-confirm", transaction, () -> {
            Thread.currentThread().interrupt();
            throw new NoClassDefFoundError("com/example/Provider");
        });
        commitFully(transaction, payIn(transaction));
        assertThat(calls(transaction)).containsExactly("reserve", "confirm");
    }

    @Test
    void healthAndMetricsShowPendingFailedAndUnknownActions() {
        TransactionId refused = coordinator.transaction();
        ActionSteps.always("before-cancel", refused, () -> {
            throw new PermanentActionException("The account is closed");
        });
        leaveIntent(refused, "payment", refused.toString());
        await().until(() -> gauge("failed") == 1 && gauge("pending") == 0);
        assertThat(health().getStatus()).isEqualTo(Status.UNKNOWN);
        assertThat(health().getDetails()).containsEntry("failed", 1L).containsEntry("pending", 0L);
        jdbc().update("DELETE FROM assent_action");

        leaveIntent(coordinator.transaction(), "renamed", "unknown");
        await().until(() -> gauge("failed") == 0 && gauge("pending") == 1);
        assertThat(health().getStatus()).isEqualTo(Status.UNKNOWN);
        assertThat(health().getDetails()).containsEntry("unknownHandlers", List.of("renamed"));
        assertThat(bank.bean(MeterRegistry.class)
                        .get("assent.participant.actions.age")
                        .timeGauge()
                        .value())
                .isPositive();

        jdbc().update("UPDATE assent_action SET handler_name = 'payment'");
        await().until(() -> gauge("pending") == 0 && health().getStatus().equals(Status.UP));
        assertThat(calls("unknown")).containsExactly("cancel");
    }

    private double gauge(String state) {
        return bank.bean(MeterRegistry.class)
                .get("assent.participant.actions")
                .tags("participant", Bank.ID, "state", state)
                .gauge()
                .value();
    }

    private Health health() {
        return bank.context()
                .getBean("assentActionsHealthIndicator", HealthIndicator.class)
                .health();
    }

    @Test
    void reportsAFailingCancellationToTheCoordinator() {
        coordinator.server().stubFor(WireMock.post("/v1/actions").willReturn(WireMock.okJson("{}")));
        TransactionId transaction = coordinator.transaction();
        ActionSteps.fail("before-cancel", transaction);
        payIn(transaction);
        abortFully(transaction);
        await().until(() -> pending(transaction).getFirst().lastError() != null);

        ActionReporter reporter = bank.bean(ActionReporter.class);
        assertThat(reporter.isRunning()).isTrue();
        reporter.stop();
        reporter.start(); // Reports without waiting for the interval.

        await().untilAsserted(() -> assertThat(
                        coordinator.server().findAll(WireMock.postRequestedFor(WireMock.urlEqualTo("/v1/actions"))))
                .anySatisfy(request -> assertThat(request.getBodyAsString())
                        .contains(Bank.ID, "CANCEL", "The provider is unavailable")
                        .containsOnlyOnce(transaction.toString())));
        ActionSteps.repair("before-cancel", transaction);
        awaitCompletion(transaction);
    }
}
