package io.assent.participant.internal.action;

import java.util.UUID;

/** Wraps every call of a handler, so that tests can fail or delay it. Its exceptions count as the handler's. */
@FunctionalInterface
public interface ActionInterceptor {

    /** A method of a handler. */
    enum Step {
        RESERVE,
        CONFIRM,
        CANCEL
    }

    /**
     * Intercepts one call.
     *
     * @param handler the handler's bean name
     * @param call calls the handler
     */
    void intercept(String handler, Step step, UUID action, Runnable call);
}
