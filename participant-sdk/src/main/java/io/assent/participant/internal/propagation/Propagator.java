package io.assent.participant.internal.propagation;

import io.assent.participant.ContextState;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.WriteWatch;
import io.assent.participant.internal.http.SafeMethods;
import io.assent.participant.internal.saga.SagaCall;
import io.assent.participant.internal.saga.SagaHeaderOwnership;
import io.assent.participant.saga.SagaContext;
import io.assent.protocol.api.Headers;
import io.assent.protocol.wire.HeaderValues;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;

/**
 * Decides what an outgoing request takes part in, for every kind of HTTP client.
 *
 * <p>A request belongs to its caller's transaction if there is one, because no saga step can run in it, and otherwise to
 * its caller's saga. A request that must not take part is only marked, so that a participant rejects it instead of
 * working independently. This class is thread-safe.
 */
public final class Propagator {

    private final String coordinators;
    private final BooleanSupplier acceptsVotes;
    private final @Nullable Predicate<URI> listed;
    private final SagaHeaderOwnership ownership;
    private final OutsideCallWarnings warnings = new OutsideCallWarnings();
    private final WritingPaths paths = new WritingPaths(Duration.ofMinutes(10));

    /**
     * Creates the propagator.
     *
     * @param acceptsVotes whether the coordinators accept early votes; if not, none is requested
     * @param listed whether the host of a URL takes part in transactions and sagas, or null if all hosts do
     */
    public Propagator(
            List<URI> coordinators,
            BooleanSupplier acceptsVotes,
            @Nullable Predicate<URI> listed,
            SagaHeaderOwnership ownership) {
        this.coordinators = coordinators.stream().map(URI::toString).collect(Collectors.joining(", "));
        this.acceptsVotes = acceptsVotes;
        this.listed = listed;
        this.ownership = ownership;
    }

    /** Returns whether a request to the URL carries its caller's transaction or saga. */
    boolean carriesContext(Caller caller, URI uri) {
        return caller.hasContext() && takesPart(uri);
    }

    /** Warns if a call to a host that takes part lacks the transaction or saga of the code further up. */
    private void warnIfIndependent(Caller caller, String method, URI uri) {
        String asyncMethod = WriteWatch.asyncMethod();
        if (caller.transaction() == null && asyncMethod != null) {
            warnings.report(OutsideCallWarnings.Source.ofAsyncMethod(asyncMethod), uri);
        }
        if (!caller.hasContext() && !SafeMethods.contains(method)) {
            WriteWatch.report("calls another service");
        }
    }

    /** Returns the headers of a request that does not carry its caller's transaction and saga. */
    static Map<String, String> marksOf(Caller caller, String method) {
        Map<String, String> marks = new HashMap<>();
        if (caller.transaction() != null) {
            marks.put(Headers.UNPROPAGATED, HeaderValues.TRUE);
        }
        if (caller.saga() != null && !SafeMethods.contains(method)) {
            marks.put(SagaCall.HEADER, SagaCall.UNPROPAGATED);
        }
        return marks;
    }

    /**
     * Starts a call, which the caller must close.
     *
     * @param template the URI template, or null
     */
    OutgoingCall start(Caller caller, String method, URI uri, HttpHeaders headers, @Nullable String template) {
        if (takesPart(uri)) {
            warnIfIndependent(caller, method, uri);
        }
        if (!carriesContext(caller, uri)) {
            return new OutgoingCall(method, uri, marksOf(caller, method));
        }
        Map<String, String> fixed = new HashMap<>();
        SagaContext saga = caller.saga();
        if (saga != null && ownership.setsHeader(headers.getFirst(SagaContext.HEADER) != null)) {
            fixed.put(SagaContext.HEADER, saga.url());
        } else {
            saga = null;
        }
        TransactionContext transaction = caller.transaction();
        if (transaction != null) {
            // A call that only reads, or that a circuit breaker watches, need not end before the transaction.
            TransactionContext.Scope inFlight = ContextState.of(transaction)
                    .tryBeginCall(!SafeMethods.contains(method) && caller.carried() == null);
            if (inFlight != null) {
                if (saga != null) {
                    fixed.put(SagaCall.HEADER, SagaCall.untrackedId(saga));
                }
                return new TransactionCall(
                        this,
                        new TransactionCall.Origin(transaction, caller.carried(), inFlight),
                        method,
                        uri,
                        fixed,
                        template);
            }
            fixed.put(Headers.UNPROPAGATED, HeaderValues.TRUE);
        }
        return saga == null ? new OutgoingCall(method, uri, fixed) : new SagaRequest(saga, method, uri, fixed);
    }

    /** Returns whether the host of a URL takes part in transactions and sagas. */
    boolean takesPart(URI uri) {
        return listed == null || listed.test(uri);
    }

    /** Returns whether the application has named the host of a URL as one of its own. */
    boolean isListed(URI uri) {
        return listed != null && listed.test(uri);
    }

    String coordinators() {
        return coordinators;
    }

    boolean acceptsVotes() {
        return acceptsVotes.getAsBoolean();
    }

    OutsideCallWarnings warnings() {
        return warnings;
    }

    WritingPaths paths() {
        return paths;
    }
}
