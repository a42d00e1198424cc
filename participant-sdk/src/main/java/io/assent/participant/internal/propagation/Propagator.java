package io.assent.participant.internal.propagation;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.CallRequest;
import io.assent.participant.internal.context.WriteWatch;
import io.assent.participant.internal.saga.SagaCall;
import io.assent.participant.internal.saga.SagaHeaderOwnership;
import io.assent.participant.internal.saga.SagaWork;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.saga.SagaContext;
import io.assent.protocol.api.Headers;
import io.assent.protocol.wire.HeaderValues;
import io.assent.transport.HostList;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.util.StringUtils;

/**
 * Decides whether an outgoing request takes part in the transaction or saga of its {@link Caller}, the code that sends
 * it. The adapters for all clients call {@link #start}, which chooses the kind of {@link OutgoingCall}:
 *
 * <ul>
 *   <li>In a transaction, a {@link TransactionCall}. This holds even if the caller also has a saga, because no step can
 *       run in a distributed transaction.
 *   <li>In a saga without a transaction, a {@link SagaRequest}.
 *   <li>Otherwise, and for a host that takes no part, a plain call. If the caller has a transaction, or has a saga and
 *       the request can write, a header <i>marks</i> the request as unpropagated. A participant then rejects it instead
 *       of working independently. The mark also passes through code that has itself lost a transaction or saga.
 * </ul>
 *
 * <p>Without a list of hosts, only loopback takes part. Any other host may be a participant, which must not stay
 * outside, or a third party, which must not receive the tokens. A request to it is therefore rejected.
 *
 * <p>This class is thread-safe.
 */
public final class Propagator {

    /** A host that only the entry {@code *} matches. */
    private static final URI NO_HOST = URI.create("http://no-host.invalid");

    private final String coordinators;
    private final BooleanSupplier acceptsVotes;
    private final @Nullable Predicate<URI> listed;
    private final Predicate<URI> listedExactly;
    private final SagaHeaderOwnership sagaHeaderOwnership;
    private final OutsideCallWarnings warnings = new OutsideCallWarnings();
    private final WritingPaths paths = new WritingPaths(Duration.ofMinutes(10));

    /**
     * Creates the propagator.
     *
     * @param coordinators the base URLs that each call in a transaction names in its headers
     * @param acceptsVotes whether the coordinators accept votes that branches give in their responses. If not, no call
     *     requests one
     * @param listed whether the host of a URL takes part in transactions and sagas, or null if there is no list
     * @param listedExactly whether the list names the service at a URL by its own address
     */
    public Propagator(
            List<URI> coordinators,
            BooleanSupplier acceptsVotes,
            @Nullable Predicate<URI> listed,
            Predicate<URI> listedExactly,
            SagaHeaderOwnership sagaHeaderOwnership) {
        this.coordinators = coordinators.stream().map(URI::toString).collect(Collectors.joining(", "));
        this.acceptsVotes = acceptsVotes;
        this.listed = listed;
        this.listedExactly = listedExactly;
        this.sagaHeaderOwnership = sagaHeaderOwnership;
    }

    /** Returns whether a request to the URL carries its caller's transaction or saga. */
    public boolean carriesContext(Caller caller, URI uri) {
        return caller.hasContext() && takesPart(uri);
    }

    /**
     * Warns if the call stays outside a transaction or saga that its sender does not have. That can be the transaction
     * of the code that has called the current {@code @Async} method. It can also be a transaction or saga that a
     * calling service has not propagated to this one.
     */
    private void warnIfIndependent(Caller caller, CallRequest request) {
        String asyncMethod = caller.asyncMethod();
        if (caller.transaction() == null && asyncMethod != null) {
            warnings.report(OutsideCallWarnings.Source.ofAsyncMethod(asyncMethod), request.uri());
        }
        if (!caller.hasContext() && request.mayWrite()) {
            WriteWatch.report("calls another service");
        }
    }

    /** Returns the headers that mark a request as sent without its caller's transaction and saga. */
    public static Map<String, String> marksOf(Caller caller, boolean mayWrite) {
        Map<String, String> marks = new HashMap<>();
        if (caller.transaction() != null || caller.lostTransaction() != null) {
            marks.put(Headers.UNPROPAGATED, HeaderValues.TRUE);
        }
        if ((caller.saga() != null || caller.lostSaga()) && mayWrite) {
            marks.put(SagaCall.HEADER, SagaCall.UNPROPAGATED);
        }
        return marks;
    }

    /**
     * Starts a call, which the adapter must close.
     *
     * @param headers the headers that the application has set
     * @throws IllegalTransactionStateException if it is unknown whether the host takes part
     */
    public OutgoingCall start(Caller caller, CallRequest request, CallHeaders headers) {
        URI uri = request.uri();
        if (takesPart(uri)) {
            warnIfIndependent(caller, request);
        }
        if (!carriesContext(caller, uri)) {
            return new OutgoingCall(request, marksOf(caller, request.mayWrite())).reportingTo(caller.lostTransaction());
        }
        Map<String, String> fixedHeaders = new HashMap<>();
        SagaContext saga = sagaToSend(caller, headers);
        if (saga != null) {
            if (isUnknown(uri)) {
                throw reject(uri, saga, caller.transaction());
            }
            fixedHeaders.put(SagaContext.HEADER, saga.url());
        }
        TransactionContext transaction = caller.transaction();
        if (transaction == null) {
            if (caller.lostTransaction() != null) {
                fixedHeaders.put(Headers.UNPROPAGATED, HeaderValues.TRUE);
            }
            return callWithoutTransaction(saga, request, fixedHeaders).reportingTo(caller.lostTransaction());
        }
        TransactionContext.Scope inFlight = registerCall(transaction, caller, request);
        if (inFlight == null) {
            // The transaction has ended, so the request is only marked.
            fixedHeaders.put(Headers.UNPROPAGATED, HeaderValues.TRUE);
            return callWithoutTransaction(saga, request, fixedHeaders);
        }
        if (isUnknown(uri)) {
            inFlight.close();
            throw reject(uri, /* saga= */ null, transaction);
        }
        if (saga != null) {
            // No step can run in a transaction, so the saga need not track the call.
            fixedHeaders.put(SagaCall.HEADER, SagaCall.untrackedId(saga));
        }
        TransactionCall.Origin origin = new TransactionCall.Origin(transaction, caller.carried(), inFlight);
        return new TransactionCall(this, origin, request, fixedHeaders);
    }

    /** Returns whether the host of a URL may receive a transaction or saga. */
    public boolean mayReceiveContext(URI uri) {
        return takesPart(uri) && !isUnknown(uri);
    }

    private boolean isUnknown(URI uri) {
        return listed == null && !HostList.LOOPBACK.contains(uri);
    }

    /** Also fails the saga and the transaction, because a fallback could take the exception for an outage. */
    private static IllegalTransactionStateException reject(
            URI uri, @Nullable SagaContext saga, @Nullable TransactionContext transaction) {
        String problem =
                "a call to " + CallRequest.originOf(uri) + " was not sent, since assent.propagation.hosts is not set";
        String remedy = "List the hosts of your own services in that property. Calls to other hosts then stay outside.";
        if (saga != null) {
            SagaWork.of(saga).onRejectedCall(problem, remedy);
        }
        if (transaction != null) {
            ContextState.of(transaction).abort(problem + ". " + remedy);
        }
        return new IllegalTransactionStateException(StringUtils.capitalize(problem) + ". " + remedy);
    }

    private static OutgoingCall callWithoutTransaction(
            @Nullable SagaContext saga, CallRequest request, Map<String, String> fixedHeaders) {
        return saga == null ? new OutgoingCall(request, fixedHeaders) : new SagaRequest(saga, request, fixedHeaders);
    }

    /** Returns the caller's saga, or null if it has none or the application controls the saga header itself. */
    private @Nullable SagaContext sagaToSend(Caller caller, CallHeaders headers) {
        SagaContext saga = caller.saga();
        return saga != null && sagaHeaderOwnership.setsHeader(headers.has(SagaContext.HEADER)) ? saga : null;
    }

    /**
     * Registers a call with its transaction, or returns null if the transaction has ended.
     *
     * <p>The transaction aborts if it ends while the call is running, because the commit could miss the call's work.
     * Two kinds of call are exempt: one that only reads, and one whose transaction a circuit breaker has {@linkplain
     * Caller#carried carried} to this thread, because the breaker may stop waiting for it.
     */
    private static TransactionContext.@Nullable Scope registerCall(
            TransactionContext transaction, Caller caller, CallRequest request) {
        boolean mustEndFirst = request.mayWrite() && caller.carried() == null;
        return ContextState.of(transaction).tryBeginCall(mustEndFirst);
    }

    /** Returns whether the host of a URL may take part in transactions and sagas. */
    public boolean takesPart(URI uri) {
        return listed == null || listed.test(uri);
    }

    /**
     * Returns whether {@code assent.propagation.hosts} names the host. Unlike {@link #takesPart}, this method returns
     * false if there is no list of hosts, or if it has {@code *}.
     */
    boolean isListed(URI uri) {
        return listed != null && listed.test(uri) && !listed.test(NO_HOST);
    }

    /** Returns whether the list names the service at a URL by its own address, so that it must have the SDK. */
    boolean isListedExactly(URI uri) {
        return listedExactly.test(uri);
    }

    String coordinators() {
        return coordinators;
    }

    boolean acceptsVotes() {
        return acceptsVotes.getAsBoolean();
    }

    public OutsideCallWarnings warnings() {
        return warnings;
    }

    WritingPaths paths() {
        return paths;
    }
}
