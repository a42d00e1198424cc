package io.assent.participant.saga;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the method that undoes a {@link SagaStep}. It returns {@code void}, and takes the step's argument, optionally
 * followed by its result. It may be in any bean of the service.
 *
 * <p>The method is called only if the step has committed. It runs in one transaction with the deletion of the step's
 * record, so its database changes take effect exactly once. After an exception, the transaction rolls back and the
 * coordinator retries. Throw {@link io.assent.participant.action.PermanentActionException} to leave the step to an
 * operator instead.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface Compensate {

    /** The name of the step. After renaming a step, list the earlier name too, until its sagas have ended. */
    String[] value();
}
