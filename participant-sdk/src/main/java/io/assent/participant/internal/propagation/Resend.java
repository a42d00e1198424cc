package io.assent.participant.internal.propagation;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.CallRequest;
import io.assent.participant.internal.call.CallResult;
import io.assent.participant.internal.call.CredentialDigests;
import io.assent.participant.internal.propagation.OutgoingCall.ErrorHandling;
import io.assent.participant.internal.propagation.OutgoingCall.ResponseHandling;
import io.assent.participant.internal.state.ContextState;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether and where a {@link TransactionCall} is sent again after an instance of the called service has turned
 * it away without executing it. An instance does so for two reasons:
 *
 * <ul>
 *   <li>It is shutting down. The call is sent to the same URL again, where a load balancer may select another instance.
 *       If that does not help, the call goes to the <i>fallback</i> URL that the instance has named.
 *   <li>Another instance, the <i>holder</i>, has the transaction's branch. The call goes to the holder, whose response
 *       is final. Without a usable URL of the holder, the call is sent to the same URL again, so that the load balancer
 *       may select the holder.
 * </ul>
 *
 * <p>Successive calls of the methods may come from different threads.
 */
final class Resend {

    private static final Logger LOG = LoggerFactory.getLogger(Resend.class);

    /**
     * The number of resends without a pause during a shutdown, which is enough to make a round-robin load balancer
     * select another instance. The last of them already goes to the fallback, if there is one.
     */
    private static final int IMMEDIATE_RESENDS = 3;

    private static final int MAX_RESENDS_DURING_SHUTDOWN = 40;

    /**
     * These resends need no pause, because an instance that is not the holder waits up to a second for the holder's
     * database lock before it turns the call away.
     */
    private static final int MAX_RESENDS_TO_FIND_HOLDER = 8;

    private static final Duration RESEND_PAUSE = Duration.ofMillis(250);

    private final Propagator propagator;
    private final TransactionContext context;
    private final URI original;
    private final AtomicInteger shutdownRejections = new AtomicInteger();
    private final AtomicInteger holderSearches = new AtomicInteger();
    private volatile URI uri;
    private volatile @Nullable URI fallback;
    private volatile boolean sentToHolder;

    /**
     * The {@link Headers#RESEND} header of the last response, or empty. The responding instance lists in it the {@link
     * CredentialDigests} of the credentials that it has received.
     */
    private volatile String resendHeader = "";

    Resend(Propagator propagator, TransactionContext context, URI original) {
        this.propagator = propagator;
        this.context = context;
        this.original = original;
        this.uri = original;
    }

    /** Returns where the request is to be sent. */
    URI uri() {
        return uri;
    }

    /** Returns the time to wait before the request is sent again. */
    Duration pause() {
        return shutdownRejections.get() > IMMEDIATE_RESENDS ? RESEND_PAUSE : Duration.ZERO;
    }

    /**
     * Decides whether the problem of a response must be read, which is the case if the response may have turned the call
     * away, or may report a lost branch. {@link TransactionCall#onProblem} handles the latter.
     */
    ResponseHandling onResponse(CallResult.Response response) {
        resendHeader = Objects.requireNonNullElse(response.headers().first(Headers.RESEND), "");
        Predicate<ProblemType> mayReport = response.mayReport();
        boolean shuttingDown = !resendHeader.isEmpty()
                && !response.headers().has(Headers.BRANCH)
                && mayReport.test(ProblemType.NOT_READY);
        return shuttingDown || mayReport.test(ProblemType.BRANCH_ELSEWHERE) || mayReport.test(ProblemType.BRANCH_LOST)
                ? ResponseHandling.READ_PROBLEM
                : ResponseHandling.PASS_ON;
    }

    /**
     * Examines the problem of a response that has reported no work.
     *
     * @param path the route of the request, for the log
     * @param sent the headers with which the request was sent
     */
    ErrorHandling onProblem(ReceivedProblem problem, String path, CallHeaders sent) {
        if (sentToHolder) {
            return ErrorHandling.PASS_ON;
        }
        URI instance = allowedInstance(problem, path, sent);
        if (problem.type() == ProblemType.NOT_READY) {
            return onShutdown(instance);
        }
        if (problem.type() == ProblemType.BRANCH_ELSEWHERE) {
            return onBranchElsewhere(instance);
        }
        return ErrorHandling.PASS_ON;
    }

    private ErrorHandling onShutdown(@Nullable URI namedFallback) {
        int rejections = shutdownRejections.incrementAndGet();
        fallback = namedFallback;
        if (namedFallback != null && rejections >= IMMEDIATE_RESENDS) {
            uri = namedFallback;
        }
        return rejections <= MAX_RESENDS_DURING_SHUTDOWN ? ErrorHandling.RESEND : ErrorHandling.PASS_ON;
    }

    /**
     * Sends the call to the holder, or to the same URL again if the holder's URL is not available.
     *
     * @param holder the holder's URL. It is null if the response names no usable one, as when a concurrent call has
     *     only just opened the branch, or if the call {@linkplain #mayReceive must not go there}
     */
    private ErrorHandling onBranchElsewhere(@Nullable URI holder) {
        if (holder == null) {
            int searches = holderSearches.incrementAndGet();
            return searches <= MAX_RESENDS_TO_FIND_HOLDER ? ErrorHandling.RESEND : ErrorHandling.PASS_ON;
        }
        sentToHolder = true;
        uri = holder;
        return ErrorHandling.RESEND;
    }

    /**
     * Handles a failure to connect, as when an instance that turned the call away has now exited. The call goes to the
     * fallback that the instance has named, unless the call has already left its original URL.
     */
    ErrorHandling onConnectFailure() {
        URI other = fallback;
        boolean alreadyRedirected = !uri.equals(original);
        if (other == null || alreadyRedirected) {
            return ErrorHandling.PASS_ON;
        }
        uri = other;
        return ErrorHandling.RESEND;
    }

    /** Returns the URL that the problem names, or null if it names none or the call must not go there. */
    private @Nullable URI allowedInstance(ReceivedProblem problem, String path, CallHeaders sent) {
        URI named = problem.instanceUrl();
        if (named == null || mayReceive(named, problem, sent)) {
            return named;
        }
        boolean firstRejection = shutdownRejections.get() + holderSearches.get() == 0;
        if (firstRejection) {
            LOG.warn(
                    "The call {} is not sent to {}, which its response names. If that host belongs to"
                            + " the called service, list it in assent.propagation.hosts.",
                    path,
                    CallRequest.originOf(named));
        }
        return null;
    }

    /**
     * Returns whether the call may go to a URL that a response has named. The response can come from the target of a
     * redirect, which has received neither the transaction nor the call's credentials. That host must not obtain them by
     * naming itself.
     */
    private boolean mayReceive(URI target, ReceivedProblem problem, CallHeaders sent) {
        String origin = CallRequest.originOf(target);
        return origin.equals(CallRequest.originOf(original))
                || propagator.isListed(target)
                || holdsKnownBranch(origin)
                || (responderMayName(target, problem) && responderHasCredentials(sent));
    }

    /** A service that knows the transaction may pass it on, as it does in its own calls. */
    private boolean responderMayName(URI target, ReceivedProblem problem) {
        return propagator.mayReceiveContext(target)
                || problem.transaction()
                        .equals(context.idIfBegun().orElseThrow().toString());
    }

    private boolean holdsKnownBranch(String origin) {
        return ContextState.of(context).live().stream().anyMatch(branch -> branch.isAt(origin));
    }

    /** Returns whether the response proves that its sender has received all credentials. True if the call has none. */
    private boolean responderHasCredentials(CallHeaders sent) {
        return CredentialDigests.of(context.idIfBegun().orElseThrow(), sent).stream()
                .allMatch(resendHeader::contains);
    }
}
