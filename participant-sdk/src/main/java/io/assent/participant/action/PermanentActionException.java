package io.assent.participant.action;

import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedRuntimeException;

/**
 * Thrown by {@link ActionHandler#confirm} or {@link ActionHandler#cancel} if no retry can succeed, for example because
 * the reservation has expired.
 *
 * <p>The action is marked as failed and is kept until an operator repairs it. A failed confirm is never followed by
 * cancel, and gives the committed transaction a heuristic outcome.
 */
public class PermanentActionException extends NestedRuntimeException {

    /** Creates the exception with a message for the operator. */
    public PermanentActionException(String message) {
        super(message);
    }

    /** Creates the exception with a message for the operator and a cause. */
    public PermanentActionException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
