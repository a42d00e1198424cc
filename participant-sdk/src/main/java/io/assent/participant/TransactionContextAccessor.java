package io.assent.participant;

import io.micrometer.context.ThreadLocalAccessor;
import org.jspecify.annotations.Nullable;

/**
 * Internal: enables Micrometer's context propagation to propagate the {@link TransactionContext} to other threads.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag that hides an element.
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
        TransactionContext.setCurrent(context);
    }

    @Override
    public void setValue() {
        TransactionContext.setCurrent(null);
    }
}
