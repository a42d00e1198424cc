package io.assent.participant.internal.action;

import io.assent.participant.action.ActionHandler;
import io.assent.participant.action.Actions;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;

/** Adds the locks that the SDK's support for files needs to {@link Actions}. */
public interface ActionRunner extends Actions {

    /**
     * A lock that an action holds from before its try step until it is confirmed or cancelled (rule R7).
     *
     * @param key at most 64 ASCII characters
     * @param timeout how long to wait for another action to release the key
     * @param heldByOtherTransaction creates the exception for a key that stays locked until the timeout
     * @param heldBySameTransaction creates the exception for a key that this transaction has already locked
     */
    record Lock(
            String key,
            Duration timeout,
            Supplier<RuntimeException> heldByOtherTransaction,
            Supplier<RuntimeException> heldBySameTransaction) {}

    /**
     * Runs an action that holds a lock in the main participant's journal. If the try step throws an
     * {@link java.io.UncheckedIOException}, the transaction aborts even if the caller catches it.
     *
     * @param reserve the try step, which runs instead of the handler's. It may call the application's code, so it stays
     *     in the caller's transaction
     */
    <A, R> void runLocked(ActionHandler<A, R> handler, A argument, Lock lock, Function<UUID, R> reserve);
}
