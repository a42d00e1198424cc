package io.assent.participant.initiator;

import io.assent.protocol.Protocol;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs a method in a distributed transaction, following the conventions of Spring's {@code @Transactional}.
 *
 * <pre>
 * &#64;DistributedTransactional
 * &#64;Transactional
 * public void place(Order order) {
 *     orders.save(order);
 *     stock.post().uri("/items/{name}/take", order.item()).retrieve().toBodilessEntity();
 * }
 * </pre>
 *
 * <p>In a service with a database, put this annotation next to {@code @Transactional}. The local transaction then
 * commits or rolls back with the distributed one, and takes a connection only at its first statement.
 *
 * <p>The distributed transaction begins with the first outgoing call or the first local work. It commits when the
 * method returns, and aborts if the method throws an exception that matches the rollback rules. Only the method that
 * begins a transaction commits it.
 *
 * <p>That method throws {@link io.assent.participant.TransactionAbortedException} if the transaction aborted although
 * the method returned normally, {@link io.assent.participant.OutcomeUnknownException} if no coordinator reported the
 * outcome in time, and {@link io.assent.participant.CoordinatorUnavailableException} if the transaction could not be
 * begun.
 *
 * <p>After-commit callbacks run on the method's own thread, before it returns. They run later, on another thread, only
 * if the outcome is unknown or the service's own branch takes more than five seconds to complete.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@Documented
public @interface DistributedTransactional {

    /** The commit protocol. Applies only if this method begins the transaction. */
    Protocol protocol() default Protocol.TWO_PHASE;

    /**
     * The timeout, counted from when the transaction begins. Applies only if this method begins the transaction.
     *
     * <p>Accepts a duration from 100 ms to 24 h, such as {@code 30s} or {@code PT30S}, or a property placeholder.
     * Defaults to {@code assent.initiator.timeout}.
     */
    String timeout() default "";

    /** A human-readable transaction name of at most 128 characters. Defaults to the class and method name. */
    String name() default "";

    /**
     * Up to 15 labels by which operators find the transaction, each a name and a SpEL expression, such as {@code
     * "order=#order.id"}. A null or blank result means no label, and a result is truncated to 256 characters. Applies
     * only if this method begins the transaction.
     *
     * <p>The coordinators store the values as plain text.
     *
     * @since 0.1.0
     */
    String[] labels() default {};

    /** The propagation behavior, which determines how an existing transaction is treated. */
    Propagation propagation() default Propagation.REQUIRED;

    /** Exception types that abort the transaction, in addition to unchecked exceptions and errors. */
    Class<? extends Throwable>[] rollbackFor() default {};

    /** Exception types that do not abort the transaction. */
    Class<? extends Throwable>[] noRollbackFor() default {};

    /**
     * Whether every call in the transaction can safely be retried or left without a response. If false, a call that
     * may write and receives no response marks the transaction rollback-only.
     */
    boolean repeatableCalls() default false;

    /**
     * A SpEL expression for the idempotency key, such as {@code "'pay-' + #order.id"}. A null or blank result means no
     * key, but a null part of a concatenation is rejected. Keys are scoped by {@code spring.application.name}, and only
     * their hash is stored. A participant keeps a key in its database, for the coordinators' retention period from the
     * attempt that has committed.
     *
     * <p>If a transaction with the key has committed, the method is not invoked: a {@code void} method returns, and any
     * other returns its {@linkplain #storeResult stored result} or throws {@link
     * io.assent.participant.TransactionAlreadyCommittedException}. After an abort, the method runs in a new
     * transaction. A concurrent duplicate waits for the outcome, at most for the timeout.
     */
    String idempotencyKey() default "";

    /**
     * A SpEL expression that describes the request, such as {@code "#order.amount"}. A call whose {@link
     * #idempotencyKey} was used with another fingerprint is rejected with {@link
     * io.assent.participant.CoordinatorRefusedException}. Only a hash of its text is sent.
     *
     * @since 0.1.0
     */
    String fingerprint() default "";

    /**
     * Whether to store the method's result with its {@link #idempotencyKey}, so that a repeated call returns it. The
     * service must be a participant. The result is stored as JSON in its database, and the transaction aborts unless
     * that JSON can be read back as the declared type.
     *
     * @since 0.1.0
     */
    boolean storeResult() default false;
}
