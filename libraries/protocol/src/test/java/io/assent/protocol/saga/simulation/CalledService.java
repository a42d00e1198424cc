package io.assent.protocol.saga.simulation;

import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaId;
import io.assent.protocol.saga.Scope;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * The service that runs one step for a {@link SagaInitiator}. Its attempts run one at a time. Each joins the saga, and
 * then commits or rolls back. Once one has committed, the others return its result.
 */
final class CalledService {

    /** The response to a call. Its receipt is empty unless the step uses the SDK and has received a token. */
    record Response(boolean success, String receipt) {}

    /** The time after which an attempt stops waiting for its join, which may still arrive, and rolls back. */
    private static final long JOIN_TIMEOUT = 1_500;

    final Step step;

    private final SagaSimulation simulation;
    private final SagaId id;
    private final Deque<Runnable> attempts = new ArrayDeque<>();

    /** The words with which each attempt has joined: a token, and the receipts of its success and its failure. */
    private final List<List<String>> joins = new ArrayList<>();

    CalledService(SagaSimulation simulation, SagaId id, Step step) {
        this.simulation = simulation;
        this.id = id;
        this.step = step;
    }

    /** Returns whether each attempt has joined with this token, and one of its receipts is among the given ones. */
    boolean isCoveredBy(String token, Set<String> receipts) {
        return joins.stream()
                .allMatch(words -> words.contains(token) && words.stream().anyMatch(receipts::contains));
    }

    /** Handles a call that has the given token, or the empty string. */
    void call(String token, Consumer<Response> respond) {
        attempts.add(() -> attempt(step.links.isOfSdk() ? token : "", response -> {
            respond.accept(response);
            attempts.remove();
            if (!attempts.isEmpty()) {
                attempts.element().run();
            }
        }));
        if (attempts.size() == 1) {
            attempts.element().run();
        }
    }

    private void attempt(String token, Consumer<Response> done) {
        String success = token.isEmpty() ? "" : step.receipt;
        if (step.committed) {
            done.accept(new Response(true, success));
            return;
        }
        String failure = token.isEmpty() ? "" : step.receipt + "-failure" + joins.size();
        List<String> words = token.isEmpty() ? List.of() : List.of(token, success, failure);
        joins.add(words);
        AtomicBoolean ended = new AtomicBoolean();
        Consumer<Boolean> end = commits -> {
            if (!ended.getAndSet(true)) {
                step.committed = commits;
                done.accept(new Response(commits, commits ? success : failure));
            }
        };
        SagaEvent join = new SagaEvent.Join(step.scope, step.links, String.join(" ", words), Scope.NO_DEADLINE);
        new ClientRequests(simulation).send(id, step.scope, now -> join, response -> {
            boolean joined =
                    response.filter(change -> change.rejection() == null).isPresent();
            if (joined) {
                step.acknowledgedAt = Math.min(step.acknowledgedAt, simulation.now());
                step.number = response.get().number();
            } else {
                simulation.reach("a late call could not join");
            }
            end.accept(joined && simulation.scheduler.chance(0.7));
        });
        simulation.after(JOIN_TIMEOUT, () -> end.accept(false));
    }
}
