package io.assent.participant.internal.propagation;

import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;

/**
 * One request of the application, independent of its HTTP client. The adapter of that client calls {@link #beforeSend},
 * sends the request, and reports the result to {@link #onResponse} or {@link #onFailure}. Their results tell it how to
 * continue. Finally it closes the call.
 *
 * <p>This class itself serves a request that takes part in nothing. The subclasses add the rules for a transaction and
 * for a saga.
 */
sealed class OutgoingCall implements AutoCloseable permits TransactionCall, SagaRequest {

    private static final Logger LOG = LoggerFactory.getLogger(OutgoingCall.class);

    /** Tells the adapter of the HTTP client what to do with a response. */
    enum ResponseHandling {
        /** Pass it to the application unread. */
        PASS_ON,
        /** Read its body, and pass that to {@link OutgoingCall#onProblem}. */
        READ_PROBLEM
    }

    /** Tells the adapter how to continue after a problem response or a failure. */
    enum ErrorHandling {
        /** Pass the response or the exception to the application. */
        PASS_ON,
        /** Wait for {@link OutgoingCall#pause}, and send the request again to {@link OutgoingCall#uri}. */
        RESEND
    }

    final String method;

    /** The URL that the application has named. */
    final URI original;

    /** The headers that {@link Propagator} has chosen, which are the same in each attempt. */
    private final Map<String, String> fixedHeaders;

    OutgoingCall(String method, URI uri, Map<String, String> fixedHeaders) {
        this.method = method;
        this.original = uri;
        this.fixedHeaders = fixedHeaders;
    }

    /** Returns the scheme, the host and the port, without user information. */
    final String host() {
        return CallPath.originOf(original);
    }

    /** Returns where the request is to be sent. */
    URI uri() {
        return original;
    }

    /** Returns the time to wait before the request is sent again. */
    Duration pause() {
        return Duration.ZERO;
    }

    /** Adds the headers to a request that is about to be sent. */
    void beforeSend(HttpHeaders headers) {
        fixedHeaders.forEach(headers::set);
    }

    /** Like {@link #beforeSend(HttpHeaders)}, for a client that has the whole body. */
    void beforeSend(HttpHeaders headers, byte @Nullable [] body) {
        beforeSend(headers);
    }

    /** Records the response. Status 428 may mean that the service requires a transaction, which only the body tells. */
    ResponseHandling onResponse(int status, HttpHeaders headers) {
        return status == HttpStatus.PRECONDITION_REQUIRED.value() && ReceivedProblem.isProblem(headers)
                ? ResponseHandling.READ_PROBLEM
                : ResponseHandling.PASS_ON;
    }

    /**
     * Examines the body of a rejection. A missing transaction is logged, because a fallback can swallow the exception.
     *
     * @param sent the headers with which the request was sent
     */
    ErrorHandling onProblem(byte[] body, HttpHeaders sent) {
        if (ReceivedProblem.read(body, original).type() == ProblemType.TRANSACTION_REQUIRED) {
            LOG.error(
                    "{} rejected a {} request, because it had no distributed transaction. {}",
                    host(),
                    method,
                    fixedHeaders.containsKey(Headers.UNPROPAGATED)
                            ? "List that host in assent.propagation.hosts if the property is set, keep the SDK's interceptor"
                                    + " in a RestTemplate, and send the request before the transactional method returns."
                            : "Send it from a @DistributedTransactional method. On another thread, bind the"
                                    + " TransactionContext, or wrap the executor for Micrometer's context propagation.");
        }
        return ErrorHandling.PASS_ON;
    }

    /** Records that the request ended without a response, so that it may or may not have been executed. */
    ErrorHandling onFailure(Throwable failure) {
        return ErrorHandling.PASS_ON;
    }

    /**
     * Returns the action to run if the body of the recorded response breaks off, or null if that affects no outcome.
     */
    @Nullable
    Runnable bodyFailureHandler() {
        return null;
    }

    /** Ends the call, with or without a response. */
    @Override
    public void close() {}
}
