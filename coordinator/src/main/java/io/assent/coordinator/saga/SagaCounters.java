package io.assent.coordinator.saga;

import io.assent.protocol.saga.CallbackResult;
import io.assent.protocol.saga.CancelReason;
import io.assent.protocol.saga.Relation;
import io.assent.protocol.saga.Saga;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.springframework.stereotype.Component;

/** Counts the sagas that are cancelled or finish at this node, and the callbacks that it sends. */
@Component
final class SagaCounters {

    private final Counter closed;
    private final Counter cancelled;
    private final Map<CancelReason.Cause, Counter> cancellations = new EnumMap<>(CancelReason.Cause.class);
    private final Map<Kind, Counter> callbacks = new HashMap<>();

    private record Kind(Relation relation, CallbackResult result) {}

    SagaCounters(MeterRegistry meters) {
        closed = finished("closed", meters);
        cancelled = finished("cancelled", meters);
        for (CancelReason.Cause cause : CancelReason.Cause.values()) {
            cancellations.put(
                    cause,
                    Counter.builder("assent.sagas.cancellations")
                            .description("Decisions to cancel a top-level saga")
                            .tag("cause", cause.name().toLowerCase(Locale.ROOT))
                            .register(meters));
        }
        for (Relation relation : Relation.values()) {
            for (CallbackResult result : CallbackResult.values()) {
                callbacks.put(
                        new Kind(relation, result),
                        Counter.builder("assent.sagas.callbacks")
                                .description("Requests to the participants of sagas")
                                .tag("relation", relation.wireName())
                                .tag("result", result.name().toLowerCase(Locale.ROOT))
                                .register(meters));
            }
        }
    }

    private static Counter finished(String outcome, MeterRegistry meters) {
        return Counter.builder("assent.sagas.finished")
                .description("Top-level sagas whose participants have all finished or been settled")
                .tag("outcome", outcome)
                .register(meters);
    }

    void recordFinished(Saga saga) {
        (saga.root().isCancelled() ? cancelled : closed).increment();
    }

    void recordCancellation(CancelReason reason) {
        Objects.requireNonNull(cancellations.get(reason.cause())).increment();
    }

    void recordCallback(Relation relation, CallbackResult result) {
        Objects.requireNonNull(callbacks.get(new Kind(relation, result))).increment();
    }
}
