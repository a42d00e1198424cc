package io.assent.participant.saga;

import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedRuntimeException;

/** Thrown when a saga does not end as requested, or its coordinator rejects a request. */
public class SagaException extends NestedRuntimeException {

    /** Creates the exception with a message and an optional cause. */
    public SagaException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
