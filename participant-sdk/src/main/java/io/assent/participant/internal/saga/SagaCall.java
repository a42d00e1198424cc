package io.assent.participant.internal.saga;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.http.ConnectFailures;
import io.assent.participant.saga.SagaContext;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One outgoing HTTP request in a saga. It is a doubt of its {@link SagaWork} from its start until a response shows that
 * its status matches its effect. Only the first of {@link #onResponse}, {@link #onFailure} and {@link #close} counts.
 */
public final class SagaCall implements AutoCloseable {

    /** The request header with the call's ID, by which a step without a key distinguishes a retry from another call. */
    public static final String HEADER = "Assent-Call";

    /** The response header that lists the effects of the call. */
    public static final String EFFECTS_HEADER = "Assent-Call-Effects";

    private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS", "TRACE");

    private final Target target;
    private final SagaWork work;
    private final CallIdAllocator.Lease lease;
    private final boolean earlierAttemptInDoubt;
    private final TrackedCall result;

    /**
     * A request whose body is not known yet.
     *
     * @param inTransaction whether it belongs to a distributed transaction, in which no step can run
     */
    public record Target(SagaContext saga, String method, String url, boolean inTransaction) {

        /** Starts the call. */
        public SagaCall start(byte @Nullable [] body) {
            return new SagaCall(this, UUID.nameUUIDFromBytes(body == null ? new byte[0] : body));
        }

        /** Starts a call whose body cannot be compared, so that it is never a retry. */
        public SagaCall startStreaming() {
            return new SagaCall(this, UUID.randomUUID());
        }

        private boolean mayRunStep() {
            return !inTransaction && !isSafe(method);
        }
    }

    private SagaCall(Target target, UUID body) {
        if (target.mayRunStep()) {
            SagaTask.requireNotAbandoned(target.saga());
            UnpropagatedWork.onCallWithSaga();
        }
        this.target = target;
        work = SagaWork.of(target.saga());
        lease = work.acquireId(target.method() + " " + target.url() + " " + body);
        earlierAttemptInDoubt = work.hasDoubt(lease.id());
        // The query and the user information can hold secrets.
        String url = target.url().split("[?#]", 2)[0].replaceFirst("//[^/]*@", "//");
        String subject = "its request " + target.method() + " " + url;
        if (target.mayRunStep()) {
            work.addDoubt(lease.id(), subject + " has no response");
        }
        result = TrackedCall.begin(target.saga(), lease.id(), subject, lease.release());
    }

    /** Describes a request that the current thread is about to send. */
    public static Target to(SagaContext saga, String method, String url) {
        return new Target(saga, method, url, TransactionContext.current() != null);
    }

    /** Returns whether requests with this method change nothing. */
    public static boolean isSafe(String method) {
        return SAFE_METHODS.contains(method);
    }

    /** Returns the value of {@value #HEADER}. */
    public String id() {
        String initiator = work.receipts().initiator();
        return initiator.isEmpty() ? lease.id() : lease.id() + ";" + initiator;
    }

    /**
     * Notes the response.
     *
     * @param report the values of its header {@value #EFFECTS_HEADER}, which only services with the SDK send
     */
    public void onResponse(int status, Collection<String> report) {
        result.end(() -> {
            if (!target.inTransaction()) {
                evaluate(status, report);
            }
        });
    }

    private void evaluate(int status, Collection<String> report) {
        List<String> tokens = CallEffect.tokensOf(report);
        Set<CallEffect> effects = CallEffect.parse(tokens);
        boolean unreported = target.mayRunStep() && (report.isEmpty() || status == 202);
        if (status >= 400) {
            onError(status, effects, unreported);
            lease.release().run();
        } else if (effects.contains(CallEffect.FAILED)) {
            doubt("failed in the called service, which responded with status " + status
                    + " instead of 4xx or 5xx (an optional step needs a nested saga in that service)");
            lease.release().run();
        } else {
            onSuccess(effects, unreported);
        }
        work.receipts().addAll(tokens);
    }

    private void onSuccess(Set<CallEffect> effects, boolean unreported) {
        if (unreported || effects.contains(CallEffect.APPLIED)) {
            result.onApplied();
        }
        if (effects.contains(CallEffect.APPLIED)) {
            work.onStepSucceeded();
        }
        if (effects.contains(CallEffect.NESTED)) {
            work.add(CallEffect.NESTED);
        }
        if (effects.contains(CallEffect.UNCERTAIN)) {
            doubt("reached a service that ignored a call with an unknown outcome, as that service's log shows");
        } else if (earlierAttemptInDoubt && effects.contains(CallEffect.NESTED)) {
            doubt("was retried, and each attempt may have closed a nested saga");
        } else {
            work.resolveDoubt(lease.id());
        }
    }

    private void onError(int status, Set<CallEffect> effects, boolean unreported) {
        if (effects.contains(CallEffect.FAILED)) {
            work.add(CallEffect.FAILED);
        }
        // A gateway also responds with 5xx if it loses the response of a step that has committed.
        if (effects.contains(CallEffect.APPLIED)
                || effects.contains(CallEffect.UNCERTAIN)
                || (unreported && status >= 500)) {
            doubt("failed with status " + status + " after a step may have committed");
        } else {
            onNoEffect();
        }
    }

    /** Notes that the request has failed without a response. */
    public void onFailure(Throwable failure) {
        result.end(() -> {
            if (ConnectFailures.isConnectFailure(failure)) {
                onNoEffect();
            }
            lease.release().run();
        });
    }

    /** Notes that the body of the response is incomplete, so that the application sees a failure despite its status. */
    public void onBodyFailure() {
        result.onResultLost("has an incomplete response");
    }

    /** Notes that the client has failed while it converted or handled the response. */
    public void onReadFailure() {
        result.onResultLost("succeeded, but the client failed to read its response");
    }

    /** Notes, in place of the response, that the request was sent as part of another saga or call. */
    public void onHeadersReplaced() {
        result.end(() -> {
            if (target.mayRunStep()) {
                doubt("passed an interceptor that replaced " + SagaContext.HEADER + " or " + HEADER
                        + ", which it must not copy");
            }
        });
    }

    /** Gives up waiting for a response. */
    @Override
    public void close() {
        result.end(lease.release());
    }

    private void onNoEffect() {
        if (!earlierAttemptInDoubt) {
            work.resolveDoubt(lease.id());
        }
    }

    private void doubt(String problem) {
        result.addDoubt(problem);
    }
}
