package io.assent.protocol.saga.simulation;

import io.assent.protocol.saga.Callback;
import io.assent.protocol.saga.CallbackResult;
import io.assent.protocol.saga.Participant;
import io.assent.protocol.saga.Progress;
import io.assent.protocol.saga.Relation;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaChange;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaId;
import io.assent.protocol.saga.SagaPhase;
import io.assent.protocol.saga.SagaRows;
import io.assent.protocol.saga.SagaRows.Recipient;
import io.assent.protocol.saga.Scope;
import io.assent.protocol.state.GroupState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * A model of the coordinator's {@code SagaLeader} for one term. Like that class, it finds its deadlines and callbacks
 * through the indexes of {@link SagaRows}. It has no retention clock, and finds expired sagas by their phase.
 */
final class SimulatedLeader {

    private static final long TICK = 250;
    private static final long RETENTION = 3_000;

    /** A small page, so that scans must continue at a cursor. */
    private static final int PAGE = 2;

    private final SagaSimulation simulation;
    private final SagaMutant mutant;
    private final long term;
    private final long incarnation;
    private final GroupState replica;
    private final SagaRows rows;
    private final Map<SagaId, Deque<Runnable>> turns = new TreeMap<>();
    private final Set<Recipient> calling = new LinkedHashSet<>();
    private int applied;

    SimulatedLeader(SagaSimulation simulation, long term, GroupState replica, int applied) {
        this.simulation = simulation;
        this.mutant = simulation.mutant;
        this.term = term;
        this.incarnation = simulation.group.incarnation();
        this.replica = replica;
        this.rows = new SagaRows(replica.rows());
        this.applied = applied;
    }

    // Requests

    void start(long timeLimit, Consumer<SagaId> respond) {
        long now = simulation.now();
        SagaId id = SagaId.of(0, incarnation, now, simulation.histories().size());
        Saga saga = Saga.start(new Saga.Origin(id, "0".repeat(32), "http://lra"), "trip", now, now + timeLimit);
        simulation.add(new SagaHistory(simulation, saga));
        write(new SagaGroup.Write(id, SagaRows.change(null, saga), null, now), () -> respond.accept(id));
    }

    /** Handles a request. The response is empty if the saga or the scope is unknown. */
    void handle(SagaId id, int scope, LongFunction<SagaEvent> event, Consumer<Optional<SagaChange>> respond) {
        update(id, scope, event, change -> {
            if (change.filter(SagaChange::isChanged).isPresent() || mutant == SagaMutant.NO_READ_BARRIER) {
                respond.accept(change);
                return;
            }
            simulation.after(simulation.scheduler.between(1, 20), () -> {
                if (simulation.group.isLatest(term)) {
                    respond.accept(change);
                } else {
                    simulation.reach("a read barrier stopped a deposed leader");
                }
            });
        });
    }

    private void update(SagaId id, int scope, LongFunction<SagaEvent> source, Consumer<Optional<SagaChange>> done) {
        inTurn(id, () -> {
            Saga saga = rows.find(id);
            if (saga == null || !saga.handle(scope).opens(saga)) {
                done.accept(Optional.empty());
                endTurn(id);
            } else {
                apply(saga, source.apply(simulation.now()), change -> done.accept(Optional.of(change)));
            }
        });
    }

    private void apply(Saga saga, SagaEvent event, Consumer<SagaChange> done) {
        SagaChange change = mutant.on(saga, event, incarnation, simulation.now());
        if (change.rejection() != null) {
            simulation.reach(event.getClass().getSimpleName() + " was rejected as " + change.rejection());
        }
        if (!change.isChanged()) {
            done.accept(change);
            endTurn(saga.id());
            return;
        }
        if (mutant == SagaMutant.RESPONSE_BEFORE_LOG) {
            done.accept(change);
        } else if (mutant == SagaMutant.CALLBACK_BEFORE_LOG) {
            startCallbacks(change);
        }
        write(new SagaGroup.Write(saga.id(), SagaRows.change(saga, change.after()), event, simulation.now()), () -> {
            startCallbacks(change);
            done.accept(change);
            endTurn(saga.id());
        });
    }

    private void write(SagaGroup.Write write, Runnable onApplied) {
        simulation.group.append(term, write, () -> {
            if (simulation.group.isRunning(this)) {
                applied = simulation.group.catchUp(replica, applied);
                if (rows.reflects(write.record())) {
                    onApplied.run();
                }
            }
        });
    }

    private void inTurn(SagaId id, Runnable action) {
        Deque<Runnable> waiting = turns.get(id);
        if (waiting == null) {
            turns.put(id, new ArrayDeque<>());
            action.run();
        } else {
            waiting.add(action);
        }
    }

    private void endTurn(SagaId id) {
        Runnable next = Objects.requireNonNull(turns.get(id)).poll();
        if (next == null) {
            turns.remove(id);
        } else {
            next.run();
        }
    }

    // Periodic work

    void tick() {
        if (!simulation.group.isRunning(this)) {
            return;
        }
        for (SagaRows.Deadline due : rows.deadlines(incarnation, 0, simulation.now() + 1, PAGE)) {
            update(due.id(), Scope.ROOT, now -> new SagaEvent.Tick(), change -> {});
        }
        for (OptionalLong host = rows.nextHost(0); host.isPresent(); host = rows.nextHost(host.getAsLong() + 1)) {
            List<Recipient> page = rows.recipients(host.getAsLong(), null, PAGE);
            while (!page.isEmpty()) {
                page.forEach(this::repeatCallback);
                page = rows.recipients(host.getAsLong(), page.getLast(), PAGE);
            }
        }
        deleteExpired(SagaPhase.FINISHED);
        if (mutant == SagaMutant.FAILED_SAGA_EXPIRES) {
            deleteExpired(SagaPhase.FAILED);
        }
        simulation.after(TICK, this::tick);
    }

    private void deleteExpired(SagaPhase phase) {
        List<SagaId> expired = new ArrayList<>();
        SagaRows.Position newest = SagaRows.Position.at(Math.max(0, simulation.now() - RETENTION));
        rows.scan(phase, newest, 1, (position, name) -> expired.add(position.id()));
        for (SagaId id : expired) {
            write(new SagaGroup.Write(id, SagaRows.change(rows.find(id), null), null, simulation.now()), () -> {});
        }
    }

    // Callbacks

    private void startCallbacks(SagaChange change) {
        List<Callback> earlier = mutant.due(change.before());
        mutant.due(change.after()).stream()
                .filter(callback -> !earlier.contains(callback))
                .forEach(callback -> call(change.after(), callback, false));
    }

    private void repeatCallback(Recipient recipient) {
        if (!turns.containsKey(recipient.id()) && !calling.contains(recipient)) {
            Saga saga = Objects.requireNonNull(rows.find(recipient.id()));
            mutant.due(saga).stream()
                    .filter(callback -> callback.participant() == recipient.participant())
                    .forEach(callback -> call(saga, callback, true));
        }
    }

    private void call(Saga saga, Callback callback, boolean repeated) {
        Recipient recipient = new Recipient(saga.id(), callback.participant());
        if (!calling.add(recipient)) {
            return;
        }
        Participant participant = saga.participant(callback.participant()).orElseThrow();
        Consumer<CallbackResult> record = result -> {
            calling.remove(recipient);
            if (result != CallbackResult.UNKNOWN || callback.relation() == Relation.FORGET) {
                SagaEvent event = new SagaEvent.Responded(callback, result, null, new Progress.Attempts(1, null));
                update(saga.id(), Scope.ROOT, now -> event, change -> {});
            }
        };
        if (repeated
                && callback.relation() == saga.awaitedFrom(participant)
                && participant.links().has(Relation.STATUS)) {
            exchange(participant, callback, Relation.STATUS, status -> {
                simulation.reach("a status link reported " + status);
                if (status == CallbackResult.NOT_RECEIVED) {
                    exchange(participant, callback, callback.relation(), record);
                } else {
                    record.accept(status);
                }
            });
        } else {
            exchange(participant, callback, callback.relation(), record);
        }
    }

    private void exchange(Participant participant, Callback callback, Relation link, Consumer<CallbackResult> done) {
        AtomicBoolean ended = new AtomicBoolean();
        Consumer<CallbackResult> once = result -> {
            if (!ended.getAndSet(true) && simulation.group.isRunning(this)) {
                done.accept(result);
            }
        };
        Step step = simulation.step(participant.links().identity());
        simulation.send(() -> step.receive(link, callback, participant.scope())
                .map(reply -> link == Relation.STATUS
                        ? resultOfStatus(participant, callback, reply)
                        : CallbackResult.ofResponse(link, reply.status(), reply.body()))
                .ifPresent(result -> simulation.send(() -> once.accept(result))));
        simulation.after(SagaSimulation.REQUEST_TIMEOUT, () -> once.accept(CallbackResult.UNKNOWN));
    }

    private CallbackResult resultOfStatus(Participant participant, Callback callback, Step.Reply reply) {
        boolean nested = participant.scope() != Scope.ROOT;
        boolean accepted = participant.progress().forget() == Progress.Forget.OWED
                && !(nested && callback.relation() == Relation.COMPENSATE);
        if (reply.status() == 410 && !accepted && mutant != SagaMutant.UNKNOWN_STATUS_AS_SUCCESS) {
            return CallbackResult.NOT_RECEIVED;
        }
        return CallbackResult.ofStatus(callback.relation(), nested, reply.status(), reply.body());
    }
}
