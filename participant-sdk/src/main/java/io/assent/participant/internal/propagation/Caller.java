package io.assent.participant.internal.propagation;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.ThreadBinding;
import io.assent.participant.internal.state.CarriedTransaction;
import io.assent.participant.internal.state.LostTransaction;
import io.assent.participant.saga.SagaContext;
import org.jspecify.annotations.Nullable;

/**
 * The transaction and the saga of the code that sends a request.
 *
 * @param carried set if a circuit breaker has passed the transaction to that code's thread
 * @param lostTransaction a transaction that the code works for, but that has not reached it
 * @param lostSaga whether the code serves a request whose caller has not sent its saga
 */
public record Caller(
        @Nullable TransactionContext transaction,
        @Nullable CarriedTransaction carried,
        @Nullable SagaContext saga,
        @Nullable LostTransaction lostTransaction,
        boolean lostSaga) {

    public static Caller current() {
        CarriedTransaction carried = CarriedTransaction.current();
        return new Caller(
                carried == null ? TransactionContext.current() : carried.context(),
                carried,
                SagaContext.current(),
                LostTransaction.current(),
                ThreadBinding.LOST_SAGA.get() != null && !ThreadBinding.SAGA.isSuspended());
    }

    public boolean hasContext() {
        return transaction != null || saga != null;
    }

    /** Returns whether a transaction or saga has been lost on the way to the code. */
    public boolean hasLostContext() {
        return lostTransaction != null || lostSaga;
    }

    /** Returns the {@code @Async} method that has left the code's transaction behind, or null. */
    public @Nullable String asyncMethod() {
        return lostTransaction == null ? null : lostTransaction.asyncMethod();
    }
}
