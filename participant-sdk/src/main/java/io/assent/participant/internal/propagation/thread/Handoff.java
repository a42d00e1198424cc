package io.assent.participant.internal.propagation.thread;

import io.assent.participant.CarriedTransaction;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.saga.SagaTask;
import io.assent.participant.saga.SagaBinding;
import io.assent.participant.saga.SagaContext;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What a task that a library runs, possibly on another thread, takes over from the thread that has started it. */
record Handoff(@Nullable SagaTask saga, @Nullable CarriedTransaction transaction) {

    static final Handoff NONE = new Handoff(null, null);

    /**
     * Begins a task for which the saga has to wait.
     *
     * @param name its name in messages, such as "the circuit breaker hotel"
     * @param withTransaction whether its calls also belong to the thread's transaction
     */
    static Handoff begin(String name, boolean withTransaction) {
        SagaContext saga = SagaContext.current();
        return new Handoff(
                saga == null ? null : SagaTask.begin(saga, name),
                withTransaction ? CarriedTransaction.capture(name) : null);
    }

    /** Begins a task that may never run. */
    static Handoff beginOptional(String name) {
        SagaContext saga = SagaContext.current();
        return new Handoff(saga == null ? null : SagaTask.beginOptional(saga, name), CarriedTransaction.capture(name));
    }

    boolean isEmpty() {
        return saga == null && transaction == null;
    }

    /** Begins an optional task within this one. */
    Handoff beginPart() {
        return new Handoff(
                saga == null ? null : saga.beginPart(), transaction == null ? null : transaction.beginPart());
    }

    /** Gives the current thread this task, in place of any other, until the returned scope is closed. */
    SagaContext.Scope bind() {
        SagaContext.Scope inSaga = SagaBinding.bind(saga == null ? null : saga.context());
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

    /** Notes that the result is available to the application, which can still abandon it. */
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
