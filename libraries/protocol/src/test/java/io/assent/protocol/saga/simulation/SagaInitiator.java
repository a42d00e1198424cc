package io.assent.protocol.saga.simulation;

import io.assent.protocol.saga.KnownReceipts;
import io.assent.protocol.saga.Relation;
import io.assent.protocol.saga.SagaChange;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaId;
import io.assent.protocol.saga.SagaRejection;
import io.assent.protocol.saga.Scope;
import io.assent.protocol.simulation.Scheduler;
import io.assent.protocol.simulation.Violation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * A saga method of the SDK. It calls steps and third parties in turn. After a failed call, it retries or continues with
 * another step. It closes strictly if it cannot account for a call, and cancels the scope if the close is rejected.
 */
final class SagaInitiator {

    private static final String TOKEN = "sdk";
    private static final long CALL_TIMEOUT = 400;
    private static final int RETRIES = 2;

    private final SagaSimulation simulation;
    private final Scheduler random;
    private final ClientRequests requests;
    private final SagaId id;
    private final List<CalledService> services = new ArrayList<>();
    private final Set<String> receipts = new HashSet<>();

    /** Whether every service uses the SDK, and receives the token at least with the first attempt. */
    private final boolean onlySdk;

    /** Whether a call in the scope that closes next has ended without the response of its service. */
    private boolean unaccounted;

    private SagaInitiator(SagaSimulation simulation, SagaId id) {
        this.simulation = simulation;
        this.random = simulation.scheduler;
        this.requests = new ClientRequests(simulation);
        this.id = id;
        this.onlySdk = random.chance(0.4);
    }

    static void start(SagaSimulation simulation) {
        new ClientRequests(simulation)
                .start(SagaClient.DEFAULT_TIME_LIMIT, id -> new SagaInitiator(simulation, id).run());
    }

    private void run() {
        Runnable rest = () -> callSeveral(Scope.ROOT, random.below(3), () -> close(Scope.ROOT, () -> {}));
        if (random.chance(0.5)) {
            call(Scope.ROOT, rest);
            return;
        }
        send(Scope.ROOT, new SagaEvent.Nest(Scope.ROOT, "attempt", Scope.NO_DEADLINE), change -> {
            if (change.rejection() == null) {
                // A nested saga that is left open closes with its parent.
                int nested = change.number();
                callSeveral(nested, 1 + random.below(2), random.chance(0.5) ? rest : () -> close(nested, rest));
            }
        });
    }

    private void callSeveral(int scope, int count, Runnable next) {
        if (count == 0) {
            next.run();
        } else {
            call(scope, () -> callSeveral(scope, count - 1, next));
        }
    }

    private void call(int scope, Runnable next) {
        if (random.chance(0.25)) {
            unaccounted |= random.chance(0.7); // A third party, which never joins, has failed.
            simulation.after(random.between(1, CALL_TIMEOUT), next);
            return;
        }
        Step step = simulation.newStep(simulation.history(id), scope, onlySdk || random.chance(0.6));
        CalledService service = new CalledService(simulation, id, step);
        services.add(service);
        attempt(service, RETRIES, false, next);
    }

    private void attempt(CalledService service, int retries, boolean lostEarlier, Runnable next) {
        exchange(service, onlySdk && retries == RETRIES ? TOKEN : anyToken(), response -> {
            response.ifPresent(known -> receipts.add(known.receipt()));
            boolean lost = lostEarlier || response.isEmpty();
            if (response.filter(CalledService.Response::success).isPresent()) {
                service.step.seenSucceeding = true;
                next.run();
            } else if (retries > 0 && random.chance(0.5)) {
                attempt(service, retries - 1, lost, next);
            } else {
                unaccounted |= lost;
                next.run();
            }
        });
    }

    /** Sends a call. Its result is empty if the request or the response is late or lost, or a gateway has responded. */
    private void exchange(CalledService service, String token, Consumer<Optional<CalledService.Response>> onResult) {
        AtomicBoolean ended = new AtomicBoolean();
        Consumer<Optional<CalledService.Response>> once = result -> {
            if (!ended.getAndSet(true)) {
                onResult.accept(result);
            }
        };
        simulation.after(
                delay(),
                () -> service.call(token, response -> {
                    if (random.chance(0.85)) {
                        simulation.after(delay(), () -> once.accept(Optional.of(response)));
                    }
                }));
        simulation.after(
                random.chance(0.1) ? random.between(1, 60) : CALL_TIMEOUT, () -> once.accept(Optional.empty()));
    }

    /** A service in between may drop the token, or be an initiator itself. */
    private String anyToken() {
        return simulation.pick(List.of(TOKEN, TOKEN, "", "other"));
    }

    private long delay() {
        return random.between(1, random.chance(0.15) ? 3 * CALL_TIMEOUT : 30);
    }

    private void close(int scope, Runnable next) {
        boolean strict = unaccounted;
        unaccounted = false;
        KnownReceipts known = new KnownReceipts(TOKEN, Set.copyOf(receipts));
        send(scope, new SagaEvent.WithReceipts(scope, known, strict, new SagaEvent.End(scope, false)), change -> {
            if (change.rejection() == SagaRejection.UNKNOWN_RECEIPT) {
                checkRejection(change, known);
                if (strict) {
                    simulation.reach("a strict close was rejected");
                }
                send(scope, new SagaEvent.End(scope, true), cancelled -> next.run());
            } else if (change.rejection() == null) {
                if (strict && !change.after().participants().isEmpty()) {
                    simulation.reach("a saga with steps closed despite a failed call");
                }
                next.run();
            }
        });
    }

    private void checkRejection(SagaChange change, KnownReceipts known) {
        Step named = simulation.step(change.after()
                .participant(change.number())
                .orElseThrow()
                .links()
                .identity());
        boolean justified = named.links.has(Relation.COMPENSATE)
                && services.stream()
                        .anyMatch(
                                service -> service.step.equals(named) && !service.isCoveredBy(TOKEN, known.receipts()));
        if (!justified) {
            throw new Violation("I40", "In saga " + id + ", the close was rejected despite the receipts of " + named);
        }
    }

    /** Sends a request. Without a response, the method stops and the saga reaches its time limit. */
    private void send(int scope, SagaEvent event, Consumer<SagaChange> onResponse) {
        requests.send(id, scope, now -> event, response -> response.ifPresent(onResponse));
    }
}
