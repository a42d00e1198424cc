package io.assent.participant.internal.call;

import io.assent.protocol.api.ProblemType;
import java.util.function.Predicate;

/** How one attempt to send a request has ended. */
public sealed interface CallResult {

    /**
     * The called service or a gateway has responded.
     *
     * @param mayReport whether the response may be a {@link Problem} of a given type. The problem itself is read only
     *     on demand
     */
    record Response(CallStatus status, CallHeaders headers, Predicate<ProblemType> mayReport) implements CallResult {}

    /** The attempt has ended without a response. */
    sealed interface Failure extends CallResult {

        /** Returns the exception that the application receives. */
        Throwable cause();
    }

    /** The request has not left this service, so it has had no effect. */
    record NeverSent(Throwable cause) implements Failure {}

    /** The request may or may not have been executed. */
    record Lost(Throwable cause) implements Failure {}
}
