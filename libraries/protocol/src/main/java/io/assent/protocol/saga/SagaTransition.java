package io.assent.protocol.saga;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The state machine of a saga: a pure function from a state and an event to the next state. */
public final class SagaTransition {

    private final long incarnation;
    private final long now;
    private Saga saga;
    private int number;

    private SagaTransition(Saga saga, long incarnation, long now) {
        this.saga = saga;
        this.incarnation = incarnation;
        this.now = now;
    }

    /**
     * Applies an event. Scopes whose deadline has passed are cancelled first, so the result does not depend on how
     * promptly a timer fires (S5). Repeating an event has no further effect, except that each NEST starts a scope.
     *
     * @param incarnation the current incarnation of the group
     * @param now the time in epoch milliseconds
     */
    public static SagaChange on(Saga saga, SagaEvent event, long incarnation, long now) {
        SagaTransition transition = new SagaTransition(saga, incarnation, now);
        transition.cancelOverdue();
        Saga unaffected = transition.saga;
        SagaRejection rejection = transition.handle(event);
        if (rejection == null && textLength(transition.saga) > SagaLimits.TOTAL_TEXT) {
            rejection = SagaRejection.TOO_LARGE;
        }
        Saga next = rejection == null ? transition.saga : unaffected;
        return new SagaChange(saga, next.equals(saga) ? saga : stamped(saga, next, now), rejection, transition.number);
    }

    private @Nullable SagaRejection handle(SagaEvent event) {
        if (event instanceof SagaEvent.OfClient && saga.isHeld(incarnation)) {
            return SagaRejection.HELD;
        }
        return switch (event) {
            case SagaEvent.Nest nest -> nest(nest);
            case SagaEvent.Join join -> join(join);
            case SagaEvent.Leave leave -> leave(leave);
            case SagaEvent.Renew renew -> renew(renew);
            case SagaEvent.End end -> end(end);
            case SagaEvent.WithReceipts checked -> checkReceipts(checked);
            case SagaEvent.Relink relink -> relink(relink);
            case SagaEvent.Tick tick -> null;
            case SagaEvent.Responded responded -> {
                saga.participant(responded.callback().participant())
                        .ifPresent(participant -> recordResponse(participant, responded));
                yield null;
            }
            case SagaEvent.OperatorEnd end -> endByOperator(end);
            case SagaEvent.Release release -> release(release);
            case SagaEvent.Retry retry -> retry(retry);
            case SagaEvent.Settle settle -> settle(settle);
        };
    }

    private void cancelOverdue() {
        if (saga.isHeld(incarnation)) {
            return;
        }
        for (int scope = 0; scope < saga.scopes().size(); scope++) {
            if (saga.scope(scope).isActive() && saga.scope(scope).deadline() <= now) {
                decide(scope, true, Scope.Cause.TIMEOUT);
            }
        }
    }

    // Clients

    private @Nullable SagaRejection nest(SagaEvent.Nest nest) {
        if (!saga.scope(nest.parent()).isActive()) {
            return SagaRejection.WRONG_STATE;
        }
        if (saga.scopes().size() > SagaLimits.NESTED) {
            return SagaRejection.TOO_MANY_NESTED;
        }
        long depth = saga.scopes().stream()
                .filter(ancestor -> saga.isWithin(nest.parent(), ancestor.number()))
                .count();
        if (depth > SagaLimits.DEPTH) {
            return SagaRejection.TOO_DEEP;
        }
        number = saga.scopes().size();
        saga = saga.withScopes(
                plus(saga.scopes(), new Scope(number, nest.parent(), nest.name(), now, nest.deadline(), null)));
        return null;
    }

    /** Adds a participant while it can still receive the outcome in order (S4). */
    private @Nullable SagaRejection join(SagaEvent.Join join) {
        Scope scope = saga.scope(join.scope());
        Participant known = find(join.scope(), join.links().identity());
        boolean listensToEnd = !join.links().has(Relation.COMPENSATE)
                && !saga.status(join.scope()).isFinal();
        // A step of the SDK joins again only to run again, and the close has not seen that attempt.
        boolean repeats = known != null && !known.links().isOfSdk() && saga.isCancellable(join.scope());
        if (!scope.isActive() && !listensToEnd && !repeats) {
            return SagaRejection.WRONG_STATE;
        }
        if (known != null) {
            Links links = scope.isActive() ? known.links().plus(join.links()) : known.links();
            if (!links.includes(join.links())) {
                return scope.isActive() ? SagaRejection.OTHER_LINK : SagaRejection.WRONG_STATE;
            }
            String data = JoinData.afterJoin(known, join.data());
            if (data.length() > SagaLimits.DATA) {
                return SagaRejection.TOO_MANY_CALLS;
            }
            number = known.number();
            saga = saga.with(known.with(links, data));
        } else if (saga.participants().size() >= SagaLimits.PARTICIPANTS) {
            return SagaRejection.TOO_MANY_PARTICIPANTS;
        } else {
            Saga.Stamp stamp = saga.stamp();
            number = stamp.lastParticipant() + 1;
            Participant joined =
                    new Participant(number, join.scope(), join.links(), join.data(), now, Progress.INITIAL);
            saga = saga.withParticipants(plus(saga.participants(), joined))
                    .with(new Saga.Stamp(stamp.revision(), number, stamp.phase(), stamp.since()));
        }
        if (scope.isActive()) {
            saga = saga.with(scope.limitedTo(join.deadline()));
        }
        return null;
    }

    private @Nullable SagaRejection leave(SagaEvent.Leave leave) {
        if (!saga.scope(leave.scope()).isActive()) {
            return SagaRejection.WRONG_STATE;
        }
        Participant leaving = find(leave.scope(), leave.identity());
        saga = saga.withParticipants(saga.participants().stream()
                .filter(participant -> !participant.equals(leaving))
                .toList());
        return null;
    }

    /** Replaces the deadline. A participant may be unable to compensate after its own, so that one stands (S5). */
    private @Nullable SagaRejection renew(SagaEvent.Renew renew) {
        Scope scope = saga.scope(renew.scope());
        if (!scope.isActive()) {
            return SagaRejection.WRONG_STATE;
        }
        if (renew.deadline() > scope.joinDeadline()) {
            return SagaRejection.LIMITED_BY_PARTICIPANT;
        }
        saga = saga.with(scope.withDeadline(renew.deadline()));
        return null;
    }

    /** Closes or cancels a scope. The first decision of a top-level saga stands (S3). */
    private @Nullable SagaRejection end(SagaEvent.End end) {
        Scope scope = saga.scope(end.scope());
        if (!scope.isActive() && !(end.cancel() && saga.isCancellable(end.scope()))) {
            return scope.isCancelled() == end.cancel() ? null : SagaRejection.WRONG_STATE;
        }
        if (end.scope() == Scope.ROOT && !end.cancel()) {
            Participant surplus = new StepClaims(saga).firstSurplus().orElse(null);
            if (surplus != null) {
                return rejectAsHidden(surplus);
            }
        }
        Participant sender = end.identity() == null ? null : find(end.scope(), end.identity());
        if (sender != null && !end.data().isEmpty()) {
            saga = saga.with(sender.with(sender.links(), end.data()));
        }
        decide(end.scope(), end.cancel(), Scope.Cause.CLIENT);
        saga = saga.withStatedReason(end.reason());
        return null;
    }

    /** Checks in the same change as the request, so that no join can come between the two (S14, S15, S17). */
    private @Nullable SagaRejection checkReceipts(SagaEvent.WithReceipts checked) {
        Participant unknown = checked.known()
                .firstUnknown(saga, checked.scope(), checked.strict())
                .orElse(null);
        if (unknown != null) {
            return rejectAsHidden(unknown);
        }
        if (checked.reportsSuccess() && saga.scope(checked.scope()).isActive()) {
            StepClaims claims = new StepClaims(saga);
            Participant lost = claims.firstLostBy(checked.known().initiator()).orElse(null);
            if (lost != null) {
                return rejectAsHidden(lost);
            }
            saga = claims.claimFor(checked.known().initiator());
        }
        return handle(checked.request());
    }

    private SagaRejection rejectAsHidden(Participant step) {
        number = step.number();
        return SagaRejection.UNKNOWN_RECEIPT;
    }

    /** Ends a scope and its nested scopes. A cancellation also overrides those that have closed (S6). */
    private void decide(int target, boolean cancel, Scope.Cause cause) {
        boolean provisional = !cancel && target != Scope.ROOT;
        OperatorAction release = saga.intervention(); // It must not look later, even on another leader's clock.
        long at = release == null ? now : Math.max(now, release.at());
        for (Scope scope : saga.scopes()) {
            if (saga.isWithin(scope.number(), target) && (scope.isActive() || (cancel && !scope.isCancelled()))) {
                Scope.Cause own = scope.number() == target ? cause : Scope.Cause.PARENT;
                saga = saga.with(scope.withEnd(new Scope.End(cancel, own, at, provisional)));
                discardSettlements(scope.number());
            }
        }
    }

    /** An operator who has settled a completion has not settled the compensation that now follows (S11). */
    private void discardSettlements(int scope) {
        for (Participant participant : saga.participants()) {
            if (participant.scope() == scope && participant.progress().settlement() != null) {
                saga = saga.with(participant.with(participant.progress().withSettlement(null)));
            }
        }
    }

    private @Nullable SagaRejection relink(SagaEvent.Relink relink) {
        Participant participant = saga.participant(relink.participant()).orElse(null);
        if (participant == null) {
            return SagaRejection.UNKNOWN_PARTICIPANT;
        }
        boolean dropsLink = Stream.of(Relation.COMPENSATE, Relation.COMPLETE)
                .anyMatch(relation ->
                        participant.links().has(relation) != relink.links().has(relation));
        // Without its link, a participant would count as finished. With a new one, a final state would be revoked.
        if (saga.phase() == SagaPhase.FINISHED
                || (dropsLink && !saga.scope(participant.scope()).isActive())) {
            return SagaRejection.WRONG_STATE;
        }
        Participant other = find(participant.scope(), relink.links().identity());
        if (other != null && other.number() != participant.number()) {
            return SagaRejection.DUPLICATE_PARTICIPANT;
        }
        Participant moved = participant.with(relink.links(), participant.data());
        // The participant may already have forgotten its failure, and would then report success to a retry.
        if (participant.progress().result().isFailure() && !isRetryable(participant) && isRetryable(moved)) {
            return SagaRejection.WRONG_STATE;
        }
        saga = saga.with(moved);
        return null;
    }

    // Participants

    /** Records a response if its request is still the one that the participant must carry out (S8). */
    private void recordResponse(Participant participant, SagaEvent.Responded responded) {
        Callback callback = responded.callback();
        // A compensation stays awaited when a cancelled parent puts later ones ahead of it.
        if (callback.relation() != saga.awaitedFrom(participant)
                && !Callbacks.due(saga).contains(callback)) {
            return;
        }
        Progress progress = participant.progress();
        Progress next = switch (responded.result()) {
            case FINISHED -> finished(progress, callback);
            case FAILED ->
                progress.with(Progress.Forget.OWED)
                        .with(
                                callback.relation() == Relation.COMPENSATE
                                        ? Progress.Result.FAILED_TO_COMPENSATE
                                        : Progress.Result.FAILED_TO_COMPLETE);
            case IN_PROGRESS -> progress.with(Progress.Forget.OWED);
            case NOT_RECEIVED -> progress;
            case UNKNOWN -> callback.relation() == Relation.FORGET ? afterUnsuccessfulForget(participant) : progress;
        };
        Links links = withStatusUrl(participant.links(), responded.statusUrl());
        if (!next.equals(progress) || !links.equals(participant.links())) {
            saga = saga.with(participant.with(links, participant.data()).with(next.plus(responded.attempts())));
        }
    }

    /** Abandons a settled step of the SDK after a time limit, because its service may be permanently gone (S11). */
    private Progress afterUnsuccessfulForget(Participant participant) {
        Progress progress = participant.progress();
        Progress.Settlement settlement = progress.settlement();
        return settlement != null
                        && participant.links().isOfSdk()
                        && now - settlement.action().at() >= SagaLimits.FORGET_AFTER_SETTLEMENT.toMillis()
                ? progress.withSettlement(new Progress.Settlement(settlement.action(), true))
                : progress;
    }

    private Links withStatusUrl(Links links, @Nullable String url) {
        return url == null || links.has(Relation.STATUS) || textLength(saga) + url.length() > SagaLimits.TOTAL_TEXT
                ? links
                : links.with(Relation.STATUS, url);
    }

    private static Progress finished(Progress progress, Callback callback) {
        return switch (callback.relation()) {
            case COMPENSATE -> progress.with(Progress.Result.COMPENSATED);
            case COMPLETE -> progress.with(Progress.Result.COMPLETED);
            case FORGET -> progress.with(Progress.Forget.DONE);
            case AFTER -> progress.withNotified(callback.status());
            case STATUS -> progress;
        };
    }

    // Operators

    private @Nullable SagaRejection endByOperator(SagaEvent.OperatorEnd end) {
        Scope.End earlier = saga.root().end();
        if (earlier != null) {
            if (end.cancel() && earlier.cancel() && !saga.isCancelledByOperator()) {
                // The service of a saga that finishes by itself would otherwise start it anew (S23).
                OperatorAction action = end.action();
                long at = Math.max(action.at(), earlier.at() + 1);
                saga = saga.withIntervention(new OperatorAction(action.by(), action.reason(), at), saga.incarnation());
            }
            return earlier.cancel() == end.cancel() ? null : SagaRejection.WRONG_STATE;
        }
        if (!end.cancel() && !saga.isHeld(incarnation)) {
            return SagaRejection.NOT_HELD;
        }
        saga = saga.withIntervention(end.action(), incarnation);
        decide(Scope.ROOT, end.cancel(), Scope.Cause.OPERATOR);
        return null;
    }

    private @Nullable SagaRejection release(SagaEvent.Release release) {
        if (!saga.isHeld(incarnation)) {
            return saga.root().isActive() && saga.intervention() != null ? null : SagaRejection.NOT_HELD;
        }
        saga = saga.withIntervention(release.action(), incarnation);
        return null;
    }

    private @Nullable SagaRejection retry(SagaEvent.Retry retry) {
        Participant participant = saga.participant(retry.participant()).orElse(null);
        if (participant == null) {
            return SagaRejection.UNKNOWN_PARTICIPANT;
        }
        if (!participant.progress().result().isFailure()) {
            return isDue(participant) ? null : SagaRejection.NOTHING_TO_RESOLVE;
        }
        if (!isRetryable(participant)) {
            return SagaRejection.FORGOTTEN;
        }
        saga = saga.with(participant.with(participant.progress().with(Progress.Result.NONE)));
        return null;
    }

    /** Returns whether a failed participant still knows the saga, so that its response to a retry can be trusted. */
    public static boolean isRetryable(Participant participant) {
        return participant.links().isOfSdk() || !participant.links().has(Relation.FORGET);
    }

    private @Nullable SagaRejection settle(SagaEvent.Settle settle) {
        Participant participant = saga.participant(settle.participant()).orElse(null);
        if (participant == null) {
            return SagaRejection.UNKNOWN_PARTICIPANT;
        }
        Progress progress = participant.progress();
        boolean failed = progress.result().isFailure();
        Progress.Settlement earlier = progress.settlement();
        boolean repeated = earlier != null && earlier.action().isRepeatedBy(settle.action());
        if (!repeated && !failed && !isDue(participant)) {
            return SagaRejection.NOTHING_TO_RESOLVE;
        }
        // The parent of a closed scope may have been cancelled while the operator was completing the work (S11).
        if (settle.compensated() != saga.scope(participant.scope()).isCancelled()) {
            return SagaRejection.OTHER_OUTCOME;
        }
        if (repeated) {
            return null;
        }
        // A completion that failed before its scope was cancelled is settled as compensated, like any other step.
        Progress.Result result = settle.compensated() ? Progress.Result.COMPENSATED : Progress.Result.COMPLETED;
        // The SDK keeps the record of an unfinished step until it receives forget.
        boolean hasRecord = participant.links().isOfSdk() && saga.awaitedFrom(participant) != null;
        saga = saga.with(participant.with(progress.with(result)
                .with(hasRecord ? Progress.Forget.OWED : progress.forget())
                .withSettlement(new Progress.Settlement(settle.action(), !failed && !hasRecord))));
        return null;
    }

    private boolean isDue(Participant participant) {
        return Callbacks.due(saga).stream().anyMatch(callback -> callback.participant() == participant.number());
    }

    // Bookkeeping

    /** Updates the revision and the phase, and checks the result. A finished saga keeps only what an operator sees. */
    private static Saga stamped(Saga before, Saga saga, long now) {
        Saga.Stamp last = saga.stamp();
        SagaPhase phase = phaseOf(saga);
        long entered = phase == last.phase() ? last.since() : now;
        long since = phase == SagaPhase.ACTIVE ? saga.root().startedAt() : entered;
        Saga next = saga.with(new Saga.Stamp(last.revision() + 1, last.lastParticipant(), phase, since));
        new SagaInvariants(before, next).check(); // Needs the links that a finished saga discards.
        return phase != SagaPhase.FINISHED
                ? next
                : next.withParticipants(next.participants().stream()
                        .map(participant -> participant.with(participant.links().shrink(), ""))
                        .toList());
    }

    private static SagaPhase phaseOf(Saga saga) {
        if (saga.participants().stream()
                .anyMatch(participant -> participant.progress().result().isFailure())) {
            return SagaPhase.FAILED;
        }
        if (!Callbacks.due(saga).isEmpty()) {
            return SagaPhase.ENDING;
        }
        return saga.root().isActive() ? SagaPhase.ACTIVE : SagaPhase.FINISHED;
    }

    private @Nullable Participant find(int scope, String identity) {
        return saga.participants().stream()
                .filter(participant -> participant.scope() == scope
                        && participant.links().identity().equals(identity))
                .findFirst()
                .orElse(null);
    }

    private static int textLength(Saga saga) {
        return saga.participants().stream()
                .mapToInt(participant ->
                        participant.links().length() + participant.data().length())
                .sum();
    }

    private static <T> List<T> plus(List<T> list, T element) {
        return Stream.concat(list.stream(), Stream.of(element)).toList();
    }
}
