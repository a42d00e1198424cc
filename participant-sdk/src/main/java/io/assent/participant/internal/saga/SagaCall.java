package io.assent.participant.internal.saga;

import io.assent.participant.internal.http.ConnectFailures;
import io.assent.participant.internal.http.SafeMethods;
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

    /** The value of {@value #HEADER} in a request whose caller has a saga, but does not send it. */
    public static final String UNPROPAGATED = "unpropagated";

    /** The response header that lists the effects of the call. */
    public static final String EFFECTS_HEADER = "Assent-Call-Effects";

    /** The value of {@value #EFFECTS_HEADER} for a call that has done nothing. */
    public static final String NO_EFFECTS = "none";

    private final boolean mayRunStep;
    private final SagaTag tag;
    private final SagaWork work;
    private final CallIdAllocator.AssignedId assigned;
    private final boolean earlierAttemptInDoubt;
    private final TrackedCall result;
    private volatile boolean headersReplaced;

    /**
     * Starts a call.
     *
     * @param body null if it cannot be compared, so that the call is never a retry
     */
    public SagaCall(SagaContext saga, String method, String url, byte @Nullable [] body) {
        mayRunStep = !SafeMethods.contains(method);
        if (mayRunStep) {
            SagaTask.requireNotAbandoned(saga);
        }
        tag = SagaTag.of(saga);
        work = SagaWork.of(saga);
        assigned = work.outgoingIds()
                .acquire(method + " " + url + " " + (body == null ? UUID.randomUUID() : UUID.nameUUIDFromBytes(body)));
        earlierAttemptInDoubt = work.hasDoubt(assigned.id());
        // The query and the user information can hold secrets.
        String subject = "its request " + method + " " + url.split("[?#]", 2)[0].replaceFirst("//[^/]*@", "//");
        if (mayRunStep) {
            work.addDoubt(assigned.id(), Doubt.Kind.NO_RESPONSE.of(subject, false));
        }
        result = TrackedCall.begin(saga, assigned.id(), subject, assigned.release());
    }

    /** Returns the value of {@value #HEADER} for a request in a distributed transaction, in which no step can run. */
    public static String untrackedId(SagaContext saga) {
        return withToken(UUID.randomUUID().toString(), SagaWork.of(saga));
    }

    /** Returns the value of {@value #HEADER}. */
    public String id() {
        return withToken(assigned.id(), work);
    }

    private static String withToken(String id, SagaWork work) {
        String initiator = work.receipts().initiator();
        return initiator.isEmpty() ? id : id + ";" + initiator;
    }

    /**
     * Notes the response.
     *
     * @param report the values of its header {@value #EFFECTS_HEADER}, which only services with the SDK send
     */
    public void onResponse(int status, Collection<String> report) {
        result.end(() -> evaluate(status, report));
    }

    private void evaluate(int status, Collection<String> report) {
        List<String> tokens = CallEffect.tokensOf(report);
        Set<CallEffect> effects = CallEffect.parse(tokens);
        if (tokens.stream().anyMatch(token -> SagaTag.isToken(token) && !token.equals(tag.toToken()))) {
            onForeignResponse(effects);
            return;
        }
        boolean unreported = mayRunStep && (report.isEmpty() || status == 202);
        boolean step = effects.contains(CallEffect.APPLIED) && tokens.stream().anyMatch(StepReceipts::isToken);
        if (status >= 400) {
            onError(status, effects, unreported);
            assigned.release().run();
        } else if (effects.contains(CallEffect.FAILED)) {
            result.addDoubt(Doubt.Kind.SUCCESS_STATUS, status, true);
            assigned.release().run();
        } else {
            if (unreported || effects.contains(CallEffect.APPLIED)) {
                result.onApplied(step);
            }
            onSuccess(effects);
        }
        if (headersReplaced && mayRunStep) {
            result.addDoubt(Doubt.Kind.HEADERS_REPLACED, "", effects.contains(CallEffect.APPLIED));
        }
        work.receipts().addAll(tokens);
    }

    /** A cache or a gateway has replayed the response of another saga, whose effects and receipts do not count here. */
    private void onForeignResponse(Set<CallEffect> effects) {
        if (mayRunStep && !effects.isEmpty()) {
            result.addDoubt(Doubt.Kind.REPLAYED, "", true);
        } else {
            onNoEffect();
        }
        assigned.release().run();
    }

    private void onSuccess(Set<CallEffect> effects) {
        if (effects.contains(CallEffect.NESTED)) {
            work.add(CallEffect.NESTED);
        }
        if (effects.contains(CallEffect.UNCERTAIN)) {
            result.addDoubt(Doubt.Kind.IGNORED_DOWNSTREAM, "", true);
        } else if (earlierAttemptInDoubt && effects.contains(CallEffect.NESTED)) {
            result.addDoubt(Doubt.Kind.NESTED_TWICE, "", false);
        } else {
            if (effects.contains(CallEffect.UNCONFIRMED)) {
                // Under an ID of its own, so that no close finds the call without a doubt.
                work.addDoubt(assigned.id() + " downstream", result.describe(Doubt.Kind.IGNORED_DOWNSTREAM));
            }
            work.resolveDoubt(assigned.id());
        }
    }

    private void onError(int status, Set<CallEffect> effects, boolean unreported) {
        if (effects.contains(CallEffect.FAILED)) {
            work.add(CallEffect.FAILED);
        }
        if (effects.contains(CallEffect.APPLIED) || effects.contains(CallEffect.UNCERTAIN)) {
            result.addDoubt(Doubt.Kind.ERROR_STATUS, status + " after a step had committed", true);
        } else if (effects.contains(CallEffect.UNCONFIRMED) || (unreported && (status >= 500 || status == 408))) {
            // A gateway also responds with 5xx or 408 if it loses the response of a step that has committed.
            result.addDoubt(Doubt.Kind.ERROR_STATUS, status, false);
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
            assigned.release().run();
        });
    }

    /** Notes that the body of the response is incomplete, so that the application sees a failure despite its status. */
    public void onBodyFailure() {
        result.onResultLost(Doubt.Kind.INCOMPLETE, "");
    }

    /** Notes that the client has failed while it converted or handled the response. */
    public void onReadFailure() {
        result.onResultLost(Doubt.Kind.UNREADABLE, "");
    }

    /** Notes, before the response, that the request was sent as part of another saga or call. */
    public void onHeadersReplaced() {
        headersReplaced = true;
    }

    /** Gives up waiting for a response. */
    @Override
    public void close() {
        result.end(assigned.release());
    }

    private void onNoEffect() {
        if (!earlierAttemptInDoubt) {
            work.resolveDoubt(assigned.id());
        }
    }
}
