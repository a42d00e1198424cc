package io.assent.participant.internal.http.propagation;

import io.assent.participant.BranchField;
import io.assent.participant.ContextState;
import io.assent.participant.MalformedBranchFieldException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.http.ConnectFailures;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import java.net.URI;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionTimedOutException;

/**
 * One business call of a transaction, independent of the HTTP client. It adds the propagation headers and records the
 * branches that the response names. The call is sent again only if an instance of the called service has turned it
 * away, because it is shutting down or another instance holds the branch.
 */
final class OutgoingCall implements AutoCloseable {

    private static final String UNPROVEN = "unproven";

    /** The resends that follow each other without a pause, which is enough to pass a round-robin balancer. */
    private static final int IMMEDIATE_RESENDS = 3;

    private static final int MAX_RESENDS_DURING_SHUTDOWN = 40;

    /** Each of these waits up to a second for the key of the branch's row. */
    private static final int MAX_RESENDS_TO_FIND_HOLDER = 8;

    private static final Duration RESEND_PAUSE = Duration.ofMillis(250);
    private static final Logger LOG = LoggerFactory.getLogger(OutgoingCall.class);

    private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS");

    private final Propagator propagator;
    private final ProvenPaths paths;
    private final TransactionContext context;
    private final TransactionContext.Scope inFlight;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final String method;
    private final String host;
    private final @Nullable String template;
    private final URI original;
    private final AtomicInteger turnedAway = new AtomicInteger();
    private final AtomicInteger searches = new AtomicInteger();
    private volatile @Nullable URI fallback;
    private volatile boolean reportedWork;
    private volatile URI uri;
    private volatile String path = "";
    private volatile boolean proven;
    private volatile boolean awaitingResponse;
    private volatile boolean sentToHolder;

    OutgoingCall(Propagator propagator, TransactionContext context, String method, URI uri, @Nullable String template) {
        this.propagator = propagator;
        this.paths = propagator.paths();
        this.context = context;
        this.method = method;
        this.uri = uri;
        this.original = uri;
        this.host = host(uri);
        this.template = template;
        try {
            this.inFlight = ContextState.of(context).beginCall();
        } catch (IllegalTransactionStateException e) {
            // Also logged, because the exception may go unobserved on this thread.
            LOG.error("A call to {} was not sent, because its transaction had already ended: {}", host, e.getMessage());
            throw e;
        }
    }

    /** Returns where the request is to be sent. */
    URI uri() {
        return uri;
    }

    /** Returns whether the request goes to another address than the application chose. */
    boolean isRedirected() {
        return !uri.equals(original);
    }

    /** Returns the time to wait before the request is sent again. */
    Duration pause() {
        return turnedAway.get() > IMMEDIATE_RESENDS ? RESEND_PAUSE : Duration.ZERO;
    }

    /** Adds the headers to a request that is about to be sent. This begins the transaction if necessary. */
    void beforeSend(HttpHeaders headers) {
        addHeaders(headers);
        path = CallPath.of(method, uri, template);
        proven = paths.contains(path);
        headers.set(Headers.PATH, proven ? TransactionFilter.PROVEN : UNPROVEN);
        awaitingResponse = true;
    }

    /** Returns whether to send the request to the fallback of an instance that turned it away and has now exited. */
    boolean failsOver(Throwable failure) {
        URI other = fallback;
        if (other == null || isRedirected() || !ConnectFailures.isConnectFailure(failure)) {
            return false;
        }
        uri = other;
        return true;
    }

    /** Records that the request ended without a response, so that it may or may not have been executed. */
    void onFailure(Throwable failure) {
        if (awaitingResponse
                && !ContextState.of(context).repeatableCalls()
                && !ConnectFailures.isConnectFailure(failure)) {
            abort(AbortReason.Code.INITIATOR, "A call to " + host + " ended without a response: " + failure);
        }
    }

    /**
     * Records the response.
     *
     * @return whether its body must be passed to {@link #onConflict}
     */
    boolean onResponse(int status, HttpHeaders headers) {
        awaitingResponse = false;
        List<String> lines = headers.getOrEmpty(Headers.BRANCH);
        Optional<BranchField.Answer> reported = lines.isEmpty() ? Optional.empty() : recordBranches(lines);
        reportedWork = reported.filter(header -> !header.members().isEmpty()).isPresent();
        if (reportedWork && !SAFE_METHODS.contains(method)) {
            ContextState.of(context).wroteRemotely(host);
        }
        boolean success = status >= 200 && status < 300;
        reported.ifPresent(header -> updatePath(success, header.ended()));
        if (lines.isEmpty() && proven && success) {
            onMissingHeader();
        }
        return ConflictResponse.isPossible(status, headers);
    }

    /**
     * Examines the body of a rejection. If the branch with the earlier work is gone, the transaction must not commit,
     * whatever the application makes of the response (rule L8).
     *
     * @return whether to send the request again, to {@link #uri}
     */
    boolean onConflict(byte[] body) {
        ConflictResponse conflict = ConflictResponse.read(body, uri);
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
        TransactionId transaction = context.id();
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
        String live = BranchField.writeLive(ContextState.of(context).live());
        setOrRemove(
                headers,
                Headers.BRANCHES,
                live.isEmpty() ? BranchField.writeLive(ContextState.of(context).liveAt(host)) : live);
        setOrRemove(
                headers,
                Headers.WAITING,
                BranchField.writeParticipants(ContextState.of(context).waiting()));
    }

    private static void setOrRemove(HttpHeaders headers, String name, String value) {
        if (value.isEmpty()) {
            headers.remove(name);
        } else {
            headers.set(name, value);
        }
    }

    private Optional<BranchField.Answer> recordBranches(List<String> lines) {
        try {
            BranchField.Answer header = BranchField.readAnswer(lines);
            if (header.refusal() != null) {
                ContextState.of(context).setRollbackOnly(header.refusal());
            }
            ContextState.of(context).answered(host, header.members());
            return Optional.of(header);
        } catch (MalformedBranchFieldException e) {
            abort(
                    AbortReason.Code.INITIATOR,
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
            ContextState.of(context).afterCommit(new MarkProven(paths, path));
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
        ContextState.of(context).setRollbackOnly(new AbortReason(code, null, message));
    }

    private static String host(URI uri) {
        return uri.getScheme() + "://" + uri.getRawAuthority();
    }
}
