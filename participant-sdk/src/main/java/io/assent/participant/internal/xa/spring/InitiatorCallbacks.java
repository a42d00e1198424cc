package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.ThreadTransaction;
import io.assent.participant.internal.state.CompletionCallbacks;
import io.assent.participant.internal.state.ContextState;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * Runs the transaction callbacks of an initiator's units on the initiating thread, where Spring would run them. The
 * callbacks can then read that thread's user, and release locks that the thread holds. If a branch completes only after
 * the initiator has stopped waiting, the thread that completes the branch runs them instead.
 *
 * <p>Each unit gives its branch a {@link Relay} in place of its callbacks. One instance of this class is registered
 * with the distributed transaction. After the outcome, it waits a limited time for the branches to report their status
 * to the relays, and then runs the callbacks.
 */
final class InitiatorCallbacks implements TransactionSynchronization {

    /**
     * How long the initiator waits for its branches once it knows the outcome. They have normally completed by then.
     */
    private static final long MAX_WAIT_SECONDS = 5;

    private final TransactionContext context;
    private final List<Relay> relays = new ArrayList<>();

    /** Receives the status with which a branch has completed, on behalf of the callbacks of one unit. */
    private record Relay(UnitCallbacks callbacks, CompletableFuture<Integer> status)
            implements TransactionSynchronization {

        @Override
        public void afterCompletion(int outcome) {
            status.complete(outcome);
        }
    }

    private InitiatorCallbacks(TransactionContext context) {
        this.context = context;
    }

    /** Returns the callback that the branch runs in place of the given ones. */
    static TransactionSynchronization relay(TransactionContext context, UnitCallbacks callbacks) {
        Relay relay = new Relay(callbacks, new CompletableFuture<>());
        findOrRegister(context).relays.add(relay);
        return relay;
    }

    private static InitiatorCallbacks findOrRegister(TransactionContext context) {
        for (TransactionSynchronization registered : ContextState.of(context).synchronizations()) {
            if (registered instanceof InitiatorCallbacks existing) {
                return existing;
            }
        }
        InitiatorCallbacks created = new InitiatorCallbacks(context);
        context.registerSynchronization(created);
        return created;
    }

    @Override
    public void afterCompletion(int outcome) {
        if (outcome != STATUS_UNKNOWN) {
            CompletableFuture.allOf(relays.stream().map(Relay::status).toArray(CompletableFuture<?>[]::new))
                    .completeOnTimeout(null, MAX_WAIT_SECONDS, TimeUnit.SECONDS)
                    .join();
        }
        for (Relay relay : relays) {
            // thenAccept runs the callbacks on this thread if the status has arrived, and otherwise when it arrives. A
            // branch that has only read ends without learning the outcome, so the initiator's outcome applies.
            var _ = relay.status()
                    .thenAccept(status -> run(relay.callbacks(), status == STATUS_UNKNOWN ? outcome : status));
        }
    }

    /**
     * Runs the callbacks outside all transactions. Their work must not join a transaction of the initiator's caller, or
     * flush the request's entities.
     */
    private void run(UnitCallbacks callbacks, int status) {
        TransactionContext.Scope local = ThreadTransaction.suspend()::run;
        TransactionContext.Scope distributed = TransactionContext.suspend();
        try (local;
                distributed) {
            CompletionCallbacks.run(
                    List.of(callbacks), status, context.idIfBegun().orElse(null));
        }
    }
}
