package io.assent.participant.internal.propagation.thread;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.context.ThreadBinding;
import io.assent.participant.internal.saga.SagaTask;
import io.assent.participant.internal.state.CarriedTransaction;
import io.assent.participant.saga.SagaContext;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes the caller's saga and transaction to one task that a library, such as a circuit breaker, runs for the
 * application, possibly on another thread. The thread that starts the task {@linkplain #begin begins} the handoff, and
 * the thread that runs the task {@linkplain #bind binds} the handoff.
 *
 * <p>The library can report a failure although the task's calls succeed, as after a timeout. The handoff is then
 * {@linkplain #abandon abandoned}, so that the saga or the transaction does not keep work whose result the application
 * has not seen.
 *
 * @param saga the task within the caller's saga, or null without a saga
 * @param transaction the caller's transaction, or null if the task's calls belong to none
 */
record Handoff(@Nullable SagaTask saga, @Nullable CarriedTransaction transaction) {

    static final Handoff NONE = new Handoff(null, null);

    /**
     * Begins a task in the thread's saga and transaction. The saga treats the results of the task's calls as unseen by
     * the application until {@link #complete} is called.
     *
     * @param name the task's name in messages, such as "the circuit breaker hotel"
     */
    static Handoff begin(String name) {
        return new Handoff(beginSagaTask(name), CarriedTransaction.capture(name));
    }

    /** Like {@link #begin}, for a task whose calls stay outside the thread's transaction. */
    static Handoff beginWithoutTransaction(String name) {
        return new Handoff(beginSagaTask(name), null);
    }

    private static @Nullable SagaTask beginSagaTask(String name) {
        SagaContext saga = SagaContext.current();
        return saga == null ? null : SagaTask.begin(saga, name);
    }

    /** Like {@link #begin}, for a task that may never run, such as a fallback. It needs no {@link #complete}. */
    static Handoff beginOptional(String name) {
        SagaContext saga = SagaContext.current();
        return new Handoff(saga == null ? null : SagaTask.beginOptional(saga, name), CarriedTransaction.capture(name));
    }

    boolean isEmpty() {
        return saga == null && transaction == null;
    }

    /** Begins a task within this one that can be abandoned on its own, such as one attempt. */
    Handoff beginPart() {
        return new Handoff(
                saga == null ? null : saga.beginPart(), transaction == null ? null : transaction.beginPart());
    }

    /** Makes the current thread's calls belong to this task instead of any other, until the scope is closed. */
    SagaContext.Scope bind() {
        SagaContext.Scope inSaga = ThreadBinding.SAGA.bind(saga == null ? null : saga.context())::run;
        TransactionContext.Scope inTransaction = CarriedTransaction.bind(transaction);
        return () -> {
            inTransaction.close();
            inSaga.close();
        };
    }

    <T extends @Nullable Object> T call(Supplier<T> work) {
        SagaContext.Scope bound = bind();
        try (bound) {
            return work.get();
        }
    }

    void run(Runnable work) {
        SagaContext.Scope bound = bind();
        try (bound) {
            work.run();
        }
    }

    /** Notes that the result is available. If the application then discards it, the task can still be abandoned. */
    void complete() {
        if (saga != null) {
            saga.complete();
        }
    }

    /** Notes that the application continues without the result. */
    void abandon() {
        if (saga != null) {
            saga.abandon();
        }
        if (transaction != null) {
            transaction.abandon();
        }
    }
}
