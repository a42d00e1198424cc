package io.assent.participant.internal.call;

import java.io.IOException;

/** A call that this service has received, and its response. */
public interface ServedCall {

    /** Returns the headers of the request. */
    CallHeaders headers();

    /** Returns false if the request is declared to change nothing. */
    boolean mayWrite();

    /** Returns the method and the path, which a retry of the request shares. */
    String target();

    /** Returns the name of the handler's route, for the log. */
    String route();

    /** Returns the host and the port at which the call has reached this service. */
    String address();

    /** Returns the record of the handler's failure and of the work that the SDK has rejected. */
    RejectedWork rejectedWork();

    /** Returns whether the status and the headers of the response have been sent, and so can no longer change. */
    boolean isCommitted();

    /** Returns the status that the response has so far. */
    CallStatus status();

    /** Sets a header of the response. */
    void setHeader(String name, String value);

    /** Keeps caches from replaying the response. */
    void preventCaching();

    /** Gives the response the status of an internal error. */
    void fail();

    /** Discards the response that the application has produced so far. */
    void reset();

    /** Completes the response with a problem. */
    void reject(Problem problem) throws IOException;
}
