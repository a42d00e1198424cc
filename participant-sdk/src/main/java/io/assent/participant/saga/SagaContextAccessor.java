package io.assent.participant.saga;

import io.micrometer.context.ThreadLocalAccessor;
import org.jspecify.annotations.Nullable;

/**
 * Internal: enables Micrometer's context propagation to propagate the {@link SagaContext} to other threads.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag that hides an element.
public final class SagaContextAccessor implements ThreadLocalAccessor<SagaContext> {

    @Override
    public Object key() {
        return "io.assent.saga";
    }

    @Override
    public @Nullable SagaContext getValue() {
        return SagaContext.current();
    }

    @Override
    public void setValue(SagaContext context) {
        SagaBinding.set(context);
    }

    @Override
    public void setValue() {
        SagaBinding.set(null);
    }
}
