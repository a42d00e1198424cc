package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaDefinition;
import io.assent.participant.saga.SagaStatus;
import io.assent.participant.saga.Sagas;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Rejects sagas if {@code assent.enabled} is false, because nothing would compensate their steps. */
public final class DisabledSagas implements Sagas {

    @Override
    public String start(String name, Duration timeout) {
        throw disabled();
    }

    @Override
    public <T extends @Nullable Object> T attempt(Supplier<T> work) {
        throw disabled();
    }

    @Override
    public <T extends @Nullable Object> T execute(SagaDefinition definition, Supplier<T> work) {
        throw disabled();
    }

    @Override
    public <T extends @Nullable Object> T executeAndStore(
            SagaDefinition definition, Class<T> resultType, Supplier<T> work) {
        throw disabled();
    }

    @Override
    public void close(String saga) {
        throw disabled();
    }

    @Override
    public void cancel(String saga) {
        throw disabled();
    }

    @Override
    public Optional<SagaStatus> status(String saga) {
        throw disabled();
    }

    private static IllegalStateException disabled() {
        return new IllegalStateException("A saga needs a coordinator, but Assent is disabled or has none. Set"
                + " assent.coordinators and remove assent.enabled=false, or use @AssentTest in a test.");
    }
}
