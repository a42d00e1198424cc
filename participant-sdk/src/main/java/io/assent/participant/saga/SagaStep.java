package io.assent.participant.saga;

import io.assent.participant.BranchOutside;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs a method as a step of the current saga. The method's changes commit at once, in one transaction with a record
 * of its arguments and result. If the saga is cancelled, the {@link Compensate} method of the same name receives these.
 *
 * <pre>
 * &#64;SagaStep("room")
 * &#64;Transactional
 * public Stay reserve(Stay stay) {
 *     return stays.save(stay);
 * }
 *
 * &#64;Compensate("room")
 * &#64;Transactional
 * public void release(Stay stay, Stay saved) {
 *     stays.deleteById(saved.getId());
 * }
 * </pre>
 *
 * <p>Put the annotation where {@code @Transactional} is, because it is a transaction boundary.
 *
 * <p>The values that the compensation takes must survive a round trip through JSON. It receives an argument as it was
 * before the step, so the step may change that argument only if the compensation also receives it as the result.
 * Any exception, checked or not, rolls the step back.
 *
 * <p>Without a service layer, the method may be that of a controller. Objects such as the servlet request are not
 * stored, and a header, a cookie or the principal only if the compensation takes it. A response with status 4xx or 5xx
 * rolls the step back and is returned to the caller.
 *
 * <p>{@code @Transactional} selects the transaction manager, the isolation level and the timeout. Add
 * {@code @DistributedTransactional} to make the step a distributed transaction. A step cannot join its caller's
 * transaction. A transactional method that the step calls directly keeps its timeout, and also its isolation level if
 * the step has run no statement yet.
 *
 * <p>A step runs at most once for each saga and {@linkplain #key key}. A repeated call returns the stored result, or
 * throws {@link IllegalStateException} if an argument differs. Without a key, only a retry of the request or the run that
 * made the first call counts as repeated, and any other second call is rejected. A call after the saga has ended throws
 * {@link SagaEndedException}.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface SagaStep {

    /**
     * The name of the step, which is unique in the service and is stored with each record. It starts with a letter or a
     * digit, and has at most 64 letters, digits, dots, hyphens and underscores.
     */
    String value();

    /**
     * A SpEL expression, such as {@code "#stay.id"}, that distinguishes the calls of a step that runs several times in
     * one saga. It must yield a value that is not blank.
     */
    String key() default "";

    /**
     * The behavior when the caller has no saga. By default, the call is rejected. With {@code LOCAL}, the method must have
     * {@code @Transactional}, and runs as it does without this annotation, so it can join its caller's transaction.
     */
    BranchOutside outside() default BranchOutside.REFUSE;
}
