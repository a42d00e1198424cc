package io.assent.protocol.saga.simulation;

import io.assent.protocol.saga.Callback;
import io.assent.protocol.saga.Participant;
import io.assent.protocol.saga.Progress;
import io.assent.protocol.saga.Relation;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaChange;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaId;
import io.assent.protocol.saga.SagaStatus;
import io.assent.protocol.saga.Scope;
import io.assent.protocol.simulation.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks the invariants of one top-level saga. It compares what clients were told with what participants did, and takes
 * only the scopes, the decisions and the logged results from the committed state.
 */
final class SagaHistory {

    private static final long NEVER = Long.MAX_VALUE;

    /** What is known about one scope. */
    private static final class Facts {
        long deadline = Scope.NO_DEADLINE;
        long joinDeadline = Scope.NO_DEADLINE;
        long cancelledInRevision = NEVER;
        long seenEndedAt = NEVER;
        boolean seenClosed;
        boolean seenCancelled;
    }

    final List<Step> steps = new ArrayList<>();

    private final SagaSimulation simulation;
    private final Map<Integer, Facts> scopes = new TreeMap<>();

    /** The last committed state, or the initial one. */
    private Saga last;

    private Scope.@Nullable End decision;
    private boolean deleted;
    private boolean held;

    /** Whether a restore has lost changes. Only the top-level outcome and the time limits are checked after that. */
    private boolean rolledBack;

    SagaHistory(SagaSimulation simulation, Saga initial) {
        this.simulation = simulation;
        this.last = initial;
        facts(Scope.ROOT).deadline = initial.root().deadline();
    }

    SagaId id() {
        return last.id();
    }

    /** Returns the first committed decision of the top-level saga, even if a restore has lost it. */
    Scope.@Nullable End decision() {
        return decision;
    }

    // The log

    void onCommitted(SagaGroup.Write write, @Nullable Saga saga) {
        deleted = saga == null;
        if (saga == null) {
            return;
        }
        SagaEvent event = write.event();
        held &= !(event instanceof SagaEvent.OperatorEnd || event instanceof SagaEvent.Release);
        check(
                !held || (saga.scopes().equals(last.scopes()) && !(event instanceof SagaEvent.OfClient)),
                "I35",
                () -> event + " changed a held saga");
        if (!held && event != null) {
            checkTimeLimits(write, saga);
        }
        for (Scope scope : saga.scopes()) {
            if (scope.isCancelled()) {
                Facts facts = facts(scope.number());
                facts.cancelledInRevision =
                        Math.min(facts.cancelledInRevision, saga.stamp().revision());
            }
        }
        if (event instanceof SagaEvent.WithReceipts close
                && close.known().initiator().equals(SagaClient.TOKEN)
                && last.scope(close.scope()).isActive()
                && !saga.scope(close.scope()).isActive()) {
            checkReceipts(close, saga);
        }
        if (event instanceof SagaEvent.Settle settle) {
            saga.participant(settle.participant())
                    .filter(participant -> isSettledBy(participant, settle))
                    .ifPresent(participant -> onSettled(settle, participant));
        }
        decision = decision == null ? saga.root().end() : decision;
        last = saga;
    }

    private void checkReceipts(SagaEvent.WithReceipts close, Saga saga) {
        for (Participant participant : saga.participants()) {
            Step step = simulation.step(participant.links().identity());
            if (!step.receipt.isEmpty()
                    && isWithin(step.scope, close.scope())
                    && !saga.scope(step.scope).isCancelled()) {
                simulation.reach("a saga closed with a receipt");
                check(
                        close.known().receipts().contains(step.receipt),
                        "I38",
                        () -> step + " was kept without a receipt");
            }
        }
    }

    private static boolean isSettledBy(Participant participant, SagaEvent.Settle settle) {
        Progress.Settlement settlement = participant.progress().settlement();
        return settlement != null && settlement.action().equals(settle.action());
    }

    private void onSettled(SagaEvent.Settle settle, Participant participant) {
        Step step = simulation.step(participant.links().identity());
        step.settled.add(settle.compensated() ? Relation.COMPENSATE : Relation.COMPLETE);
        // A step of the SDK is excused from forget only by a further settlement.
        boolean keepsRecord = step.links.isOfSdk()
                && last.participant(participant.number()).map(last::awaitedFrom).isPresent();
        step.mustForget |= keepsRecord;
        if (keepsRecord) {
            simulation.reach("an unfinished step of the SDK was settled");
        } else if (Objects.requireNonNull(participant.progress().settlement()).abandoned()) {
            simulation.reach("an unresponsive step was settled");
            step.settled.addAll(List.of(Relation.FORGET, Relation.AFTER));
        } else {
            simulation.reach("a failed step was settled");
        }
    }

    /** Compares the cancellations with deadlines that are computed from the requests alone. */
    private void checkTimeLimits(SagaGroup.Write write, Saga saga) {
        boolean released = write.event() instanceof SagaEvent.OperatorEnd || write.event() instanceof SagaEvent.Release;
        for (Scope scope : saga.scopes()) {
            Facts facts = facts(scope.number());
            Scope.End end = scope.end();
            if (scope.number() >= last.scopes().size()) {
                facts.deadline = write.event() instanceof SagaEvent.Nest nest ? nest.deadline() : facts.deadline;
            } else if (last.scope(scope.number()).isActive()) {
                boolean overdue =
                        facts.deadline <= write.at() && !(released && last.incarnation() != saga.incarnation());
                boolean timedOut = end != null && end.cause() == Scope.Cause.TIMEOUT;
                check(
                        overdue ? scope.isCancelled() : !timedOut,
                        "I34",
                        () -> scope + " had the deadline " + facts.deadline + " at " + write.at());
                if (timedOut) {
                    simulation.reach(
                            write.event() instanceof SagaEvent.Tick
                                    ? "a timer cancelled a saga"
                                    : "a request overtook the timer");
                }
            }
        }
        noteTimeLimit(write.event());
    }

    private void noteTimeLimit(@Nullable SagaEvent event) {
        if (event instanceof SagaEvent.Renew renew && renew.deadline() <= facts(renew.scope()).joinDeadline) {
            facts(renew.scope()).deadline = renew.deadline();
        } else if (event instanceof SagaEvent.Join join) {
            Facts facts = facts(join.scope());
            facts.joinDeadline = Math.min(facts.joinDeadline, join.deadline());
            if (join.deadline() < facts.deadline) {
                simulation.reach("a join shortened a time limit");
                facts.deadline = join.deadline();
            }
        }
    }

    void onRestored(@Nullable Saga restored) {
        rolledBack = !last.equals(restored);
        if (restored != null) {
            last = restored;
            deleted = false;
            held = restored.root().isActive();
            restored.scopes().forEach(scope -> {
                facts(scope.number()).deadline = scope.deadline();
                facts(scope.number()).joinDeadline = scope.joinDeadline();
            });
        }
    }

    // Clients

    /** Checks a response to a request that was first sent at the given time. An empty one reports an unknown saga. */
    void onResponse(int scope, long sentAt, Optional<SagaChange> response) {
        if (response.isEmpty()) {
            check(deleted || rolledBack, "I29", () -> "scope " + scope + " was reported as unknown");
            return;
        }
        SagaStatus status = response.get().after().status(scope);
        simulation.trace(() -> "a client of " + id() + " learned that scope " + scope + " is " + status);
        if (status == SagaStatus.ACTIVE) {
            check(
                    rolledBack || sentAt <= facts(scope).seenEndedAt,
                    "I29",
                    () -> "scope " + scope + " was reported as active after its end");
        } else {
            onReported(scope, status);
        }
    }

    private void onReported(int scope, SagaStatus status) {
        simulation.reach("a saga was reported as " + status);
        boolean cancelled = status == SagaStatus.CANCELLING
                || status == SagaStatus.CANCELLED
                || status == SagaStatus.FAILED_TO_CANCEL;
        onOutcome(scope, cancelled);
        if (rolledBack || (status != SagaStatus.CLOSED && status != SagaStatus.CANCELLED)) {
            return;
        }
        for (Step step : steps) {
            if (step.isEnlisted() && isWithin(step.scope, scope)) {
                // A closed saga can contain cancelled ones, and a nested one may have been cancelled since the report.
                boolean compensated = isCancelled(step.scope) && step.reflects(Relation.COMPENSATE);
                check(
                        compensated || (!cancelled && step.reflects(Relation.COMPLETE)),
                        "I31",
                        () -> "scope " + scope + " was reported as " + status + " despite " + step);
            }
        }
    }

    private void onOutcome(int scope, boolean cancelled) {
        Facts facts = facts(scope);
        facts.seenEndedAt = Math.min(facts.seenEndedAt, simulation.now());
        facts.seenCancelled |= cancelled;
        facts.seenClosed |= !cancelled;
        check(
                scope != Scope.ROOT || !(facts.seenClosed && facts.seenCancelled),
                "I28",
                () -> "the saga was both closed and cancelled");
    }

    // Participants

    void onCallback(Step step, Callback callback, int scope) {
        switch (callback.relation()) {
            case COMPLETE -> onOutcome(scope, false);
            case COMPENSATE -> {
                onOutcome(scope, true);
                checkOrder(step);
            }
            case FORGET -> checkForget(step, callback.participant());
            case AFTER -> onReported(scope, Objects.requireNonNull(callback.status()));
            case STATUS -> throw new IllegalArgumentException("A status query is not a callback");
        }
    }

    private void checkOrder(Step step) {
        if (rolledBack || !step.isEnlisted()) {
            return;
        }
        for (Step later : steps) {
            if (later.isEnlisted() && later.firstJoinAt > step.acknowledgedAt && isCancelledWith(step, later)) {
                simulation.reach(
                        later.scope == step.scope
                                ? "a compensation followed a later one"
                                : "a compensation followed a later one of another scope");
                check(
                        later.reflects(Relation.COMPENSATE) || later.hasFailed,
                        "I32",
                        () -> step + " was compensated before " + later);
            }
        }
    }

    /** Returns whether the decision that cancelled the first step, or an earlier one, covers both steps. */
    private boolean isCancelledWith(Step step, Step other) {
        long revision = facts(step.scope).cancelledInRevision;
        return revision != NEVER
                && last.scopes().stream()
                        .map(Scope::number)
                        .anyMatch(scope -> isWithin(step.scope, scope)
                                && isWithin(other.scope, scope)
                                && facts(scope).cancelledInRevision <= revision);
    }

    private void checkForget(Step step, int number) {
        if (rolledBack) {
            return;
        }
        boolean cancelled = isCancelled(step.scope);
        check(cancelled || decision != null, "I33", () -> step + " must forget a saga that can still be cancelled");
        Progress.Result result = last.participant(number)
                .map(participant -> participant.progress().result())
                .orElse(Progress.Result.NONE);
        boolean logged = result.isFailure()
                ? !step.links.isOfSdk()
                : result == (cancelled ? Progress.Result.COMPENSATED : Progress.Result.COMPLETED)
                        || (!cancelled && !step.links.has(Relation.COMPLETE));
        check(logged, "I33", () -> step + " must forget a saga in which its result is " + result);
        simulation.reach(result.isFailure() ? "a failed step forgot its saga" : "a finished step forgot its saga");
    }

    /** Checks the final state, after the saga has been deleted. */
    void checkEnd() {
        if (rolledBack) {
            return;
        }
        for (Scope scope : last.scopes()) {
            Facts facts = facts(scope.number());
            boolean cancelled = isCancelled(scope.number());
            check(
                    cancelled ? scope.number() != Scope.ROOT || !facts.seenClosed : !facts.seenCancelled,
                    "I28",
                    () -> scope + " contradicts what was reported");
        }
        steps.stream().filter(Step::isEnlisted).forEach(this::checkEnd);
        if (decision != null && decision.cause() == Scope.Cause.CLIENT) {
            steps.forEach(this::checkNotHidden);
        }
    }

    private void checkNotHidden(Step step) {
        if (step.committed && !step.seenSucceeding && step.links.has(Relation.COMPENSATE)) {
            check(isCancelled(step.scope), "I39", () -> step + " was kept although its caller has not seen it succeed");
            simulation.reach("a hidden step was compensated");
        }
    }

    private void checkEnd(Step step) {
        boolean cancelled = isCancelled(step.scope);
        check(
                step.reflects(cancelled ? Relation.COMPENSATE : Relation.COMPLETE),
                "I30",
                () -> step + " does not reflect the outcome");
        boolean notified = step.notified.contains(cancelled ? SagaStatus.CANCELLED : SagaStatus.CLOSED);
        check(notified || step.reflects(Relation.AFTER), "I30", () -> step + " was told only " + step.notified);
        boolean remembers = step.mustForget
                || (step.links.isOfSdk() && step.scope != Scope.ROOT)
                || last.participant(step.number)
                        .filter(participant -> participant.progress().forget() == Progress.Forget.OWED)
                        .isPresent();
        check(
                !remembers || step.mayHaveMoved || step.reflects(Relation.FORGET),
                "I30",
                () -> step + " did not receive forget");
    }

    /** Returns whether the scope or one of its ancestors has been cancelled. */
    private boolean isCancelled(int scope) {
        return last.scopes().stream().anyMatch(other -> other.isCancelled() && isWithin(scope, other.number()));
    }

    private boolean isWithin(int scope, int ancestor) {
        return scope == ancestor
                || (scope > ancestor
                        && scope < last.scopes().size()
                        && isWithin(last.scope(scope).parent(), ancestor));
    }

    private Facts facts(int scope) {
        return scopes.computeIfAbsent(scope, any -> new Facts());
    }

    private void check(boolean holds, String invariant, Supplier<String> problem) {
        if (!holds) {
            throw new Violation(invariant, "In saga " + id() + ", " + problem.get());
        }
    }
}
