package io.assent.participant.internal.saga;

import io.assent.participant.internal.context.ThreadBinding;
import io.assent.participant.saga.SagaContext;
import io.micrometer.context.ThreadLocalAccessor;
import org.jspecify.annotations.Nullable;

/** Enables Micrometer's context propagation to propagate the {@link SagaContext} to other threads. */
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
        ThreadBinding.SAGA.set(context);
    }

    /** A suspension outlasts the attempt to clear it. */
    @Override
    public void setValue() {
        if (!ThreadBinding.SAGA.isSuspended()) {
            ThreadBinding.SAGA.set(null);
        }
    }
}
