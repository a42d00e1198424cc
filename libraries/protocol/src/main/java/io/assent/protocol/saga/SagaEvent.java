package io.assent.protocol.saga;

import org.jspecify.annotations.Nullable;

/** An input to {@link SagaTransition}. Deadlines are epoch milliseconds, or {@link Scope#NO_DEADLINE}. */
public sealed interface SagaEvent {

    /** A client's request, which a held saga rejects. The scope that it names must exist. */
    sealed interface OfClient extends SagaEvent {}

    /** Starts a nested saga. */
    record Nest(int parent, String name, long deadline) implements OfClient {}

    /** Adds a participant, or updates its data unless that is empty. The deadline can only shorten the scope's. */
    record Join(int scope, Links links, String data, long deadline) implements OfClient {}

    /** Removes the participant with the given {@linkplain Links#identity identity}, if there is one. */
    record Leave(int scope, String identity) implements OfClient {}

    /** Replaces the deadline. */
    record Renew(int scope, long deadline) implements OfClient {}

    /**
     * Closes or cancels a scope.
     *
     * @param identity the participant whose data is replaced, or null
     * @param reason kept only if the request cancels the top-level saga
     */
    record End(int scope, boolean cancel, @Nullable String identity, String data, CancelReason reason)
            implements OfClient {

        /** Creates a request that states no reason and changes no participant's data. */
        public End(int scope, boolean cancel) {
            this(scope, cancel, null, "", CancelReason.NONE);
        }
    }

    /**
     * Applies a request only if its sender has seen the result of each of its steps in the scope. The sender proves
     * this with the receipts that the steps have returned in their responses (S14).
     *
     * <p>For example, a proxy repeats a booking, so two steps join, but the initiator receives only one receipt. Its
     * request to close is rejected with {@link SagaRejection#UNKNOWN_RECEIPT}, because closing would keep both bookings.
     *
     * @param strict whether every participant that can be compensated needs a receipt. A sender sets this if it does
     *     not know the result of a call, because any participant may have joined through that call (S15).
     */
    record WithReceipts(int scope, KnownReceipts known, boolean strict, SagaEvent request) implements OfClient {

        /** Returns whether all of the sender's work has succeeded. The close of a nested saga ends only a part. */
        boolean reportsSuccess() {
            return request instanceof Tick || (request instanceof End end && scope == Scope.ROOT && !end.cancel());
        }
    }

    /** Replaces the links of a participant that has moved. */
    record Relink(int participant, Links links) implements OfClient {}

    /** Only cancels the scopes whose deadline has passed, which every other event does first. */
    record Tick() implements SagaEvent {}

    /**
     * A participant has responded. Ignored unless the callback is still awaited.
     *
     * @param statusUrl the URL at which the participant offers its status, or null
     * @param attempts the requests since the participant's last recorded response, including this one
     */
    record Responded(
            Callback callback,
            CallbackResult result,
            @Nullable String statusUrl,
            Progress.Attempts attempts) implements SagaEvent {}

    /** An operator cancels an active top-level saga, or closes a held one. */
    record OperatorEnd(boolean cancel, OperatorAction action) implements SagaEvent {}

    /** An operator lets a held saga continue. */
    record Release(OperatorAction action) implements SagaEvent {}

    /** An operator has a failed participant called again. */
    record Retry(int participant) implements SagaEvent {}

    /**
     * An operator states that the data of a failed or unresponsive participant reflects the outcome.
     *
     * @param compensated whether the operator has undone the participant's work, as opposed to completing it
     */
    record Settle(int participant, boolean compensated, OperatorAction action) implements SagaEvent {}
}
