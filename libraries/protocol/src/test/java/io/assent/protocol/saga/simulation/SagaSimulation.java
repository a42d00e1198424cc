package io.assent.protocol.saga.simulation;

import io.assent.protocol.saga.SagaId;
import io.assent.protocol.simulation.Scheduler;
import io.assent.protocol.simulation.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of the saga simulator. Clients run sagas while faults occur. The faults then stop, and every saga must finish
 * and be deleted. Times are virtual milliseconds.
 */
final class SagaSimulation {

    /** The time after which a client or a leader gives up waiting for a response. */
    static final long REQUEST_TIMEOUT = 600;

    private static final int CLIENTS = 3;
    private static final int INITIATORS = 2;
    private static final long FAULTS_END = 10_000;
    private static final long MAX_DELAY = 4_000;
    private static final long GIVE_UP = 300_000;

    final Scheduler scheduler;
    final SagaMutant mutant;
    final SagaGroup group;

    private final @Nullable Consumer<String> trace;
    private final Set<String> reached = new TreeSet<>();
    private final Map<SagaId, SagaHistory> histories = new TreeMap<>();
    private final Map<String, Step> stepsByUrl = new TreeMap<>();
    private final List<Step> steps = new ArrayList<>();
    private final double faultRate;
    private long lastRequest;

    SagaSimulation(long seed, SagaMutant mutant, @Nullable Consumer<String> trace) {
        this.scheduler = new Scheduler(seed);
        this.mutant = mutant;
        this.trace = trace;
        this.faultRate = pick(List.of(0.0, 0.02, 0.05, 0.15));
        this.group = new SagaGroup(this);
    }

    /** Runs to the end, and returns the situations that occurred. Throws {@link Violation} if an invariant breaks. */
    Set<String> run() {
        group.elect();
        for (int client = 0; client < CLIENTS; client++) {
            after(scheduler.between(0, FAULTS_END / 2), new SagaClient(this)::start);
        }
        for (int initiator = 0; initiator < INITIATORS; initiator++) {
            after(scheduler.between(0, FAULTS_END / 2), () -> SagaInitiator.start(this));
        }
        new SagaOperator(this).watch();
        injectFault();
        if (scheduler.chance(0.15)) {
            after(scheduler.between(1_000, FAULTS_END / 2), group::backUpAndRestore);
        }
        while (now() < Math.max(FAULTS_END, lastRequest) + 2 * MAX_DELAY || !group.isEmpty()) {
            if (!scheduler.step() || now() > GIVE_UP) {
                throw new Violation("I36", "Rows remain after the faults have stopped: " + group.sagas());
            }
        }
        histories.values().forEach(SagaHistory::checkEnd);
        return reached;
    }

    private void injectFault() {
        after(scheduler.between(100, 1_500), () -> {
            if (!isFaulty()) {
                return;
            }
            switch (scheduler.below(4)) {
                case 0, 1 -> group.changeLeader();
                case 2 -> group.takeSnapshot();
                default -> steps.stream().filter(step -> scheduler.chance(0.3)).forEach(Step::crash);
            }
            injectFault();
        });
    }

    boolean isFaulty() {
        return now() < FAULTS_END;
    }

    /** Returns whether a fault of the network or the log occurs. */
    boolean fault() {
        return isFaulty() && scheduler.chance(faultRate);
    }

    /** Sends a message, which may be lost, duplicated or overtaken. */
    void send(Runnable delivery) {
        if (fault()) {
            after(scheduler.between(1, MAX_DELAY), delivery);
        }
        if (!fault()) {
            after(scheduler.between(1, 30), delivery);
        }
    }

    /** Sends a request to the leader, or to a deposed one that is still running. */
    void sendToLeader(Consumer<SimulatedLeader> request) {
        lastRequest = now();
        send(() -> group.anyLeader().ifPresent(request));
    }

    long now() {
        return scheduler.now();
    }

    void after(long delay, Runnable action) {
        scheduler.after(delay, "saga", action);
    }

    <T> T pick(List<T> choices) {
        return choices.get(scheduler.below(choices.size()));
    }

    void reach(String situation) {
        reached.add(situation);
    }

    void trace(Supplier<String> line) {
        if (trace != null) {
            trace.accept(now() + " " + line.get());
        }
    }

    void add(SagaHistory history) {
        histories.put(history.id(), history);
    }

    SagaHistory history(SagaId id) {
        return Objects.requireNonNull(histories.get(id));
    }

    List<SagaHistory> histories() {
        return List.copyOf(histories.values());
    }

    /** Creates a participant that is about to join a scope. */
    Step newStep(SagaHistory history, int scope, boolean sdk) {
        Step step = new Step(this, history, scope, steps.size(), sdk);
        steps.add(step);
        stepsByUrl.put(step.links.identity(), step);
        history.steps.add(step);
        return step;
    }

    /** Returns the participant with the given identifying URL. */
    Step step(String identity) {
        return Objects.requireNonNull(stepsByUrl.get(identity));
    }
}
