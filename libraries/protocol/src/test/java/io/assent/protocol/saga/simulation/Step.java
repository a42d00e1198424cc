package io.assent.protocol.saga.simulation;

import io.assent.protocol.saga.Callback;
import io.assent.protocol.saga.Links;
import io.assent.protocol.saga.Relation;
import io.assent.protocol.saga.SagaStatus;
import io.assent.protocol.saga.Scope;
import io.assent.protocol.simulation.Scheduler;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * A participant that follows MicroProfile LRA, or a listener with only an {@code after} link. It forgets a saga as early
 * as the specification allows, and then responds with 410 whatever its result was.
 */
final class Step {

    /** An HTTP response. */
    record Reply(int status, String body) {}

    /** The states of a participant, with their names in the protocol. */
    private enum State {
        ACTIVE("Active", 200),
        COMPLETING("Completing", 202),
        COMPLETED("Completed", 200),
        FAILED_TO_COMPLETE("FailedToComplete", 409),
        COMPENSATING("Compensating", 202),
        COMPENSATED("Compensated", 200),
        FAILED_TO_COMPENSATE("FailedToCompensate", 409);

        final String body;
        final int status;

        State(String body, int status) {
            this.body = body;
            this.status = status;
        }
    }

    private static final long NEVER = Long.MAX_VALUE;

    final int scope;
    final Links links;
    final long firstJoinAt;

    /** The receipt that reaches the initiator with the response to a join. Only a step of the SDK has one. */
    final String receipt;

    /** Whether the participant has disappeared, so that an operator must settle it. */
    final boolean gone;

    /** The callbacks that have taken effect. */
    final Set<Relation> done = EnumSet.noneOf(Relation.class);

    /** The callbacks whose effect an operator has produced by hand. */
    final Set<Relation> settled = EnumSet.noneOf(Relation.class);

    /** The states that the {@code after} link has received. */
    final Set<SagaStatus> notified = EnumSet.noneOf(SagaStatus.class);

    long acknowledgedAt = NEVER;
    int number;
    boolean mayHaveLeft;
    boolean mayHaveMoved;
    boolean hasFailed;
    boolean mustForget;

    /** Whether a call of a {@link SagaInitiator} has committed the step's work. */
    boolean committed;

    /** Whether that initiator has received a successful response. */
    boolean seenSucceeding;

    private final SagaSimulation simulation;
    private final SagaHistory history;
    private final String name;
    private final boolean asynchronous;

    /** Whether the status link knows a saga only once a callback has arrived. */
    private final boolean statusNeedsCallback;

    private boolean broken;
    private State state = State.ACTIVE;
    private boolean forgotten;
    private long downUntil;
    private int crashes;

    Step(SagaSimulation simulation, SagaHistory history, int scope, int index, boolean sdk) {
        Scheduler random = simulation.scheduler;
        this.simulation = simulation;
        this.history = history;
        this.scope = scope;
        this.name = "step" + index;
        this.firstJoinAt = simulation.now();
        this.links = randomLinks(random, name, sdk);
        this.receipt = links.isOfSdk() ? "receipt" + index : "";
        this.gone = random.chance(0.04);
        this.broken = random.chance(0.15);
        this.asynchronous = random.chance(0.25);
        this.statusNeedsCallback = !asynchronous && random.chance(0.3);
    }

    private static Links randomLinks(Scheduler random, String name, boolean sdk) {
        boolean listener = !sdk && random.chance(0.15);
        Map<Relation, String> urls = new EnumMap<>(Relation.class);
        String base = "http://host" + random.below(3) + (sdk ? Links.SDK_PATH : "/") + name + "/";
        for (Relation relation : Relation.values()) {
            boolean present = switch (relation) {
                case COMPENSATE -> !listener;
                case COMPLETE -> sdk || (!listener && random.chance(0.8));
                case STATUS -> !sdk && !listener && random.chance(0.5);
                case FORGET -> sdk || (!listener && random.chance(0.6));
                case AFTER -> listener || (!sdk && random.chance(0.3));
            };
            if (present) {
                urls.put(relation, base + relation.wireName());
            }
        }
        return Links.of(urls);
    }

    /** Returns whether the coordinator owes this participant the saga's outcome. */
    boolean isEnlisted() {
        return acknowledgedAt != NEVER && !mayHaveLeft;
    }

    /** Returns whether the participant has done what a callback requests, or needs no such callback. */
    boolean reflects(Relation goal) {
        return !links.has(goal) || done.contains(goal) || settled.contains(goal);
    }

    /** Makes the participant unavailable for a while. It loses the work that it has accepted with 202. */
    void crash() {
        downUntil = simulation.now() + simulation.scheduler.between(100, 3_000);
        crashes++;
        if (state.status == 202) {
            simulation.reach("a participant lost accepted work");
            state = done.contains(Relation.COMPLETE) ? State.COMPLETED : State.ACTIVE;
        }
    }

    /** Returns links on another host, except for the identifying one. They may omit the forget link. */
    Links move() {
        Map<Relation, String> urls = new EnumMap<>(links.urls());
        urls.replaceAll((relation, url) -> url.equals(links.identity()) ? url : url.replace("//", "//new-"));
        if (simulation.scheduler.chance(0.5)) {
            urls.remove(Relation.FORGET);
        }
        mayHaveMoved = true;
        return Links.of(urls);
    }

    /** Removes the cause of a failure, so that the next request succeeds. */
    void repair() {
        broken = false;
    }

    /** Handles a request for the given scope, and returns the response unless the participant is unavailable. */
    Optional<Reply> receive(Relation link, Callback callback, int requestScope) {
        if (gone || simulation.now() < downUntil) {
            return Optional.empty();
        }
        if (simulation.fault()) {
            return Optional.of(new Reply(simulation.scheduler.chance(0.5) ? 500 : 404, ""));
        }
        if (link != Relation.STATUS) {
            history.onCallback(this, callback, requestScope);
        }
        Reply reply = switch (link) {
            case COMPLETE, COMPENSATE -> forgotten ? new Reply(410, "") : end(link);
            case STATUS ->
                forgotten || (state == State.ACTIVE && statusNeedsCallback)
                        ? new Reply(410, "")
                        : new Reply(200, state.body);
            case FORGET -> {
                forgotten = true;
                done.add(link);
                yield new Reply(200, "");
            }
            case AFTER -> {
                notified.add(Objects.requireNonNull(callback.status()));
                yield new Reply(200, "");
            }
        };
        simulation.trace(() -> this + " received " + link + " of " + callback + ": " + reply);
        return Optional.of(reply);
    }

    private Reply end(Relation goal) {
        boolean compensate = goal == Relation.COMPENSATE;
        boolean starts = switch (state) {
            case ACTIVE, FAILED_TO_COMPLETE -> true;
            case COMPLETED, FAILED_TO_COMPENSATE -> compensate;
            case COMPLETING, COMPENSATING, COMPENSATED -> false;
        };
        if (starts && asynchronous && !(broken && hasFailed)) {
            state = compensate ? State.COMPENSATING : State.COMPLETING;
            int life = crashes;
            simulation.after(simulation.scheduler.between(10, 1_500), () -> {
                if (life == crashes) {
                    finish(goal);
                }
            });
        } else if (starts) {
            finish(goal);
            forgotten = !broken && !asynchronous && (compensate || scope == Scope.ROOT);
        }
        // Some participants report every state with 200.
        return new Reply(simulation.scheduler.chance(0.3) ? 200 : state.status, state.body);
    }

    private void finish(Relation goal) {
        boolean compensate = goal == Relation.COMPENSATE;
        if (broken) {
            hasFailed = true;
            state = compensate ? State.FAILED_TO_COMPENSATE : State.FAILED_TO_COMPLETE;
            return;
        }
        if (compensate && done.contains(Relation.COMPLETE)) {
            simulation.reach("a completed step was compensated");
        }
        if (hasFailed) {
            simulation.reach("a failed step succeeded after its repair");
        }
        done.add(goal);
        state = compensate ? State.COMPENSATED : State.COMPLETED;
    }

    @Override
    public String toString() {
        return name + " (scope " + scope + ", " + state + ")";
    }
}
