package io.assent.participant.internal.propagation;

import io.assent.participant.MalformedBranchFieldException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.CallRejectedException;
import io.assent.participant.internal.call.CallRequest;
import io.assent.participant.internal.call.CallResult;
import io.assent.participant.internal.call.CallStatus;
import io.assent.participant.internal.context.FailedCall;
import io.assent.participant.internal.context.FailureText;
import io.assent.participant.internal.context.OptionalWork;
import io.assent.participant.internal.state.BranchField;
import io.assent.participant.internal.state.BranchMember;
import io.assent.participant.internal.state.CarriedTransaction;
import io.assent.participant.internal.state.ContextState;
import io.assent.protocol.AbortReason;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.wire.AbortLabel;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;

/**
 * An outgoing request in a transaction. It sends the transaction's headers, and <i>counts</i> the branches that the
 * response lists in {@code Assent-Branch}, which makes them part of the commit request. It aborts the transaction if
 * the result that the application has seen may differ from the work that would commit, as when a write times out.
 * {@link Resend} decides whether a request that has done no work is sent again.
 *
 * <p>A response can also get lost unnoticed, as when the HTTP client follows a redirect. Two later checks catch that: a
 * branch votes NO if it has executed more calls than were counted (rule L8), and the coordinator rejects a commit that
 * omits an enlisted branch (rule L9).
 *
 * <p>The methods run one after another, though with an asynchronous client on different threads. Only the cancellation
 * of such a request is concurrent: it can call {@link #onFailure} and {@link #close} in any phase.
 * {@code onFailure} and {@link #onResponse} are therefore synchronized, so that a cancellation never finds a response
 * half counted.
 */
final class TransactionCall extends OutgoingCall {

    private static final String NO_RESPONSE = "no response";

    /** How far the request has come. A resend returns to {@code AWAITING_RESPONSE}. */
    private enum Phase {
        NOT_SENT,
        /** The called service may be executing the request, so a failure leaves its effect unknown. */
        AWAITING_RESPONSE,
        /** The application has seen a failure. A response that still arrives counts as lost. */
        ABANDONED,
        /** A response has arrived, but none of its branches has been counted, for example because it lists none. */
        RESPONDED,
        /** The transaction has counted the response's branches, in which the call has only read or been undone. */
        COUNTED_BRANCHES,
        /** The transaction has counted a write, which commits with it. The application must receive the whole body. */
        COUNTED_WRITE;

        /** Returns whether a resend would repeat work. */
        boolean isCounted() {
            return this == COUNTED_BRANCHES || this == COUNTED_WRITE;
        }
    }

    /**
     * The request as it was last sent.
     *
     * @param path the key of its route
     * @param optional whether the transaction can continue if the call fails
     * @param expectsHeader whether a successful response must have {@code Assent-Branch}, because an earlier write on
     *     this path has named branches in it. {@link WritingPaths} remembers those paths
     */
    private record SentRequest(String path, boolean optional, boolean expectsHeader) {
        static final SentRequest NONE = new SentRequest("", false, false);
    }

    private final Propagator propagator;
    private final TransactionContext context;
    private final ContextState state;

    /** Set if a circuit breaker runs the call on another thread, and may give up on it. */
    private final @Nullable CarriedTransaction carried;

    private final TransactionContext.Scope inFlight;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final String host;
    private final TransactionHeaders requestHeaders;
    private final Resend resend;
    private volatile Phase phase = Phase.NOT_SENT;
    private volatile SentRequest sent = SentRequest.NONE;

    /**
     * The transaction of a call.
     *
     * @param carried set if a circuit breaker has passed the transaction to the calling thread
     * @param inFlight the call's registration with the transaction, which {@link TransactionCall#close} ends
     */
    record Origin(
            TransactionContext context, @Nullable CarriedTransaction carried, TransactionContext.Scope inFlight) {}

    TransactionCall(Propagator propagator, Origin origin, CallRequest request, Map<String, String> fixedHeaders) {
        super(request, fixedHeaders);
        this.propagator = propagator;
        this.context = origin.context();
        this.state = ContextState.of(context);
        this.carried = origin.carried();
        this.inFlight = origin.inFlight();
        this.host = request.origin();
        this.requestHeaders = new TransactionHeaders(propagator, context, host);
        this.resend = new Resend(propagator, context, request.uri());
    }

    @Override
    public URI uri() {
        return resend.uri();
    }

    @Override
    public Duration pause() {
        return resend.pause();
    }

    @Override
    public boolean takesPart() {
        return true;
    }

    @Override
    public Duration timeLeft() {
        return context.timeLeft();
    }

    /** Adds the transaction's headers, and begins the transaction if necessary. */
    @Override
    public void beforeSend(CallHeaders.Writable headers) {
        Assert.state(!phase.isCounted(), "A call that has done work must not be sent again");
        super.beforeSend(headers);
        requestHeaders.describeTransaction(headers);
        String path = request.routes().apply(uri());
        sent = new SentRequest(path, isOptional(headers), propagator.paths().contains(path));
        requestHeaders.describeExpectations(headers, needsResponse() && transactionNeedsThisService());
        state.outgoing().requestSent();
        phase = Phase.AWAITING_RESPONSE;
    }

    /**
     * Returns whether the request has both {@code Assent-Optional} and {@code Assent-Undo}. The first alone is not
     * enough, because the service may then keep a failed call's work, such as a recorded decline.
     */
    private static boolean isOptional(CallHeaders headers) {
        return headers.isTrue(Headers.OPTIONAL) && headers.isTrue(Headers.UNDO);
    }

    /** Returns whether this service is the initiator, or its own caller has marked the request to it as required. */
    private boolean transactionNeedsThisService() {
        return context.isInitiated() || state.incoming().isRequired();
    }

    /**
     * Returns whether this service's work cannot commit without the response to this call. That is true of a write,
     * unless the application can continue without the response: a circuit breaker may give up on the call, the call is
     * optional, or the transaction has declared its calls repeatable.
     */
    private boolean needsResponse() {
        return request.mayWrite()
                && carried == null
                && !sent.optional()
                && !state.outgoing().areRepeatable();
    }

    @Override
    public synchronized ErrorHandling onFailure(CallResult.Failure failure) {
        state.outgoing().failed(new FailedCall(label(NO_RESPONSE), null, failure.cause()));
        CallRejectedException.causing(failure.cause())
                .map(Throwable::getMessage)
                .ifPresent(state::abort);
        if (failure instanceof CallResult.NeverSent) {
            return resend.onConnectFailure(); // The request has not reached the service, so no work is in doubt.
        }
        switch (phase) {
            case AWAITING_RESPONSE -> onLostResponse(failure.cause());
            case COUNTED_WRITE -> onBodyFailure();
            case NOT_SENT, ABANDONED, RESPONDED, COUNTED_BRANCHES -> {}
        }
        return ErrorHandling.PASS_ON;
    }

    private void onLostResponse(Throwable failure) {
        phase = Phase.ABANDONED;
        state.outgoing().lostResponse(sent.path());
        if (needsResponse()) {
            abort(
                    AbortReason.Code.INITIATOR,
                    NO_RESPONSE,
                    "A " + request.method() + " request to " + host + " ended without a response ("
                            + FailureText.of(failure)
                            + "). Retry the"
                            + " whole transaction, or leave a host that takes no part out of assent.propagation.hosts");
        }
    }

    @Override
    public @Nullable Runnable bodyFailureHandler() {
        return phase == Phase.COUNTED_WRITE ? this::onBodyFailure : null;
    }

    /** Aborts the transaction, because the counted write would commit although the application has seen a failure. */
    private void onBodyFailure() {
        abort(
                AbortReason.Code.INITIATOR,
                NO_RESPONSE,
                "The response to " + sent.path()
                        + " broke off in its body, after the call had done its work. Retry the whole transaction");
    }

    /** Chooses the handler by the {@code Assent-Branch} header. Only a valid header can add branches to the commit. */
    @Override
    public synchronized ResponseHandling onResponse(CallResult.Response response) {
        if (phase == Phase.ABANDONED) {
            return ResponseHandling.PASS_ON;
        }
        Assert.state(phase == Phase.AWAITING_RESPONSE, "A response has arrived for a call that awaits none");
        phase = Phase.RESPONDED;
        List<String> lines = response.headers().all(Headers.BRANCH);
        if (lines.isEmpty()) {
            return onMissingHeader(response);
        }
        BranchField.Answer header;
        try {
            header = BranchField.readAnswer(lines);
        } catch (MalformedBranchFieldException e) {
            return onMalformedHeader(e, response);
        }
        return onValidHeader(header, response);
    }

    /** Counts the listed branches, unless they belong to another transaction or a circuit breaker has given up. */
    private ResponseHandling onValidHeader(BranchField.Answer header, CallResult.Response response) {
        CallStatus status = response.status();
        if (isRedirectOrError(status)) {
            recordFailure(status, BranchField.readRejection(response.headers().all(Headers.BRANCH)));
        }
        if (isOfAnotherTransaction(header)) {
            onReplayedResponse(header);
            return ResponseHandling.PASS_ON;
        }
        String writtenHost = reportsWrite(header) && status.isSuccess() ? host : null;
        if (!offerToCircuitBreaker(writtenHost)) {
            return discardAsLost();
        }
        count(header, status);
        return resend.onResponse(response);
    }

    /** Aborts the transaction, because the branches that the call has used are unknown. */
    private ResponseHandling onMalformedHeader(MalformedBranchFieldException error, CallResult.Response response) {
        CallStatus status = response.status();
        abort(
                AbortReason.Code.INITIATOR,
                "invalid header",
                "The response from " + host + " has an invalid " + Headers.BRANCH + " header: " + error.getMessage());
        if (isRedirectOrError(status)) {
            recordFailure(status, null);
        }
        if (!offerToCircuitBreaker(null)) {
            return discardAsLost();
        }
        return resend.onResponse(response);
    }

    /**
     * Handles a response without {@code Assent-Branch}. A success aborts the transaction if the header is expected on this path, because the request may have
     * lost its headers too, and the service may then have committed its work alone.
     */
    private ResponseHandling onMissingHeader(CallResult.Response response) {
        CallStatus status = response.status();
        if (isRedirectOrError(status)) {
            recordFailure(status, null);
        }
        if (!offerToCircuitBreaker(null)) {
            return discardAsLost();
        }
        if (status.kind() == CallStatus.Kind.LOST_BY_GATEWAY) {
            state.outgoing().lostResponse(sent.path());
        } else if (status.isSuccess() && sent.expectsHeader()) {
            propagator.paths().remove(sent.path());
            abort(
                    AbortReason.Code.BRANCH_MISMATCH,
                    "no branch",
                    "The response to " + sent.path() + " lacks the header " + Headers.BRANCH
                            + ", which earlier responses had. A proxy now removes headers, or a cache or another service"
                            + " responded. If the request lost its headers, the called service may have committed its work"
                            + " alone, so check that before you retry. Configure gateways to forward request and response"
                            + " headers that begin with Assent-");
        } else if (status.isSuccess() && request.mayWrite() && propagator.isListedExactly(request.uri())) {
            abort(
                    AbortReason.Code.BRANCH_MISMATCH,
                    "no branch",
                    "The response to " + sent.path() + " lacks the header " + Headers.BRANCH
                            + ", although assent.propagation.hosts names that service, so it may have committed its work"
                            + " alone. Make its route a branch, and let gateways forward the headers that"
                            + " begin with Assent-. For independent work, remove the host from the list, or use"
                            + " TransactionContext.suspend()");
        }
        return resend.onResponse(response);
    }

    /**
     * Remembers the call as a possible cause of a later abort. This does not abort the transaction.
     *
     * @param rejection the reason that the called service gives in the header, or null
     */
    private void recordFailure(CallStatus status, @Nullable String rejection) {
        state.outgoing().failed(new FailedCall(label(status.text()), rejection, null));
    }

    /**
     * Offers the response to the circuit breaker that runs this call, if there is one.
     *
     * @param writtenHost the host if the call has succeeded with a write, or null. If it is set, the transaction aborts
     *     when the circuit breaker gives up later
     * @return false if the circuit breaker has already given up on the call, whose work must then not commit
     */
    private boolean offerToCircuitBreaker(@Nullable String writtenHost) {
        return carried == null || carried.accepts(writtenHost);
    }

    /** Treats a response that the application no longer awaits as lost: it is not counted, and causes no resend. */
    private ResponseHandling discardAsLost() {
        state.outgoing().lostResponse(sent.path());
        return ResponseHandling.PASS_ON;
    }

    private static boolean isRedirectOrError(CallStatus status) {
        return status.isError() || status.kind() == CallStatus.Kind.REDIRECT;
    }

    private static boolean reportsWork(BranchField.Answer header) {
        return !header.members().isEmpty();
    }

    private boolean reportsWrite(BranchField.Answer header) {
        return reportsWork(header) && request.mayWrite() && header.optional() != OptionalWork.Result.UNDONE;
    }

    /** Makes the work that a response reports part of the transaction. */
    private void count(BranchField.Answer header, CallStatus status) {
        abortIfVotedNo(header, status);
        state.answered(host, header.members());
        abortIfStatusContradictsUndo(header, status);
        rememberPath(header);
        // The service can confirm that the call has neither made nor read changes. That is trusted only for a safe
        // method such as GET, because after a redirect the response to a write can be that of a query.
        if (header.unchanged() && !request.mayWrite()) {
            int reports = header.members().stream().mapToInt(BranchMember::seen).sum();
            state.outgoing().confirmUnchanged(reports);
        }
        if (reportsWrite(header)) {
            phase = Phase.COUNTED_WRITE;
            state.outgoing().recordWrite(host);
        } else if (reportsWork(header)) {
            phase = Phase.COUNTED_BRANCHES;
        }
    }

    private void abortIfVotedNo(BranchField.Answer header, CallStatus status) {
        boolean failed = status.isError();
        AbortReason refusal = header.refusal();
        if (refusal != null) {
            String service = Objects.requireNonNullElse(refusal.branch(), host);
            AbortReason reason = failed && !sent.optional() ? withRemedy(refusal) : refusal;
            String failure = failed ? status.text() : refusal.code().name();
            state.outgoing().abort(reason, new AbortLabel(service, failure));
        }
    }

    /**
     * Aborts the transaction if the status of an optional call misleads the application, which learns only from that
     * status whether the call's work exists. After an error status the work must have been undone, and after any other
     * status it must still exist.
     */
    private void abortIfStatusContradictsUndo(BranchField.Answer header, CallStatus status) {
        boolean failed = status.isError();
        boolean silentAboutUndo = header.optional() == null;
        boolean ignoredUndo = sent.optional() && reportsWork(header) && request.mayWrite() && silentAboutUndo;
        if (failed && ignoredUndo) {
            abort(
                    AbortReason.Code.INITIATOR,
                    status.text(),
                    "The optional call " + sent.path()
                            + " failed, and the service has not undone its work. Upgrade its SDK, and configure gateways to forward "
                            + Headers.OPTIONAL + " and " + Headers.UNDO);
        } else if (!failed && header.optional() == OptionalWork.Result.UNDONE) {
            abort(
                    AbortReason.Code.INITIATOR,
                    "status replaced",
                    "The optional call " + sent.path()
                            + " was undone, but a proxy or an error page has replaced its error status");
        }
    }

    /**
     * Adds to the reason for a NO vote how to continue after a failed call. Only the initiator adds this remedy, so
     * that a reason which passes through several services has it once.
     */
    private AbortReason withRemedy(AbortReason refusal) {
        return refusal.code() == AbortReason.Code.VOTE_NO && context.isInitiated()
                ? new AbortReason(
                        refusal.code(),
                        refusal.branch(),
                        refusal.message() + ". To continue after a failed call, mark it with OptionalCall")
                : refusal;
    }

    private boolean isOfAnotherTransaction(BranchField.Answer header) {
        String named = header.transaction();
        return named != null && !named.equals(context.idIfBegun().orElseThrow().toString());
    }

    /**
     * Handles a response that a cache or a gateway has replayed from another transaction. This transaction aborts if
     * the application would believe in a write that has not happened.
     */
    private void onReplayedResponse(BranchField.Answer header) {
        if (request.mayWrite() && (reportsWork(header) || sent.expectsHeader())) {
            abort(
                    AbortReason.Code.BRANCH_MISMATCH,
                    "replayed response",
                    "The response to " + sent.path()
                            + " belongs to another transaction, so a cache or a gateway has replayed it."
                            + " Let every request with the header " + Headers.TRANSACTION
                            + " reach its service, or use a new idempotency key in each transaction");
        }
    }

    /**
     * Decides whether later responses on this path must have {@code Assent-Branch}. Only a service that ends its list
     * with the marker {@code end} sends that header in every response. Others omit it if a call uses no branch.
     */
    private void rememberPath(BranchField.Answer header) {
        if (!header.ended()) {
            propagator.paths().remove(sent.path());
        } else if (request.mayWrite() && reportsWork(header)) {
            propagator.paths().add(sent.path());
        }
    }

    /**
     * Aborts if the service has lost its branch, because a retry in a new branch would commit without the earlier work.
     */
    @Override
    public ErrorHandling onProblem(ReceivedProblem problem, CallHeaders headers) {
        if (problem.type() == ProblemType.BRANCH_LOST) {
            abort(
                    AbortReason.Code.BRANCH_MISMATCH,
                    "branch lost",
                    host + " has lost its branch, including the changes of earlier calls");
        }
        return phase.isCounted() ? ErrorHandling.PASS_ON : resend.onProblem(problem, sent.path(), headers);
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            inFlight.close();
        }
    }

    /**
     * Marks the transaction rollback-only.
     *
     * @param failure the status or a few words, for the label that names the failed call
     */
    private void abort(AbortReason.Code code, String failure, String message) {
        state.outgoing().abort(new AbortReason(code, null, message), label(failure));
    }

    private AbortLabel label(String failure) {
        return new AbortLabel(host.substring(host.indexOf("://") + "://".length()), failure);
    }
}
