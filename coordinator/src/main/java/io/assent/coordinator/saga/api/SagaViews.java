package io.assent.coordinator.saga.api;

import io.assent.coordinator.saga.Retry;
import io.assent.coordinator.saga.SagaLeader;
import io.assent.protocol.api.SagaView;
import io.assent.protocol.saga.Callback;
import io.assent.protocol.saga.Callbacks;
import io.assent.protocol.saga.CancelReason;
import io.assent.protocol.saga.Links;
import io.assent.protocol.saga.OperatorAction;
import io.assent.protocol.saga.Participant;
import io.assent.protocol.saga.Progress;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaTransition;
import io.assent.protocol.saga.Scope;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Converts sagas to the views of the operator's API. They omit the secret, the queries of links and participant data. */
final class SagaViews {

    private SagaViews() {}

    static SagaView of(Saga saga, SagaLeader leader) {
        Map<Integer, Callback> due =
                Callbacks.due(saga).stream().collect(Collectors.toMap(Callback::participant, callback -> callback));
        OperatorAction intervention = saga.intervention();
        return new SagaView(
                summaryOf(saga, leader),
                saga.scopes().stream().skip(1).map(scope -> nested(saga, scope)).toList(),
                saga.participants().stream()
                        .map(participant -> step(saga, participant, due.get(participant.number()), leader))
                        .toList(),
                intervention == null ? null : viewOf(intervention));
    }

    static SagaView.Summary summaryOf(Saga saga, SagaLeader leader) {
        Scope root = saga.root();
        Scope.End end = root.end();
        Optional<CancelReason> reason = saga.cancelReason();
        return new SagaView.Summary(
                saga.id().toString(),
                root.name(),
                saga.status(Scope.ROOT).name(),
                saga.phase().name(),
                SagaAttention.of(saga, leader).map(Enum::name).orElse(null),
                instant(root.startedAt()),
                instant(saga.stamp().since()),
                deadlineOf(root),
                end == null ? null : instant(end.at()),
                end == null ? null : end.cause().name(),
                saga.participants().size(),
                saga.origin().key().isEmpty() ? null : saga.origin().key(),
                reason.map(known -> known.cause().name()).orElse(null),
                reason.map(CancelReason::text).filter(text -> !text.isEmpty()).orElse(null));
    }

    private static SagaView.Nested nested(Saga saga, Scope scope) {
        Scope.End end = scope.end();
        return new SagaView.Nested(
                scope.number(),
                scope.parent(),
                scope.name(),
                saga.status(scope.number()).name(),
                instant(scope.startedAt()),
                deadlineOf(scope),
                end == null ? null : end.cause().name());
    }

    private static SagaView.Step step(Saga saga, Participant participant, @Nullable Callback due, SagaLeader leader) {
        Progress progress = participant.progress();
        Optional<Retry> retry = Optional.ofNullable(due).flatMap(callback -> leader.retryOf(saga, callback));
        Progress.Attempts attempts =
                progress.attempts().plus(retry.map(Retry::attempts).orElse(Progress.Attempts.NONE));
        Progress.Settlement settlement = progress.settlement();
        return new SagaView.Step(
                participant.number(),
                participant.scope(),
                Links.withoutQuery(participant.links().identity()),
                stateOf(saga, participant),
                instant(participant.joinedAt()),
                due == null ? null : due.relation().name(),
                attempts.count(),
                attempts.lastError(),
                retry.map(known -> instant(known.dueAt())).orElse(null),
                actionsOn(participant, due != null),
                settlement == null ? null : viewOf(settlement.action()),
                participant.links().rowId().orElse(null));
    }

    private static String stateOf(Saga saga, Participant participant) {
        Scope scope = saga.scope(participant.scope());
        Progress.Result result = participant.progress().result();
        if (scope.isActive()) {
            return "ACTIVE";
        }
        if (saga.awaitedFrom(participant) != null) {
            return scope.isCancelled() ? "COMPENSATING" : "COMPLETING";
        }
        // A participant without the link has nothing to do.
        return result.isFailure() ? result.name() : scope.isCancelled() ? "COMPENSATED" : "COMPLETED";
    }

    private static List<String> actionsOn(Participant participant, boolean due) {
        if (participant.progress().result().isFailure()) {
            return SagaTransition.isRetryable(participant) ? List.of("RETRY", "SETTLE") : List.of("SETTLE");
        }
        return due ? List.of("RETRY", "SETTLE") : List.of();
    }

    private static SagaView.Intervention viewOf(OperatorAction action) {
        return new SagaView.Intervention(action.by(), action.reason(), instant(action.at()));
    }

    private static @Nullable String deadlineOf(Scope scope) {
        return scope.isActive() && scope.deadline() != Scope.NO_DEADLINE ? instant(scope.deadline()) : null;
    }

    private static String instant(long millis) {
        return Instant.ofEpochMilli(millis).toString();
    }
}
