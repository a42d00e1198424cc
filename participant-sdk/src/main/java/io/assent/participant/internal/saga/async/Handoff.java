package io.assent.participant.internal.saga.async;

import io.assent.participant.internal.saga.UnpropagatedWork;
import io.assent.participant.saga.SagaBinding;
import io.assent.participant.saga.SagaContext;
import java.util.function.Supplier;

/** Carries to another thread why the current one has no saga: it is suspended, appears to be lost, or never existed. */
@FunctionalInterface
interface Handoff {

    /** Captures the state of a thread that has no saga. */
    static Handoff capture() {
        if (SagaBinding.isSuspended()) {
            return SagaContext::suspend;
        }
        Supplier<SagaContext.Scope> suspicion = UnpropagatedWork.captureSuspicion();
        return () -> {
            SagaContext.Scope unbound = SagaBinding.bind(null);
            SagaContext.Scope suspected = suspicion.get();
            return () -> {
                suspected.close();
                unbound.close();
            };
        };
    }

    /** Gives the current thread the captured state until the returned scope is closed. */
    SagaContext.Scope bind();
}
