package io.assent.participant.internal.saga;

import io.assent.participant.internal.http.ConnectFailures;
import io.assent.participant.internal.http.SafeMethods;
import io.assent.participant.internal.saga.Doubt.Kind;
import io.assent.participant.internal.saga.Doubt.Subject;
import io.assent.participant.internal.saga.TrackedCall.Success;
import io.assent.participant.saga.SagaContext;
import java.util.Collection;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One outgoing HTTP request in a saga. The interceptors of the HTTP clients create it, and report what happens to it.
 *
 * <p>A request that can write is a {@link Doubt} of its {@link SagaWork} from the start. A response resolves that doubt if
 * its status matches the effects that it reports: a success whose steps have committed, or an error without a step. Only
 * the first of {@link #onResponse}, {@link #onFailure} and {@link #close} counts.
 *
 * <p>A call that does not succeed releases its ID. The next equal request then gets the same ID, and counts as a retry.
 * The doubt is kept under that ID, so all attempts share one doubt, and a successful retry resolves it.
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

    /** False for a safe method such as GET. */
    private final boolean mayRunStep;

    private final SagaTag tag;
    private final SagaWork work;
    private final CallIdAllocator.AssignedId assigned;
    private final Subject subject;

    /** Whether this call retries one that is still in doubt. Both have the same ID. */
    private final boolean earlierAttemptInDoubt;

    private final TrackedCall tracked;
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
        subject = Subject.request(method, url);
        if (mayRunStep) {
            addOrReplaceDoubt(Kind.NO_RESPONSE.about(subject));
        }
        tracked = TrackedCall.begin(saga, assigned.id(), subject, assigned::release);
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
        tracked.end(() -> evaluate(CallResponse.of(status, report)));
    }

    private void evaluate(CallResponse response) {
        if (response.isForAnotherSaga(tag)) {
            onReplayedResponse(response);
            return;
        }
        recordEffects(response);
        updateDoubt(response);
        if (!response.isSuccess()) {
            assigned.release();
        }
        if (headersReplaced && mayRunStep) {
            // The request may have run in another saga, so it is in doubt even if its response has resolved the doubt.
            addOrReplaceDoubt(Kind.HEADERS_REPLACED.about(subject).certainIf(response.reports(CallEffect.APPLIED)));
        }
        // This comes last, so that a thread that closes the saga cannot see a receipt without the call's doubt.
        work.receipts().addAll(response.tokens());
    }

    /** A cache or a gateway has replayed the response of another saga, whose effects and receipts do not count here. */
    private void onReplayedResponse(CallResponse response) {
        if (mayRunStep && !response.effects().isEmpty()) {
            addOrReplaceDoubt(Kind.REPLAYED.about(subject).asCertain());
        } else {
            onNoEffect();
        }
        assigned.release();
    }

    /** Adds the call's effects to those that the work reports to its own caller. */
    private void recordEffects(CallResponse response) {
        if (response.isSuccess()) {
            if (mayHaveUnreportedEffect(response) || response.reports(CallEffect.APPLIED)) {
                tracked.onApplied(response.hasReceiptOfAppliedStep() ? Success.WITH_RECEIPT : Success.WITHOUT_RECEIPT);
            }
            if (response.reports(CallEffect.NESTED)) {
                work.add(CallEffect.NESTED);
            }
        } else if (response.isError() && response.reports(CallEffect.FAILED)) {
            work.add(CallEffect.FAILED);
        }
    }

    /** Resolves the call's doubt, or replaces it with one that says how the status may differ from the effects. */
    private void updateDoubt(CallResponse response) {
        if (response.isSuccess()) {
            updateDoubtAfterSuccess(response);
        } else if (response.isError()) {
            updateDoubtAfterError(response);
        } else {
            // The called service has failed, but the application sees a successful status.
            addOrReplaceDoubt(
                    Kind.SUCCESS_STATUS.about(subject, response.status()).asCertain());
        }
    }

    /** Resolves this call's doubt, unless the success still leaves a step that the application may not know of. */
    private void updateDoubtAfterSuccess(CallResponse response) {
        if (response.reports(CallEffect.UNCERTAIN)) {
            addOrReplaceDoubt(Kind.IGNORED_DOWNSTREAM.about(subject).asCertain());
            return;
        }
        boolean mayHaveNestedTwice = earlierAttemptInDoubt && response.reports(CallEffect.NESTED);
        if (mayHaveNestedTwice) {
            addOrReplaceDoubt(Kind.NESTED_TWICE.about(subject));
            return;
        }
        if (response.reports(CallEffect.UNCONFIRMED)) {
            // The called service's doubt outlasts this call's, so it needs an ID of its own. It is added first,
            // because another thread could otherwise close the saga while neither exists.
            work.addOrReplaceDoubt(assigned.id() + " downstream", Kind.IGNORED_DOWNSTREAM.about(subject));
        }
        work.resolveDoubt(assigned.id());
    }

    /** Keeps the call in doubt if a step is or may be in effect despite the error status. */
    private void updateDoubtAfterError(CallResponse response) {
        boolean mayHideSuccess = mayHaveUnreportedEffect(response) && response.mayReplaceLostResponse();
        if (response.reports(CallEffect.APPLIED) || response.reports(CallEffect.UNCERTAIN)) {
            String detail = response.status() + " after a step had committed";
            addOrReplaceDoubt(Kind.ERROR_STATUS.about(subject, detail).asCertain());
        } else if (response.reports(CallEffect.UNCONFIRMED) || mayHideSuccess) {
            addOrReplaceDoubt(Kind.ERROR_STATUS.about(subject, response.status()));
        } else {
            onNoEffect();
        }
    }

    private boolean mayHaveUnreportedEffect(CallResponse response) {
        return mayRunStep && !response.hasFullReport();
    }

    /** Notes that the request has failed without a response. */
    public void onFailure(Throwable failure) {
        tracked.end(() -> {
            if (ConnectFailures.isConnectFailure(failure)) {
                onNoEffect();
            }
            assigned.release();
        });
    }

    /** Notes that the body of the response is incomplete, so that the application sees a failure despite its status. */
    public void onBodyFailure() {
        tracked.onResultLost(Kind.INCOMPLETE, "");
    }

    /** Notes that the client has failed while it converted or handled the response. */
    public void onReadFailure() {
        tracked.onResultLost(Kind.UNREADABLE, "");
    }

    /** Notes, before the response, that the request was sent as part of another saga or call. */
    public void onHeadersReplaced() {
        headersReplaced = true;
    }

    /** Gives up waiting for a response. */
    @Override
    public void close() {
        tracked.end(assigned::release);
    }

    /** Resolves the doubt, unless it is also that of an earlier attempt, which may have had an effect. */
    private void onNoEffect() {
        if (!earlierAttemptInDoubt) {
            work.resolveDoubt(assigned.id());
        }
    }

    /** Sets the one doubt of this call. If that is already certain, only another certain one replaces it. */
    private void addOrReplaceDoubt(Doubt doubt) {
        work.addOrReplaceDoubt(assigned.id(), doubt);
    }
}
