package io.assent.participant.saga;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs a method in a new saga. When the method returns, the saga <i>closes</i>, and its {@linkplain SagaStep steps}
 * stay in effect. The saga is <i>cancelled</i> instead if the method throws any exception, checked or not, or responds
 * with an error status through its result or the servlet response. The coordinator compensates the steps of a cancelled
 * saga, latest first.
 *
 * <pre>
 * &#64;Saga(timeout = "2m")
 * public void book(Trip trip) {
 *     hotel.post().uri("/rooms").body(trip.stay()).retrieve().toBodilessEntity();
 *     airline.post().uri("/seats").body(trip.flight()).retrieve().toBodilessEntity();
 * }
 * </pre>
 *
 * <p>If the thread already has a saga, the new one is nested in it. A nested saga can be cancelled on its own, and is
 * compensated if its parent is cancelled later.
 *
 * <p>With {@code @Async}, the whole saga runs on the executor's thread, and a failed future cancels it.
 *
 * <p>The method throws {@link SagaCancelledException} if the saga was cancelled before it could close, and {@link
 * SagaOutcomeUnknownException} if no coordinator reported the outcome in time.
 *
 * <p>The method must not run in a distributed transaction, which could roll back after the saga has closed. For the
 * same reason, it must not run in a local read-write transaction, unless the saga is nested.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface Saga {

    /**
     * The time after which the saga is cancelled unless it has closed. If the service crashes, compensation begins only
     * when this timeout expires. {@linkplain #idempotencyKey Resuming} the saga does not extend the timeout. Accepts a
     * duration such as {@code 30s} or {@code PT30S}, or a property placeholder.
     */
    String timeout() default "5m";

    /** A human-readable name of at most 128 characters. Defaults to the class and method name. */
    String name() default "";

    /**
     * A SpEL expression, such as {@code "#order.id"}, for the business key by which operators recognize the saga. The
     * coordinators store its first 128 characters. Unlike an {@link #idempotencyKey}, this key is only a label: sagas
     * with the same key are independent of each other.
     */
    String key() default "";

    /**
     * A SpEL expression for the idempotency key, such as {@code "'trip-' + #trip.id"}. At most one saga closes for each
     * key, and a repeated call resumes the saga of a crashed service. A null or blank result means no key. Keys are
     * scoped by {@code spring.application.name}, and last for the coordinators' retention period after their saga has
     * finished.
     *
     * <p>To resume a saga, the method runs again, and its finished steps return their stored results. <b>Work outside
     * steps runs again, so it must be idempotent.</b> If the repetition omits a step or changes its arguments, the saga
     * is cancelled. After a cancellation, the next call waits for the compensations, and runs in a new saga.
     *
     * <p>If a saga with the key has closed, the method is not invoked: a {@code void} method returns, and any other
     * returns its {@linkplain #storeResult stored result} or throws {@link SagaAlreadyClosedException}. A concurrent duplicate waits for the outcome, and throws
     * {@link SagaInProgressException} after twice {@code assent.initiator.timeout}.
     *
     * <p>The service must be a participant, because it stores the keys in its database. A saga with an idempotency key
     * cannot be nested in another, and all of its steps must use Assent's SDK or clients.
     *
     * @since 0.1.0
     */
    String idempotencyKey() default "";

    /**
     * A SpEL expression that describes the request, such as {@code "#trip"} for a record. A call whose {@link
     * #idempotencyKey} was used with another fingerprint is rejected with {@link SagaException}. Only a hash of its text
     * is stored.
     *
     * @since 0.1.0
     */
    String fingerprint() default "";

    /**
     * Whether to store the method's result with its {@link #idempotencyKey}, so that a repeated call returns it. The
     * result is stored as JSON in the service's database, and the saga is cancelled unless that JSON can be read back
     * as the declared type.
     *
     * @since 0.1.0
     */
    boolean storeResult() default false;

    /**
     * The exception types that make a rejection final. Such an exception cancels the saga like any other, but a
     * repeated call with the same {@link #idempotencyKey} then runs nothing. It throws a new exception of the same type
     * and message, or {@link SagaRejectedException} if the type has further fields or no suitable constructor.
     *
     * @since 0.1.0
     */
    Class<? extends Throwable>[] finalFor() default {};

    /**
     * Whether the service finishes the call by itself. The method's arguments, and the values of any {@code
     * ActionContext} beans, are stored as JSON in the service's database. After a crash, a shutdown or an exception
     * that is not {@linkplain #finalFor final}, any instance repeats the call with a back-off, as a caller with the same
     * {@link #idempotencyKey} would. Every call needs such a key.
     *
     * <p>If the first attempt fails, the caller receives {@link SagaInProgressException}, because the saga may still
     * succeed. A response with an error status ends the call, and is not repeated. The method is identified by the
     * saga's {@link #name}, and its parameters by their names.
     *
     * @since 0.1.0
     */
    boolean autoResume() default false;

    /** Whether the method needs an enclosing saga. By default, it starts a top-level saga if the thread has none. */
    SagaPropagation propagation() default SagaPropagation.NESTED;
}
