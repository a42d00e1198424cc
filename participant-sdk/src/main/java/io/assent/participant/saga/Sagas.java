package io.assent.participant.saga;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs and controls sagas from code, as an alternative to {@link Saga}. There are three uses:
 *
 * <ul>
 *   <li>{@link #execute} runs a whole saga in one call.
 *   <li>{@link #attempt(Supplier)} runs an optional part of the current saga.
 *   <li>{@link #start(String, Duration) start} begins a saga that outlasts one method call, and returns its URL. With
 *       that URL, any instance of any service that uses the same coordinators can {@link #run} work in the saga, and
 *       {@link #close} or {@link #cancel} it.
 * </ul>
 *
 * <p>A saga either <i>closes</i>, so that its steps stay in effect, or is <i>cancelled</i>, so that they are
 * compensated.
 *
 * <p>The methods that contact a coordinator retry for {@code assent.initiator.timeout}. They throw {@link
 * IllegalArgumentException} for text that is not the URL of a saga.
 */
public interface Sagas {

    /**
     * Starts a saga, which is nested in the current thread's saga if there is one.
     *
     * @param name a human-readable name of at most 128 characters
     * @param timeout the time after which the saga is cancelled unless it has closed
     * @return the URL that identifies the saga
     * @throws io.assent.participant.CoordinatorUnavailableException if no coordinator could start it
     */
    String start(String name, Duration timeout);

    /**
     * Like {@link #start(String, Duration)}, with a business key by which operators recognize the saga.
     *
     * @param key a value such as an order number, of which the coordinators store the first 128 characters
     */
    default String start(String name, String key, Duration timeout) {
        return start(name, timeout);
    }

    /**
     * Runs the work as a {@link Saga} method does: its saga closes if it returns, and is cancelled if it throws.
     *
     * @throws SagaAlreadyClosedException if another call has closed the saga of the definition's idempotency key
     * @throws SagaInProgressException if the saga of that key is still running or being compensated
     * @throws SagaCancelledException if the saga was cancelled before it could close
     * @throws SagaOutcomeUnknownException if no coordinator reported the outcome
     * @since 0.1.0
     */
    default <T extends @Nullable Object> T execute(SagaDefinition definition, Supplier<T> work) {
        throw new UnsupportedOperationException(getClass().getName() + " does not support Sagas.execute.");
    }

    /**
     * Runs the work as {@link #execute} does, and {@linkplain Saga#storeResult stores its result} with the definition's
     * idempotency key, if it has one. A repeated call then returns that result.
     *
     * @param resultType the type as which the result is stored and read, such as a record
     * @since 0.1.0
     */
    default <T extends @Nullable Object> T executeAndStore(
            SagaDefinition definition, Class<T> resultType, Supplier<T> work) {
        throw new UnsupportedOperationException(getClass().getName() + " does not support Sagas.executeAndStore.");
    }

    /**
     * Runs the work as {@link #execute} does, but returns normally if another call has closed the saga of the
     * definition's idempotency key.
     *
     * <p>A decorator must override this method. The default implementation calls {@link #execute}, and cannot tell its
     * {@link SagaAlreadyClosedException} from one that the work has thrown, so it passes both on.
     *
     * @since 0.1.0
     */
    default void executeWithoutResult(SagaDefinition definition, Runnable work) {
        execute(definition, () -> {
            work.run();
            return true;
        });
    }

    /** Runs optional work, as {@link #attempt(Supplier)} does. */
    default void attempt(Runnable work) {
        attempt(() -> {
            work.run();
            return true;
        });
    }

    /**
     * Runs work that the current saga can do without, in a nested saga. If the work throws, its steps are compensated,
     * including those whose outcome is unknown. The caller then receives the exception, and may continue. Otherwise the
     * steps become part of the current saga. Each call runs its steps anew.
     *
     * @throws org.springframework.transaction.IllegalTransactionStateException if the thread has no saga
     * @throws SagaCancelledException if the work has returned, but was compensated because one of its steps may have
     *     taken effect without the work receiving a successful result, as after a timeout
     * @throws SagaException if a compensation fails or exceeds {@code assent.initiator.timeout}; the current saga then
     *     cannot close
     */
    default <T extends @Nullable Object> T attempt(Supplier<T> work) {
        throw new UnsupportedOperationException(getClass().getName() + " does not support Sagas.attempt.");
    }

    /** Runs the work in the saga, as {@link #call} does. */
    default void run(String saga, Runnable work) {
        call(saga, () -> {
            work.run();
            return true;
        });
    }

    /**
     * Runs the work in the saga and returns its result. If the work throws, the saga stays active and any of the work's
     * steps may be in effect, so repeat the work or cancel the saga.
     *
     * @throws SagaCancelledException if the work has returned although one of its calls has an unknown outcome. The
     *     saga is then cancelled
     * @throws SagaException if no coordinator has confirmed the work's steps; repeat the work or cancel the saga
     */
    default <T extends @Nullable Object> T call(String saga, Supplier<T> work) {
        SagaContext.Scope bound = SagaContext.of(saga).bind();
        try (bound) {
            return work.get();
        }
    }

    /**
     * Closes the saga, so that its steps stay in effect. The call can be repeated.
     *
     * @throws SagaCancelledException if the saga has been cancelled
     * @throws SagaOutcomeUnknownException if no coordinator reported the outcome
     */
    void close(String saga);

    /**
     * Cancels the saga. Its compensations may still be running when the call returns. The call can be repeated.
     *
     * @throws SagaEndedException if the saga has closed
     * @throws SagaOutcomeUnknownException if no coordinator reported the outcome
     */
    void cancel(String saga);

    /**
     * Returns the status of the saga, or empty if the coordinators do not know it or no longer retain it.
     *
     * @throws io.assent.participant.CoordinatorUnavailableException if no coordinator responded
     */
    Optional<SagaStatus> status(String saga);
}
