package io.assent.participant.internal.propagation;

import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.CallRequest;
import io.assent.participant.internal.call.CallResult;
import io.assent.participant.internal.state.LostTransaction;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One request of the application, independent of its transport. The adapter of a client calls {@link #beforeSend},
 * sends the request, and then calls {@link #onResponse} or {@link #onFailure}. The return value tells the adapter how
 * to continue. Finally, the adapter closes the call.
 *
 * <p>This base class serves a request that carries neither a transaction nor a saga. The subclasses add the rules for a
 * transaction and for a saga.
 */
public sealed class OutgoingCall implements AutoCloseable permits TransactionCall, SagaRequest {

    private static final Logger LOG = LoggerFactory.getLogger(OutgoingCall.class);

    /** Tells the adapter what to do with a response. */
    public enum ResponseHandling {
        /** Pass it to the application unread. */
        PASS_ON,
        /** Read its problem, and pass that to {@link OutgoingCall#onProblem}. */
        READ_PROBLEM
    }

    /** Tells the adapter how to continue after a problem response or a failure. */
    public enum ErrorHandling {
        /** Pass the response or the exception to the application. */
        PASS_ON,
        /** Wait for {@link OutgoingCall#pause}, and send the request again to {@link OutgoingCall#uri}. */
        RESEND
    }

    /** The request as the application has made it. A resent request can go to another {@link #uri}. */
    final CallRequest request;

    /** The headers that {@link Propagator} has chosen, which are the same in each attempt. */
    private final Map<String, String> fixedHeaders;

    private @Nullable LostTransaction lost;

    OutgoingCall(CallRequest request, Map<String, String> fixedHeaders) {
        this.request = request;
        this.fixedHeaders = fixedHeaders;
    }

    public final CallRequest request() {
        return request;
    }

    /** Returns where the request is to be sent. */
    public URI uri() {
        return request.uri();
    }

    /** Returns the time to wait before the request is sent again. */
    public Duration pause() {
        return Duration.ZERO;
    }

    /** Returns whether a transaction or saga depends on the result of this call. */
    public boolean takesPart() {
        return false;
    }

    /** Returns the time after which a response is of no use, or null if there is no such limit. */
    public @Nullable Duration timeLeft() {
        return null;
    }

    /** Makes a rejection of this call abort the transaction that its sender has lost. */
    OutgoingCall reportingTo(@Nullable LostTransaction transaction) {
        lost = transaction;
        return this;
    }

    /** Adds the headers to a request that is about to be sent. */
    public void beforeSend(CallHeaders.Writable headers) {
        fixedHeaders.forEach(headers::set);
    }

    /**
     * Adds the headers that depend on the body, which is about to be written. An adapter calls this after {@link
     * #beforeSend}.
     *
     * @param body supplies the encoded body, or null if it is streamed and so cannot be compared with that of another
     *     request
     */
    public void beforeWrite(CallHeaders.Writable headers, Supplier<byte @Nullable []> body) {}

    /**
     * Examines the status and the headers of the response. This implementation asks for a problem that may
     * say that the service requires a transaction.
     */
    public ResponseHandling onResponse(CallResult.Response response) {
        return response.mayReport().test(ProblemType.TRANSACTION_REQUIRED)
                ? ResponseHandling.READ_PROBLEM
                : ResponseHandling.PASS_ON;
    }

    /**
     * Examines the problem of a response. If the service requires a transaction and has received none, this method
     * logs an error, because the application's fallback could swallow the client's exception.
     *
     * @param sent the headers with which the request was sent
     */
    public ErrorHandling onProblem(ReceivedProblem problem, CallHeaders sent) {
        if (problem.type() == ProblemType.TRANSACTION_REQUIRED) {
            if (lost != null) {
                lost.rejectWork();
            }
            // The header UNPROPAGATED means that the caller had a transaction, which the request did not carry.
            LOG.error(
                    "{} rejected a {} request, because it had no distributed transaction. {}",
                    request.origin(),
                    request.method(),
                    fixedHeaders.containsKey(Headers.UNPROPAGATED)
                            ? "List that host in assent.propagation.hosts, keep the SDK's interceptor"
                                    + " in a RestTemplate, and send the request before the transactional method returns."
                            : "Send it from a @DistributedTransactional method. On another thread, bind the"
                                    + " TransactionContext, or wrap the executor for Micrometer's context propagation.");
        }
        return ErrorHandling.PASS_ON;
    }

    /** Handles a request that has ended without a response. */
    public ErrorHandling onFailure(CallResult.Failure failure) {
        return ErrorHandling.PASS_ON;
    }

    /**
     * Returns the action to run if reading the response's body fails, or null if such a failure does not matter to a
     * transaction or saga.
     */
    public @Nullable Runnable bodyFailureHandler() {
        return null;
    }

    /** Ends the call, with or without a response. */
    @Override
    public void close() {}
}
