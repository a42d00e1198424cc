package io.assent.participant.internal.saga;

import io.assent.participant.internal.call.CallRequest;
import io.assent.participant.internal.call.CallResult;
import io.assent.participant.internal.call.CallStatus;
import io.assent.participant.internal.saga.Doubt.Kind;
import io.assent.participant.internal.saga.Doubt.Subject;
import io.assent.participant.internal.saga.TrackedCall.Success;
import io.assent.participant.saga.SagaContext;
import java.util.Collection;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One outgoing request in a saga, of any transport.
 *
 * <p>A saga must not close with a step whose result the application has not seen. Before a request that can write is
 * sent, this class therefore adds a {@link Doubt} about it to the sender's {@link SagaWork}. A doubt that remains can
 * cancel the saga, and a <i>certain</i> one always does.
 *
 * <p>The response lists the call's {@linkplain CallEffect effects} in a header. It resolves the doubt if its status
 * matches those effects: a success whose steps have committed, or an error without a step. Only the first of {@link
 * #onResponse}, {@link #onFailure} and {@link #close} counts.
 *
 * <p>A call that does not succeed releases its ID. The next request with the same method, URL and body then gets that
 * ID, and counts as a retry. The doubt is kept under the ID, so all attempts share one doubt, and a successful retry
 * resolves it.
 */
public final class SagaCall implements AutoCloseable {

    /** The request header with the call's ID. A step without a key uses the ID to tell a retry from a new call. */
    public static final String HEADER = "Assent-Call";

    /** The value of {@value #HEADER} in a request whose caller has a saga, but does not send it. */
    public static final String UNPROPAGATED = "unpropagated";

    /** The response header that lists the effects of the call. */
    public static final String EFFECTS_HEADER = "Assent-Call-Effects";

    /** The value of {@value #EFFECTS_HEADER} for a call that has done nothing. */
    public static final String NO_EFFECTS = "none";

    /** Whether the request can write, and so may run a step. It is false for a safe method such as GET. */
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
     * @param body the request's body, or null if it cannot be compared with others. The call is then never a retry.
     */
    public SagaCall(SagaContext saga, CallRequest request, byte @Nullable [] body) {
        String method = request.method();
        String url = request.uri().toString();
        mayRunStep = request.mayWrite();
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

    /** Appends the token of the saga's initiator, if there is one. {@link StepReceipts} explains its purpose. */
    private static String withToken(String id, SagaWork work) {
        String token = work.receipts().initiator();
        return token.isEmpty() ? id : id + ";" + token;
    }

    /**
     * Notes the response.
     *
     * @param report the values of its header {@value #EFFECTS_HEADER}, which only services with the SDK send
     */
    public void onResponse(CallStatus status, Collection<String> report) {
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
            // With other headers, the request may have run in another saga. It is therefore in doubt, whatever the
            // response says.
            addOrReplaceDoubt(Kind.HEADERS_REPLACED.about(subject).certainIf(response.reports(CallEffect.APPLIED)));
        }
        // The tokens include the receipts of the call's steps. They are added last, so that a thread that closes the
        // saga cannot see a receipt without the call's doubt.
        work.receipts().addAll(response.tokens());
    }

    /**
     * Handles a response that belongs to another saga, because a cache or a gateway has replayed it. Its effects and
     * receipts do not count for this saga.
     */
    private void onReplayedResponse(CallResponse response) {
        if (mayRunStep && !response.effects().isEmpty()) {
            addOrReplaceDoubt(Kind.REPLAYED.about(subject).asCertain());
        } else {
            onNoEffect();
        }
        assigned.release();
    }

    /**
     * Adds the call's effects to the {@link SagaWork}, which reports them if this service is itself handling a call.
     */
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
            // The status is no error, but the header reports FAILED. The application therefore sees a success,
            // although the called service has failed.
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
            // The called service has a doubt of its own, which must remain when this call's is resolved below. It
            // therefore gets a separate ID. It is added first, because another thread could otherwise close the saga
            // while neither doubt exists.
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
    public void onFailure(CallResult.Failure failure) {
        tracked.end(() -> {
            if (failure instanceof CallResult.NeverSent) {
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

    /**
     * Notes that a later interceptor has replaced the header of the saga or of the call. This method must be called
     * before {@link #onResponse}.
     */
    public void onHeadersReplaced() {
        headersReplaced = true;
    }

    /** Gives up waiting for a response. */
    @Override
    public void close() {
        tracked.end(assigned::release);
    }

    /**
     * Resolves the doubt because this attempt has had no effect. The doubt stays if an earlier attempt shares it,
     * because that attempt may have had one.
     */
    private void onNoEffect() {
        if (!earlierAttemptInDoubt) {
            work.resolveDoubt(assigned.id());
        }
    }

    /** Sets the one doubt of this call. An existing certain doubt is replaced only by another certain one. */
    private void addOrReplaceDoubt(Doubt doubt) {
        work.addOrReplaceDoubt(assigned.id(), doubt);
    }
}
