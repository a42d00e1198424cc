package io.assent.protocol.saga.simulation;

import io.assent.protocol.saga.Callback;
import io.assent.protocol.saga.CallbackResult;
import io.assent.protocol.saga.Callbacks;
import io.assent.protocol.saga.KnownReceipts;
import io.assent.protocol.saga.Links;
import io.assent.protocol.saga.Participant;
import io.assent.protocol.saga.Progress;
import io.assent.protocol.saga.Relation;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaChange;
import io.assent.protocol.saga.SagaEvent;
import io.assent.protocol.saga.SagaPhase;
import io.assent.protocol.saga.SagaRejection;
import io.assent.protocol.saga.SagaStatus;
import io.assent.protocol.saga.SagaTransition;
import io.assent.protocol.saga.Scope;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.Bytes;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The variants of the {@link SagaSimulation} that each drop a rule, with the invariant that must then break. */
enum SagaMutant {

    /** The production rules. */
    NONE("none", 1),

    /** Drops S1: the leader responds before the record has been applied. */
    RESPONSE_BEFORE_LOG("I30", 51),

    /** Drops S1: the leader sends callbacks before the record has been applied. */
    CALLBACK_BEFORE_LOG("I33", 5),

    /** Drops S1: a deposed leader responds from its own state. */
    NO_READ_BARRIER("I29", 5),

    /** Drops S2: a repeated record overwrites later ones. */
    UNGUARDED_RECORD("I37", 4),

    /** Drops S3: a cancellation overrides the closing of a top-level saga. */
    CANCEL_AFTER_CLOSE("I28", 20),

    /** Drops S4: a join that is too late is acknowledged. */
    LATE_JOIN("I31", 3),

    /** Drops S5: a join replaces the deadline. */
    LATEST_LIMIT_WINS("I34", 9),

    /** Drops S5: a renewal outlasts the time limit of a participant. */
    UNLIMITED_RENEWAL("I34", 67),

    /** Drops S5: only the timer enforces a deadline. */
    CLOSE_AFTER_DEADLINE("I34", 72),

    /** Drops S6: a cancellation leaves the nested sagas that have closed. */
    CLOSED_CHILD_KEPT("I31", 26),

    /** Drops S7: all compensations are due at once. */
    PARALLEL_COMPENSATION("I32", 2),

    /** Drops S8: a permanent failure counts as success. */
    FAILURE_AS_SUCCESS("I31", 4),

    /** Drops S8: a 202 counts as success. */
    ACCEPTED_AS_SUCCESS("I31", 10),

    /** Drops S8: the response to a completion counts for the compensation that has replaced it. */
    OUTDATED_RESPONSE("I31", 142),

    /** Drops S8: a 410 from a status link counts as success although the callback may never have arrived. */
    UNKNOWN_STATUS_AS_SUCCESS("I31", 35),

    /** Drops S9: a participant of a closed nested saga forgets it while the parent is active. */
    FORGET_WHILE_CANCELLABLE("I33", 1),

    /** Drops S10: a listener learns the outcome before the participants have finished. */
    EARLY_NOTIFICATION("I31", 3),

    /** Drops S11: an operator retries a participant that has forgotten its failure. */
    RETRY_AFTER_FORGET("I31", 9),

    /** Drops S11: the settlement of a completion also covers the compensation. */
    SETTLEMENT_KEPT("I31", 466),

    /** Drops S11: a settled step of the SDK receives no request to forget, and keeps its record. */
    SETTLED_RECORD_KEPT("I30", 5),

    /** Drops S12: a restored saga continues without an operator. */
    RESTORED_SAGA_CONTINUES("I35", 46),

    /** Drops S13: a failed saga is deleted after the retention period. */
    FAILED_SAGA_EXPIRES("I30", 4),

    /** Drops S14: a saga closes whichever receipts its initiator presents. */
    UNCHECKED_RECEIPTS("I38", 23),

    /** Drops S15: a strict close checks no more than any other. */
    LENIENT_STRICT_CLOSE("I39", 10),

    /** Weakens S15: the token of another initiator is accepted. */
    ANY_TOKEN("I39", 11),

    /** Weakens S15: the participants of nested sagas need no token. */
    NESTED_WITHOUT_TOKEN("I39", 63),

    /** Weakens S15: only the last join of a step needs a receipt. */
    LAST_JOIN_ONLY("I39", 39),

    /** Exceeds S15: a strict close is rejected if the saga has any step. */
    RECEIPTS_IGNORED("I40", 3);

    final String invariant;

    /** The seed at which the search starts. It is known to break the invariant unless the simulation has changed. */
    final long firstSeed;

    SagaMutant(String invariant, long firstSeed) {
        this.firstSeed = firstSeed;
        this.invariant = invariant;
    }

    /** Replaces {@link SagaTransition#on}. */
    SagaChange on(Saga saga, SagaEvent event, long incarnation, long now) {
        boolean ignoresDeadline = this == CLOSE_AFTER_DEADLINE && event instanceof SagaEvent.End;
        SagaChange change = SagaTransition.on(
                stateFor(saga, event),
                eventFor(saga, event),
                this == RESTORED_SAGA_CONTINUES && event instanceof SagaEvent.OfClient
                        ? saga.incarnation()
                        : incarnation,
                ignoresDeadline ? Math.min(now, saga.nextDeadline() - 1) : now);
        boolean hidden =
                this == LATE_JOIN && event instanceof SagaEvent.Join && change.rejection() == SagaRejection.WRONG_STATE;
        return new SagaChange(
                saga,
                change.isChanged() ? resultOf(saga, change.after()) : saga,
                hidden ? null : change.rejection(),
                change.number());
    }

    /** Returns the state that the production code sees. */
    private Saga stateFor(Saga saga, SagaEvent event) {
        if (this == CANCEL_AFTER_CLOSE
                && event.equals(new SagaEvent.End(Scope.ROOT, true))
                && saga.status(Scope.ROOT) == SagaStatus.CLOSING) {
            return mapScopes(saga, scope -> scope.number() == Scope.ROOT ? with(scope, scope.deadline(), null) : scope);
        }
        if (this == LATEST_LIMIT_WINS && event instanceof SagaEvent.Join join && join.deadline() != Scope.NO_DEADLINE) {
            return mapScopes(
                    saga,
                    scope -> scope.number() == join.scope() ? with(scope, Scope.NO_DEADLINE, scope.end()) : scope);
        }
        if (this == UNLIMITED_RENEWAL && event instanceof SagaEvent.Renew) {
            return mapScopes(
                    saga,
                    scope -> new Scope(
                            scope.number(),
                            scope.parent(),
                            scope.name(),
                            scope.startedAt(),
                            scope.deadline(),
                            scope.end()));
        }
        if (this == RETRY_AFTER_FORGET && event instanceof SagaEvent.Retry retry) {
            return withoutForgetLink(saga, retry.participant());
        }
        if (this == SETTLED_RECORD_KEPT
                && event instanceof SagaEvent.Settle settle
                && saga.participant(settle.participant()).map(saga::awaitedFrom).isPresent()) {
            return withoutForgetLink(saga, settle.participant());
        }
        return saga;
    }

    private static Saga withoutForgetLink(Saga saga, int number) {
        return mapParticipants(saga, participant -> {
            Map<Relation, String> urls = new EnumMap<>(participant.links().urls());
            if (participant.number() == number) {
                urls.remove(Relation.FORGET);
            }
            return with(participant, Links.of(urls), participant.progress());
        });
    }

    /** Returns the event that the production code sees. */
    private SagaEvent eventFor(Saga saga, SagaEvent event) {
        return switch (event) {
            case SagaEvent.Responded responded -> response(saga, responded);
            case SagaEvent.WithReceipts checked when this == UNCHECKED_RECEIPTS -> checked.request();
            case SagaEvent.WithReceipts checked when checked.strict() && this != NONE -> strictClose(saga, checked);
            default -> event;
        };
    }

    private SagaEvent strictClose(Saga saga, SagaEvent.WithReceipts close) {
        String token = close.known().initiator();
        boolean lenient = saga.participants().stream().allMatch(participant -> {
            boolean own = participant.data().startsWith(token + " ");
            boolean joinedOnce = !participant.data().contains("~");
            return switch (this) {
                case LENIENT_STRICT_CLOSE -> true;
                case ANY_TOKEN -> !participant.data().isEmpty() && joinedOnce;
                case NESTED_WITHOUT_TOKEN -> (own && joinedOnce) || participant.scope() != close.scope();
                case LAST_JOIN_ONLY -> own;
                default -> false;
            };
        });
        KnownReceipts known = this == RECEIPTS_IGNORED ? KnownReceipts.parse(token) : close.known();
        return new SagaEvent.WithReceipts(close.scope(), known, !lenient, close.request());
    }

    private SagaEvent response(Saga saga, SagaEvent.Responded responded) {
        Callback callback = responded.callback();
        CallbackResult result = responded.result();
        if ((this == FAILURE_AS_SUCCESS && result == CallbackResult.FAILED)
                || (this == ACCEPTED_AS_SUCCESS && result == CallbackResult.IN_PROGRESS)) {
            result = CallbackResult.FINISHED;
        }
        if (this == OUTDATED_RESPONSE && callback.relation() == Relation.COMPLETE) {
            Relation awaited = saga.participant(callback.participant())
                    .map(saga::awaitedFrom)
                    .orElse(Relation.COMPLETE);
            callback = new Callback(callback.participant(), awaited, null);
        }
        return new SagaEvent.Responded(callback, result, responded.statusUrl(), responded.attempts());
    }

    /** Returns the state that is logged in place of the production code's result. */
    private Saga resultOf(Saga before, Saga after) {
        if (this == CLOSED_CHILD_KEPT) {
            return mapScopes(after, scope -> {
                Scope.End end = scope.end();
                boolean overridden = end != null
                        && end.cause() == Scope.Cause.PARENT
                        && !before.scope(scope.number()).isActive();
                return overridden ? before.scope(scope.number()) : scope;
            });
        }
        if (this == SETTLEMENT_KEPT && after.phase() != SagaPhase.FINISHED) {
            return mapParticipants(
                    after,
                    participant -> before.participant(participant.number())
                            .map(Participant::progress)
                            .filter(old -> old.settlement() != null
                                    && participant.progress().settlement() == null)
                            .map(old -> new Progress(
                                    Progress.Result.COMPENSATED,
                                    old.forget(),
                                    old.notified(),
                                    old.attempts(),
                                    old.settlement()))
                            .map(kept -> with(participant, participant.links(), kept))
                            .orElse(participant));
        }
        return after;
    }

    /** Replaces {@link Callbacks#due}. */
    List<Callback> due(Saga saga) {
        List<Callback> due = new ArrayList<>(Callbacks.due(saga));
        for (Participant participant : saga.participants()) {
            Callback extra = extraCallback(saga, participant);
            if (extra != null && due.stream().noneMatch(callback -> callback.participant() == participant.number())) {
                due.add(extra);
            }
        }
        return due;
    }

    private @Nullable Callback extraCallback(Saga saga, Participant participant) {
        if (this == PARALLEL_COMPENSATION && saga.awaitedFrom(participant) == Relation.COMPENSATE) {
            return new Callback(participant.number(), Relation.COMPENSATE, null);
        }
        if (this == FORGET_WHILE_CANCELLABLE
                && participant.links().has(Relation.FORGET)
                && participant.progress().result() == Progress.Result.COMPLETED
                && saga.isCancellable(participant.scope())) {
            return new Callback(participant.number(), Relation.FORGET, null);
        }
        if (this == EARLY_NOTIFICATION
                && participant.links().has(Relation.AFTER)
                && saga.status(participant.scope()) == SagaStatus.CLOSING) {
            return new Callback(participant.number(), Relation.AFTER, SagaStatus.CLOSED);
        }
        return null;
    }

    /** Replaces {@link GroupState#apply(LogRecord, long)}. */
    ApplyResult apply(GroupState state, LogRecord.RowsChanged record, long term) {
        if (this != UNGUARDED_RECORD) {
            return state.apply(record, term);
        }
        Bytes current = Objects.requireNonNullElse(state.rows().get(record.guard()), Bytes.EMPTY);
        return state.apply(
                new LogRecord.RowsChanged(
                        record.guard(), current, record.puts(), record.deletes(), record.increments()),
                term);
    }

    private static Saga mapScopes(Saga saga, UnaryOperator<Scope> change) {
        List<Scope> scopes = saga.scopes().stream().map(change).toList();
        return new Saga(
                saga.origin(), saga.stamp(), saga.incarnation(), scopes, saga.participants(), saga.intervention());
    }

    private static Saga mapParticipants(Saga saga, UnaryOperator<Participant> change) {
        List<Participant> participants =
                saga.participants().stream().map(change).toList();
        return new Saga(
                saga.origin(), saga.stamp(), saga.incarnation(), saga.scopes(), participants, saga.intervention());
    }

    private static Scope with(Scope scope, long deadline, Scope.@Nullable End end) {
        return new Scope(
                scope.number(), scope.parent(), scope.name(), scope.startedAt(), deadline, scope.joinDeadline(), end);
    }

    private static Participant with(Participant old, Links links, Progress progress) {
        return new Participant(old.number(), old.scope(), links, old.data(), old.joinedAt(), progress);
    }
}
