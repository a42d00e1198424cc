package io.assent.participant.saga;

import io.assent.participant.BranchOutside;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs a method as a step of the current saga. The method's changes commit at once, in one transaction with a record
 * of its arguments and result. If the saga is cancelled, the step's <i>compensation</i> undoes the changes. The
 * compensation is the {@link Compensate} method that names the step, and it can take the stored values as parameters.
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
 * <p>A step is a transaction boundary, so put this annotation where {@code @Transactional} is.
 *
 * <p>Any exception, checked or not, rolls the step back.
 *
 * <p>The values that the compensation takes must survive a round trip through JSON. The compensation receives each
 * argument as it was before the step. If the step changes one of these arguments, as {@code save} does by setting the
 * ID, the step must therefore also return that argument, and the compensation must take the result.
 *
 * <p>Without a service layer, the method may be that of a controller. Objects such as the servlet request are never
 * stored. A header, a cookie or the principal is stored only if the compensation takes it. A response with status 4xx
 * or 5xx rolls the step back and is returned to the caller.
 *
 * <p>{@code @Transactional} selects the transaction manager, the isolation level and the timeout. Add
 * {@code @DistributedTransactional} to make the step a distributed transaction. A step cannot join its caller's
 * transaction. A transactional method that the step calls directly keeps its timeout, and also its isolation level if
 * the step has run no statement yet.
 *
 * <p>A step runs at most once for each saga and {@linkplain #key key}:
 *
 * <ul>
 *   <li>A repeated call returns the stored result, or throws {@link IllegalStateException} if an argument differs.
 *   <li>If the step has no key, a second call counts as repeated only if it comes from a retry of the HTTP request or
 *       of the {@link Sagas#run} that made the first call. Any other second call is rejected.
 *   <li>A call after the saga has ended throws {@link SagaEndedException}.
 * </ul>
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
     * The behavior when the caller has no saga. By default, the call is rejected. With {@code LOCAL}, the method runs
     * as it would without this annotation, so it can join its caller's transaction. {@code LOCAL} requires
     * {@code @Transactional}.
     */
    BranchOutside outside() default BranchOutside.REFUSE;
}
