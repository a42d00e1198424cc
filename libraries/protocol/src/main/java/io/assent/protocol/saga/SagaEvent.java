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
     * Applies a request unless its sender lacks the receipt of a step that closing the scope would keep.
     *
     * @param strict whether the sender cannot account for one of its calls, so that any participant without a receipt
     *     may be the hidden work of that call
     */
    record WithReceipts(int scope, KnownReceipts known, boolean strict, SagaEvent request) implements OfClient {}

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
