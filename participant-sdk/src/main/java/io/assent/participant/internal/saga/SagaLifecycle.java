package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.Sagas;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The operations with which a {@link SagaScope} starts and ends its saga. {@link LraClient} implements them in full. The
 * defaults serve a replacement for the SDK's bean, such as a mock, whose interface has no receipts or reasons. {@link
 * KeyedSaga} implements them for one call with an idempotency key.
 */
@FunctionalInterface
interface SagaLifecycle {

    /** Returns the operations of the application's {@link Sagas} bean. */
    static SagaLifecycle of(Sagas sagas) {
        return sagas instanceof SagaLifecycle complete ? complete : () -> sagas;
    }

    Sagas sagas();

    /** Starts a saga, with a business key unless that is null. */
    default SagaContext begin(String name, @Nullable String key, Duration timeout) {
        return SagaContext.of(key == null ? sagas().start(name, timeout) : sagas().start(name, key, timeout));
    }

    /** Returns the token with which this execution marks its steps in the saga. */
    default String tokenOf(SagaContext saga) {
        return StepReceipts.newToken();
    }

    /** Closes the saga, or cancels it and throws if it may have a hidden step. */
    default void closeChecked(SagaContext saga) {
        sagas().close(saga.url());
    }

    /** Cancels the saga with a reason for operators. */
    default void cancel(SagaContext saga, String cause, String text) {
        sagas().cancel(saga.url());
    }

    /** Waits while a cancelled saga is being compensated. Returns false if a step is or may be left in effect. */
    default boolean awaitCompensations(SagaContext saga) {
        return true;
    }
}
