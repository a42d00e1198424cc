package io.assent.participant.internal.saga;

import io.assent.participant.internal.call.CallStatus;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * The response to a {@link SagaCall}: its status, and what its header {@value SagaCall#EFFECTS_HEADER} reports.
 *
 * @param tokens the items of that header: effects, receipts and the saga's tag. Only a service with Assent's SDK or one
 *     of its clients sends any.
 */
record CallResponse(CallStatus status, List<String> tokens, Set<CallEffect> effects) {

    static CallResponse of(CallStatus status, Collection<String> headerValues) {
        List<String> tokens = CallEffect.tokensOf(headerValues);
        return new CallResponse(status, tokens, CallEffect.parse(tokens));
    }

    boolean reports(CallEffect effect) {
        return effects.contains(effect);
    }

    boolean isError() {
        return status.isError();
    }

    /** Returns whether neither the status nor the header reports a failure. */
    boolean isSuccess() {
        return !isError() && !reports(CallEffect.FAILED);
    }

    /** Returns whether a gateway could have sent the status after it has lost the service's response. */
    boolean mayReplaceLostResponse() {
        return status.isFailure();
    }

    /** Returns whether the header lists all effects. The work of an accepted request can continue. */
    boolean hasFullReport() {
        return !tokens.isEmpty() && status.kind() != CallStatus.Kind.ACCEPTED;
    }

    boolean hasReceiptOfAppliedStep() {
        return reports(CallEffect.APPLIED) && tokens.stream().anyMatch(StepReceipts::isToken);
    }

    /** Returns whether the response names another saga than the one with this tag. */
    boolean isForAnotherSaga(SagaTag own) {
        return tokens.stream().anyMatch(token -> SagaTag.isToken(token) && !token.equals(own.toToken()));
    }
}
