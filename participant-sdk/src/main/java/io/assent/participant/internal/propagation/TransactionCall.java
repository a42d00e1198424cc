package io.assent.participant.internal.propagation;

import io.assent.participant.BranchField;
import io.assent.participant.CarriedTransaction;
import io.assent.participant.ContextState;
import io.assent.participant.MalformedBranchFieldException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.http.ConnectFailures;
import io.assent.participant.internal.http.SafeMethods;
import io.assent.participant.internal.transaction.TransactionFilter;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import java.net.URI;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.transaction.TransactionTimedOutException;

/**
 * A call in a transaction. It adds the propagation headers and records the branches that the response names. The call is
 * sent again only if an instance of the called service has turned it away, because it is shutting down or another
 * instance holds the branch.
 *
 * <p>The HTTP client may follow redirects. If that hides a response with work, the transaction aborts (rules L8 and L9).
 */
final class TransactionCall extends OutgoingCall {

    private static final String UNPROVEN = "unproven";

    /** The resends that follow each other without a pause, which is enough to pass a round-robin balancer. */
    private static final int IMMEDIATE_RESENDS = 3;

    private static final int MAX_RESENDS_DURING_SHUTDOWN = 40;

    /** Each of these waits up to a second for the key of the branch's row. */
    private static final int MAX_RESENDS_TO_FIND_HOLDER = 8;

    private static final Duration RESEND_PAUSE = Duration.ofMillis(250);

    private final Propagator propagator;
    private final ProvenPaths paths;
    private final TransactionContext context;
    private final ContextState state;
    private final @Nullable CarriedTransaction carried;
    private final TransactionContext.Scope inFlight;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final String host;
    private final @Nullable String template;
    private final AtomicInteger turnedAway = new AtomicInteger();
    private final AtomicInteger searches = new AtomicInteger();
    private volatile @Nullable URI fallback;
    private volatile boolean reportedWork;
    private volatile URI uri;
    private volatile String path = "";
    private volatile boolean proven;
    private volatile boolean awaitingResponse;
    private volatile boolean sentToHolder;

    /** The transaction of a call, and the call's registration with it. */
    record Origin(
            TransactionContext context, @Nullable CarriedTransaction carried, TransactionContext.Scope inFlight) {}

    TransactionCall(
            Propagator propagator,
            Origin origin,
            String method,
            URI uri,
            Map<String, String> fixedHeaders,
            @Nullable String template) {
        super(method, uri, fixedHeaders);
        this.propagator = propagator;
        this.paths = propagator.paths();
        this.context = origin.context();
        this.state = ContextState.of(context);
        this.carried = origin.carried();
        this.inFlight = origin.inFlight();
        this.uri = uri;
        this.host = host();
        this.template = template;
    }

    @Override
    URI uri() {
        return uri;
    }

    @Override
    Duration pause() {
        return turnedAway.get() > IMMEDIATE_RESENDS ? RESEND_PAUSE : Duration.ZERO;
    }

    /** Also begins the transaction if necessary. */
    @Override
    void beforeSend(HttpHeaders headers) {
        super.beforeSend(headers);
        addHeaders(headers);
        path = CallPath.of(method, uri, template);
        proven = paths.contains(path);
        headers.set(Headers.PATH, proven ? TransactionFilter.PROVEN : UNPROVEN);
        awaitingResponse = true;
    }

    /** Sends the request to the fallback of an instance that turned it away and has now exited. */
    @Override
    boolean onFailure(Throwable failure) {
        URI other = fallback;
        if (ConnectFailures.isConnectFailure(failure)) {
            boolean failsOver = other != null && uri.equals(original);
            uri = other != null && failsOver ? other : uri;
            return failsOver;
        }
        if (awaitingResponse && mayWrite() && carried == null && !state.repeatableCalls()) {
            state.abort("A " + method + " request to " + host + " ended without a response (" + failure + "). Retry the"
                    + " whole transaction, or leave a host that takes no part out of assent.propagation.hosts");
        }
        return false;
    }

    private boolean mayWrite() {
        return !SafeMethods.contains(method);
    }

    @Override
    boolean onResponse(int status, HttpHeaders headers) {
        awaitingResponse = false;
        boolean success = status >= 200 && status < 300;
        List<String> lines = headers.getOrEmpty(Headers.BRANCH);
        Optional<BranchField.Answer> reported = lines.isEmpty() ? Optional.empty() : readBranches(lines);
        reportedWork = reported.filter(header -> !header.members().isEmpty()).isPresent();
        boolean wrote = reportedWork && mayWrite();
        if (carried != null && !carried.accepts(wrote && success ? host : null)) {
            return false;
        }
        reported.ifPresent(header -> recordBranches(header, success));
        if (wrote) {
            state.wroteRemotely(host);
        }
        if (lines.isEmpty() && proven && success) {
            onMissingHeader();
        }
        boolean shuttingDown = status == HttpStatus.SERVICE_UNAVAILABLE.value()
                && headers.get(Headers.RESEND) != null
                && lines.isEmpty();
        return (status == HttpStatus.CONFLICT.value() || shuttingDown) && ReceivedProblem.isProblem(headers);
    }

    /** If the branch with the earlier work is gone, the transaction must not commit, whatever the application does (L8). */
    @Override
    boolean onProblem(byte[] body) {
        ReceivedProblem conflict = ReceivedProblem.read(body, uri);
        if (conflict.type() == ProblemType.BRANCH_LOST) {
            abort(
                    AbortReason.Code.BRANCH_MISMATCH,
                    host + " has lost its branch, including the changes of earlier calls");
        }
        URI other = conflict.instanceUrl();
        if (sentToHolder || reportedWork) {
            return false; // Another attempt would repeat the work in the reported branches.
        }
        if (conflict.type() == ProblemType.NOT_READY) {
            int count = turnedAway.incrementAndGet();
            fallback = other;
            uri = other != null && count >= IMMEDIATE_RESENDS ? other : uri;
            return count <= MAX_RESENDS_DURING_SHUTDOWN;
        }
        if (conflict.type() != ProblemType.BRANCH_ELSEWHERE) {
            return false;
        }
        if (other == null) {
            // A concurrent call has opened the branch, so the holder is not known yet.
            return searches.incrementAndGet() <= MAX_RESENDS_TO_FIND_HOLDER;
        }
        sentToHolder = true;
        uri = other;
        return true;
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            inFlight.close();
        }
    }

    private void addHeaders(HttpHeaders headers) {
        TransactionId transaction = context.idIfBegun().orElseGet(context::id);
        Duration left = context.timeLeft().truncatedTo(ChronoUnit.MILLIS);
        if (left.isZero()) {
            abort(AbortReason.Code.TIMEOUT, "the transaction timed out before a call to " + host + " was sent");
            throw new TransactionTimedOutException(
                    "Transaction " + transaction + " has timed out. The call to " + host + " was not sent.");
        }
        headers.set(Headers.TRANSACTION, transaction.toString());
        headers.set(Headers.PROTOCOL, context.protocol().name());
        headers.set(Headers.COORDINATOR, propagator.coordinators());
        headers.set(Headers.TIMEOUT, left.toString());
        if (!context.protocol().allowsShortcuts() || !propagator.acceptsVotes()) {
            headers.remove(Headers.PREPARE);
        }
        headers.set(Headers.RESEND, "?1");
        // The called service may pass the transaction on to any of the branches.
        String live = BranchField.writeLive(state.live());
        setOrRemove(headers, Headers.BRANCHES, live.isEmpty() ? BranchField.writeLive(state.liveAt(host)) : live);
        setOrRemove(headers, Headers.WAITING, BranchField.writeParticipants(state.waiting()));
    }

    private static void setOrRemove(HttpHeaders headers, String name, String value) {
        if (value.isEmpty()) {
            headers.remove(name);
        } else {
            headers.set(name, value);
        }
    }

    private void recordBranches(BranchField.Answer header, boolean success) {
        if (header.refusal() != null) {
            state.setRollbackOnly(header.refusal());
        }
        state.answered(host, header.members());
        updatePath(success, header.ended());
    }

    private Optional<BranchField.Answer> readBranches(List<String> lines) {
        try {
            return Optional.of(BranchField.readAnswer(lines));
        } catch (MalformedBranchFieldException e) {
            state.abort(
                    "The response from " + host + " has an invalid " + Headers.BRANCH + " header: " + e.getMessage());
            return Optional.empty();
        }
    }

    /**
     * Updates the path's status from a response that has the branch header.
     *
     * <p>If this service is the initiator, the path is proven only after the commit, when the coordinators have
     * compared the branches seen with those enlisted. The header alone proves nothing, because a gateway may call
     * several services and forward the header of only one.
     */
    private void updatePath(boolean success, boolean ended) {
        if (!ended) {
            paths.remove(path);
        } else if (success && context.isInitiated()) {
            state.afterCommit(new MarkProven(paths, path));
        } else if (success) {
            paths.add(path);
        }
    }

    /** An after-commit action that marks a path as proven. As a record, it is registered only once per path. */
    private record MarkProven(ProvenPaths paths, String path) implements Runnable {
        @Override
        public void run() {
            paths.add(path);
        }
    }

    /**
     * Aborts because a proven path lost the header. The called service relied on the header and enlisted nothing, so a
     * commit could miss its work.
     */
    private void onMissingHeader() {
        paths.distrust(path);
        abort(
                AbortReason.Code.BRANCH_MISMATCH,
                "The response to " + path + " lacks the header " + Headers.BRANCH
                        + ", which earlier responses had. Either a proxy now removes it, or another service responded."
                        + " Configure gateways to forward response headers that begin with Assent-. The transaction"
                        + " can be retried immediately");
    }

    private void abort(AbortReason.Code code, String message) {
        state.setRollbackOnly(new AbortReason(code, null, message));
    }
}
