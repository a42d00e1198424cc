package io.assent.protocol.saga.simulation;

import io.assent.protocol.saga.Callback;
import io.assent.protocol.saga.Callbacks;
import io.assent.protocol.saga.OperatorAction;
import io.assent.protocol.saga.Participant;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.Scope;
import io.assent.protocol.simulation.Scheduler;

/** An operator who cancels sagas, resolves failed and unresponsive steps, and ends or releases held sagas. */
final class SagaOperator {

    private final SagaSimulation simulation;
    private final Scheduler random;
    private int actions;

    SagaOperator(SagaSimulation simulation) {
        this.simulation = simulation;
        this.random = simulation.scheduler;
    }

    /** Looks at all sagas from time to time. */
    void watch() {
        simulation.after(random.between(200, 2_000), () -> {
            simulation.group.sagas().forEach(this::inspect);
            watch();
        });
    }

    private void inspect(Saga saga) {
        if (saga.isHeld(simulation.group.incarnation())) {
            resolveHeld(saga);
        } else if (saga.root().isActive() && random.chance(0.03)) {
            send(saga, new SagaEvent.OperatorEnd(random.chance(0.7), action()));
        }
        for (Participant participant : saga.participants()) {
            if (participant.progress().result().isFailure() && random.chance(0.5)) {
                resolveFailure(saga, participant);
            }
        }
        for (Callback callback : Callbacks.due(saga)) {
            Step step = stepOf(saga.participant(callback.participant()).orElseThrow());
            if (step.gone || simulation.fault()) {
                settle(saga, saga.participant(callback.participant()).orElseThrow());
            }
        }
    }

    /** Finds out from the services whether the saga ended after the backup, and acts accordingly. */
    private void resolveHeld(Saga saga) {
        Scope.End lost = simulation.history(saga.id()).decision();
        if (lost != null) {
            simulation.reach("an operator repeated a decision that a restore had lost");
            send(saga, new SagaEvent.OperatorEnd(lost.cancel(), action()));
        } else if (random.chance(0.6)) {
            send(saga, new SagaEvent.Release(action()));
        } else {
            send(saga, new SagaEvent.OperatorEnd(random.chance(0.5), action()));
        }
    }

    private void resolveFailure(Saga saga, Participant participant) {
        if (random.chance(0.4)) {
            settle(saga, participant);
            return;
        }
        if (random.chance(0.2)) {
            send(
                    saga,
                    new SagaEvent.Relink(
                            participant.number(), stepOf(participant).move()));
        }
        if (random.chance(0.7)) {
            stepOf(participant).repair();
        }
        send(saga, new SagaEvent.Retry(participant.number()));
    }

    private void settle(Saga saga, Participant participant) {
        boolean compensated = saga.scope(participant.scope()).isCancelled();
        send(saga, new SagaEvent.Settle(participant.number(), compensated, action()));
    }

    private Step stepOf(Participant participant) {
        return simulation.step(participant.links().identity());
    }

    private OperatorAction action() {
        return new OperatorAction("operator", "ticket " + ++actions, simulation.now());
    }

    /** Sends a request once. No request outlasts a restore. */
    private void send(Saga saga, SagaEvent event) {
        long incarnation = simulation.group.incarnation();
        simulation.sendToLeader(leader -> {
            if (incarnation == simulation.group.incarnation()) {
                leader.handle(saga.id(), Scope.ROOT, now -> event, response -> {});
            }
        });
    }
}
