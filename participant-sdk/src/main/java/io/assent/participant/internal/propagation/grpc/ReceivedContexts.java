package io.assent.participant.internal.propagation.grpc;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.call.ServedCall;
import io.assent.participant.internal.saga.ReceivedSaga;
import io.assent.participant.internal.transaction.ReceivedTransaction;
import io.assent.participant.saga.SagaContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/** The transaction and the saga that a {@link ServedGrpcCall} has brought. Either can be absent. */
record ReceivedContexts(
        @Nullable ReceivedTransaction transaction, @Nullable ReceivedSaga saga) {

    static final ReceivedContexts NONE = new ReceivedContexts(null, null);

    /** Lets the current thread work in both, until the returned scope is closed. */
    TransactionContext.Scope enter() {
        SagaContext.Scope inSaga = saga == null ? () -> {} : saga.context().bind();
        TransactionContext.Scope bound =
                transaction == null ? () -> {} : transaction.context().bind();
        TransactionContext.Scope entered = transaction == null ? () -> {} : transaction.enter();
        return () -> {
            try (inSaga;
                    bound) {
                entered.close();
            }
        };
    }

    /** Lets both report in the response, which they can turn into an error. */
    void complete(ServedCall call) {
        if (transaction != null) {
            TransactionContext.Scope bound = transaction.context().bind();
            try (bound) {
                transaction.report().beforeSending(call.status());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } finally {
                transaction.end();
                transaction.release();
            }
        }
        if (saga != null) {
            saga.complete(call.status());
        }
    }
}
