package io.assent.test;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaStatus;
import io.assent.protocol.Outcome;
import io.assent.protocol.api.TransactionView;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Injects faults into the transactions of an {@link AssentTest}, waits for them to complete and checks their outcomes.
 * Obtain it as a parameter of a test or lifecycle method, or as a bean.
 *
 * <p>The methods apply to the running test, from its first {@code @BeforeEach} method to its last {@code @AfterEach}
 * method, and to all applications in the JVM that use the embedded coordinator. They may be called from any thread.
 */
public final class AssentTestKit {

    static final AssentTestKit INSTANCE = new AssentTestKit();

    private final Participants participants = new Participants();
    private volatile @Nullable RunningTest test;

    private AssentTestKit() {}

    /**
     * Makes the next operation that reaches the point fail. Each call arms one failure. The test fails if the point is
     * not reached.
     *
     * @param name the participant ID, the bean name of an action's handler, or the name of a saga step
     */
    public void failOnce(String name, Point point) {
        running().faults().arm(name, point, null);
    }

    /**
     * Makes the next operation that reaches the point wait for the duration, or until the test method has ended. Each
     * call arms one delay. The test fails if the point is not reached.
     *
     * @param name the participant ID, the bean name of an action's handler, or the name of a saga step
     */
    public void delayOnce(String name, Point point, Duration delay) {
        running().faults().arm(name, point, requirePositive(delay, "delay"));
    }

    /**
     * Ends the execution of the next saga method that reaches the point, as a crash of its service would. The step throws,
     * no further step runs, and the saga is neither closed nor cancelled. If it has an {@linkplain
     * io.assent.participant.saga.Saga#idempotencyKey idempotency key}, the next call resumes it at once. Each call arms
     * one crash. The test fails if the point is not reached.
     *
     * @param step the name of a saga step
     * @param point {@link Point#BEFORE_STEP} or {@link Point#AFTER_STEP}
     * @since 0.1.0
     */
    public void crashOnce(String step, Point point) {
        if (point != Point.BEFORE_STEP && point != Point.AFTER_STEP) {
            throw new IllegalArgumentException("A crash needs the point BEFORE_STEP or AFTER_STEP, but has " + point);
        }
        running().faults().armCrash(step, point);
    }

    /**
     * Makes the next attempt of each {@linkplain io.assent.participant.saga.Saga#autoResume saga that resumes by itself}
     * and has crashed or failed, without waiting for its back-off. In a test, such a saga continues only through this
     * method or a repeated call.
     *
     * @return the number of attempts, which have all ended
     * @since 0.1.0
     */
    public int resumeSagas() {
        RunningTest _ = running();
        // A thread of its own lacks the test's tenant, user and transaction, as it would in production.
        return CompletableFuture.supplyAsync(
                        participants::resumeSagas, task -> BackgroundThreads.start("assent-test-resumption", task))
                .join();
    }

    /**
     * Waits up to 30 seconds for the transactions of this test to complete.
     *
     * @see #awaitCompletion(Duration)
     */
    public void awaitCompletion() {
        awaitCompletion(RunningTest.DEFAULT_TIMEOUT);
    }

    /**
     * Waits for the transactions of this test to complete. A transaction is complete when it has an outcome, its
     * branches have ended and have run their completion callbacks, and its actions are confirmed or cancelled. The call
     * also waits for the callbacks of the sagas that have closed or been cancelled, but not for an active saga.
     *
     * @throws AssertionError if a transaction is incomplete after the timeout, or needs an operator to complete
     */
    public void awaitCompletion(Duration timeout) {
        running().awaitCompletion(requirePositive(timeout, "timeout"));
    }

    /**
     * Waits for completion, and asserts that the last transaction that began in this test has committed.
     *
     * @return that transaction
     */
    public TransactionView assertCommitted() {
        return running().assertOutcome(Outcome.COMMITTED);
    }

    /**
     * Waits for completion, and asserts that the last transaction that began in this test has aborted.
     *
     * @return that transaction, which has the reason
     */
    public TransactionView assertAborted() {
        return running().assertOutcome(Outcome.ABORTED);
    }

    /** Waits for completion, and asserts that the last top-level saga of this test has closed. */
    public void assertSagaClosed() {
        running().assertSaga(SagaStatus.CLOSED);
    }

    /** Waits for completion, and asserts that the last top-level saga of this test is cancelled and compensated. */
    public void assertSagaCancelled() {
        running().assertSaga(SagaStatus.CANCELLED);
    }

    /** Returns the current state of the transactions that began in this test, oldest first, up to the last 10,000. */
    public List<TransactionView> transactions() {
        return running().transactions();
    }

    /** Returns the base URL of the coordinator's REST API and console. It is also available outside a test. */
    public URI coordinatorUrl() {
        return TestCoordinator.shared().url();
    }

    private static Duration requirePositive(Duration duration, String name) {
        if (!duration.isPositive()) {
            throw new IllegalArgumentException("The " + name + " must be positive, but is " + duration);
        }
        return duration;
    }

    private RunningTest running() {
        RunningTest running = test;
        if (running == null) {
            throw new IllegalStateException("No @AssentTest is running. Call AssentTestKit from a test method, or from"
                    + " a @BeforeEach or @AfterEach method, of a class that is annotated with @AssentTest.");
        }
        return running;
    }

    Participants participants() {
        return participants;
    }

    RunningTest beginTest() {
        RunningTest begun = new RunningTest(TestCoordinator.shared(), participants);
        test = begun;
        return begun;
    }

    void endTest() {
        test = null;
    }

    /** Adds the saga to the running test, if there is one. */
    void track(SagaContext saga) {
        RunningTest running = test;
        if (running != null) {
            running.sagas().add(saga);
        }
    }

    /** Returns the faults of the running test, if there is one. */
    Optional<Faults> faults() {
        return Optional.ofNullable(test).map(RunningTest::faults);
    }

    /** Applies the fault that the running test has armed for the point, if any, and returns whether it is a failure. */
    boolean failsAt(String name, Point point) {
        RunningTest running = test;
        return running != null && running.faults().fire(name, point);
    }
}
