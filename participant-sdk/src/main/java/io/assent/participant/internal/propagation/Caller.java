package io.assent.participant.internal.propagation;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.state.CarriedTransaction;
import io.assent.participant.saga.SagaContext;
import org.jspecify.annotations.Nullable;

/**
 * The transaction and the saga of the code that sends a request.
 *
 * @param carried set if a circuit breaker has passed the transaction to that code's thread
 */
record Caller(
        @Nullable TransactionContext transaction,
        @Nullable CarriedTransaction carried,
        @Nullable SagaContext saga) {

    static Caller current() {
        CarriedTransaction carried = CarriedTransaction.current();
        return new Caller(
                carried == null ? TransactionContext.current() : carried.context(), carried, SagaContext.current());
    }

    boolean hasContext() {
        return transaction != null || saga != null;
    }
}
