package io.assent.protocol.saga.simulation;

import io.assent.protocol.saga.SagaChange;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaId;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/** Sends the requests of services to the leader, and repeats those that get no response. */
record ClientRequests(SagaSimulation simulation) {

    private static final int ATTEMPTS = 4;

    void start(long timeLimit, Consumer<SagaId> onStarted) {
        AtomicBoolean started = new AtomicBoolean();
        repeat(
                ATTEMPTS,
                started,
                leader -> leader.start(
                        timeLimit,
                        id -> simulation.send(() -> {
                            if (!started.getAndSet(true)) {
                                onStarted.accept(id);
                            }
                        })));
    }

    /** Sends a request, and passes on the first response if one arrives. It is empty if the saga is unknown. */
    void send(SagaId id, int scope, LongFunction<SagaEvent> event, Consumer<Optional<SagaChange>> onResponse) {
        long sentAt = simulation.now();
        AtomicBoolean responded = new AtomicBoolean();
        repeat(
                ATTEMPTS,
                responded,
                leader -> leader.handle(
                        id,
                        scope,
                        event,
                        response -> simulation.send(() -> {
                            simulation.history(id).onResponse(scope, sentAt, response);
                            if (!responded.getAndSet(true)) {
                                onResponse.accept(response);
                            }
                        })));
    }

    private void repeat(int attempts, AtomicBoolean responded, Consumer<SimulatedLeader> request) {
        if (attempts > 0 && !responded.get()) {
            simulation.sendToLeader(request);
            simulation.after(SagaSimulation.REQUEST_TIMEOUT, () -> repeat(attempts - 1, responded, request));
        }
    }
}
