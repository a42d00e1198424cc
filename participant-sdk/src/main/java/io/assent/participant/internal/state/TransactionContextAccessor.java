package io.assent.participant.internal.state;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.ThreadBinding;
import io.micrometer.context.ThreadLocalAccessor;
import org.jspecify.annotations.Nullable;

/** Enables Micrometer's context propagation to propagate the {@link TransactionContext} to other threads. */
public final class TransactionContextAccessor implements ThreadLocalAccessor<TransactionContext> {

    /** The key of the context in a snapshot. */
    public static final String KEY = "io.assent.transaction";

    @Override
    public Object key() {
        return KEY;
    }

    @Override
    public @Nullable TransactionContext getValue() {
        return TransactionContext.current();
    }

    @Override
    public void setValue(TransactionContext context) {
        ThreadBinding.TRANSACTION.set(context);
    }

    @Override
    public void setValue() {
        ThreadBinding.TRANSACTION.set(null);
    }
}
