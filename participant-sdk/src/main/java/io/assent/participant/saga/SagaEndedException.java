package io.assent.participant.saga;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ResponseStatus;

/**
 * Thrown when a step, a nested saga or a cancellation comes too late for its saga. The call had no effect. Spring MVC
 * responds with status 409 unless the application handles the exception.
 */
@ResponseStatus(HttpStatus.CONFLICT)
public final class SagaEndedException extends SagaException {

    /** Creates the exception. */
    public SagaEndedException(String message) {
        super(message, null);
    }
}
