package io.assent.protocol.saga.simulation;

import io.assent.protocol.saga.KnownReceipts;
import io.assent.protocol.saga.SagaChange;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaId;
import io.assent.protocol.saga.Scope;
import io.assent.protocol.simulation.Scheduler;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongFunction;
import java.util.function.LongUnaryOperator;

/**
 * The services that take part in one saga. They send random requests without waiting for each other, repeat those that
 * get no response, and continue for a while after the saga has ended.
 */
final class SagaClient {

    static final long DEFAULT_TIME_LIMIT = 15_000;
    static final String TOKEN = "initiator";

    private final SagaSimulation simulation;
    private final Scheduler random;
    private final ClientRequests requests;
    private final List<Integer> scopes = new ArrayList<>(List.of(Scope.ROOT));
    private final List<Step> steps = new ArrayList<>();
    private final Set<String> receipts = new HashSet<>();

    SagaClient(SagaSimulation simulation) {
        this.simulation = simulation;
        this.random = simulation.scheduler;
        this.requests = new ClientRequests(simulation);
    }

    void start() {
        long limit = random.chance(0.25) ? random.between(200, 4_000) : DEFAULT_TIME_LIMIT;
        requests.start(limit, this::plan);
    }

    private void plan(SagaId id) {
        long at = 0;
        for (int remaining = 3 + random.below(12); remaining > 0; remaining--) {
            at += random.between(0, 300);
            simulation.after(at, () -> act(id));
        }
        at += random.between(0, 300);
        // Otherwise the initiator has crashed.
        if (random.chance(0.85)) {
            simulation.after(at, () -> end(id, Scope.ROOT));
        }
        for (int remaining = random.below(5); remaining > 0; remaining--) {
            at += random.between(0, 600);
            simulation.after(at, random.chance(0.3) ? () -> end(id, Scope.ROOT) : () -> act(id));
        }
    }

    private void act(SagaId id) {
        int scope = random.chance(0.5) ? scopes.getLast() : simulation.pick(scopes);
        int choice = random.below(100);
        if (choice < 40 || steps.isEmpty()) {
            join(id, newStep(id, scope), () -> {});
        } else if (choice < 50) {
            nest(id, scope, scopes::add);
        } else if (choice < 65) {
            nest(id, scope, nested -> join(id, newStep(id, nested), () -> closeBeforeParent(id, nested, scope)));
        } else if (choice < 78 && scope != Scope.ROOT) {
            end(id, scope);
        } else if (choice < 84) {
            request(id, scope, now -> new SagaEvent.Tick(), change -> {});
        } else if (choice < 89) {
            long limit = random.between(200, 8_000);
            request(id, scope, now -> new SagaEvent.Renew(scope, now + limit), change -> {});
        } else {
            actAs(id, simulation.pick(steps));
        }
    }

    private Step newStep(SagaId id, int scope) {
        Step step = simulation.newStep(simulation.history(id), scope, random.chance(0.3));
        steps.add(step);
        return step;
    }

    private void nest(SagaId id, int parent, IntConsumer onStarted) {
        LongUnaryOperator deadline = randomDeadline();
        request(
                id,
                parent,
                now -> new SagaEvent.Nest(parent, "leg", deadline.applyAsLong(now)),
                change -> onStarted.accept(change.number()));
    }

    /** Closes a nested saga, and may cancel its parent during or after the completion. */
    private void closeBeforeParent(SagaId id, int nested, int parent) {
        request(id, nested, now -> new SagaEvent.End(nested, false), change -> {});
        if (random.chance(0.4)) {
            simulation.after(
                    random.between(0, random.chance(0.5) ? 80 : 3_000),
                    () -> request(id, parent, now -> new SagaEvent.End(parent, true), change -> {}));
        }
    }

    private void actAs(SagaId id, Step step) {
        switch (random.below(3)) {
            case 0 -> join(id, step, () -> {});
            case 1 -> {
                step.mayHaveLeft = true;
                request(id, step.scope, now -> new SagaEvent.Leave(step.scope, step.links.identity()), change -> {
                    simulation.reach("a participant left");
                });
            }
            default -> move(id, step);
        }
    }

    private void join(SagaId id, Step step, Runnable onJoined) {
        LongUnaryOperator deadline = randomDeadline();
        String data = step.receipt.isEmpty() ? "" : TOKEN + " " + step.receipt;
        request(
                id,
                step.scope,
                now -> new SagaEvent.Join(step.scope, step.links, data, deadline.applyAsLong(now)),
                change -> {
                    receipts.add(step.receipt);
                    step.acknowledgedAt = Math.min(step.acknowledgedAt, simulation.now());
                    step.number = change.number();
                    onJoined.run();
                });
    }

    private void move(SagaId id, Step step) {
        SagaEvent event = new SagaEvent.Relink(step.number, step.move());
        request(id, step.scope, now -> event, change -> simulation.reach("a participant moved"));
    }

    private void end(SagaId id, int scope) {
        SagaEvent.End end = new SagaEvent.End(scope, random.chance(scope == Scope.ROOT ? 0.5 : 0.3));
        // Only some initiators use the SDK.
        SagaEvent event = end.cancel() || steps.size() % 2 == 0
                ? end
                : new SagaEvent.WithReceipts(scope, new KnownReceipts(TOKEN, Set.copyOf(receipts)), false, end);
        request(id, scope, now -> event, change -> {});
    }

    private LongUnaryOperator randomDeadline() {
        long limit = random.between(200, 8_000);
        return random.chance(0.2) ? now -> now + limit : now -> Scope.NO_DEADLINE;
    }

    private void request(SagaId id, int scope, LongFunction<SagaEvent> event, Consumer<SagaChange> onAccepted) {
        requests.send(
                id,
                scope,
                event,
                response ->
                        response.filter(change -> change.rejection() == null).ifPresent(onAccepted));
    }
}
