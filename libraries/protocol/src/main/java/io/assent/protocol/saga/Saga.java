package io.assent.protocol.saga;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A top-level saga together with its nested sagas and all participants. Immutable.
 *
 * <p>The value holds only decisions and responses. The state of each scope and the {@linkplain Callbacks callbacks}
 * that are due are derived from them, so a first attempt, a retry and a new leader share one code path.
 *
 * @param stamp what the last change has left for the next one and for the indexes
 * @param incarnation the incarnation of the group in which the saga started, or in which an operator released it
 * @param scopes the top-level saga, followed by the nested ones in the order of their start
 * @param participants the participants of all scopes, in the order of joining
 * @param intervention the last time that an operator ended or released the saga, or null
 */
public record Saga(
        Origin origin,
        Stamp stamp,
        long incarnation,
        List<Scope> scopes,
        List<Participant> participants,
        @Nullable OperatorAction intervention) {

    /**
     * What is fixed when a saga starts.
     *
     * @param secret 128 random bits as hexadecimal digits, which only the saga's URL reveals
     * @param baseUrl the URL of the coordinator; participants use the saga's URL as a key, so it never changes
     * @param key the application's text by which operators recognize the saga, such as an order number; possibly empty
     */
    public record Origin(SagaId id, String secret, String baseUrl, String key) {

        /** Creates the origin of a saga without a key. */
        public Origin(SagaId id, String secret, String baseUrl) {
            this(id, secret, baseUrl, "");
        }

        @Override
        public String toString() {
            return id.toString();
        }
    }

    /**
     * The bookkeeping of a saga's changes.
     *
     * @param revision the number of changes, starting at 1
     * @param lastParticipant the highest number that a participant has had; numbers are never reused
     * @param since the time at which the saga entered its phase, or its start while the phase is ACTIVE
     */
    public record Stamp(long revision, int lastParticipant, SagaPhase phase, long since) {}

    public Saga {
        scopes = List.copyOf(scopes);
        participants = List.copyOf(participants);
    }

    /** Creates an active saga without participants. */
    public static Saga start(Origin origin, String name, long now, long deadline) {
        return new Saga(
                origin,
                new Stamp(1, 0, SagaPhase.ACTIVE, now),
                origin.id().incarnation(),
                List.of(new Scope(Scope.ROOT, Scope.NONE, name, now, deadline, null)),
                List.of(),
                null);
    }

    public SagaId id() {
        return origin.id();
    }

    public SagaPhase phase() {
        return stamp.phase();
    }

    /** Returns the top-level saga. */
    public Scope root() {
        return scopes.getFirst();
    }

    /** Returns the scope with the given number, which must exist. */
    public Scope scope(int number) {
        return scopes.get(number);
    }

    public Optional<Participant> participant(int number) {
        return participants.stream()
                .filter(participant -> participant.number() == number)
                .findFirst();
    }

    /** Returns the handle with which clients address a scope. */
    public SagaHandle handle(int scope) {
        return new SagaHandle(id(), scope, origin.secret());
    }

    /**
     * Returns whether the saga was active in a backup from which the group has been restored. It may have ended or
     * gained participants after the backup, so only an operator may end or release it (S12).
     */
    public boolean isHeld(long currentIncarnation) {
        return root().isActive() && incarnation != currentIncarnation;
    }

    /** Returns why the top-level saga was cancelled, or empty if it is active or has closed. */
    public Optional<CancelReason> cancelReason() {
        return Optional.ofNullable(root().end()).filter(Scope.End::cancel).map(end -> switch (end.cause()) {
            case CLIENT, PARENT -> end.stated();
            case TIMEOUT -> new CancelReason(CancelReason.Cause.TIMEOUT, "");
            case OPERATOR ->
                new CancelReason(CancelReason.Cause.OPERATOR, intervention == null ? "" : intervention.reason());
        });
    }

    /** Returns whether an operator has cancelled the saga, even if it had already been cancelled for another reason. */
    public boolean isCancelledByOperator() {
        Scope.End end = root().end();
        return end != null
                && end.cancel()
                && (end.cause() == Scope.Cause.OPERATOR || (intervention != null && intervention.at() > end.at()));
    }

    /** Returns the earliest deadline of the active scopes, or {@link Scope#NO_DEADLINE}. */
    public long nextDeadline() {
        return scopes.stream()
                .filter(Scope::isActive)
                .mapToLong(Scope::deadline)
                .min()
                .orElse(Scope.NO_DEADLINE);
    }

    /** Returns the state of a scope, which includes the participants of its nested scopes. */
    public SagaStatus status(int number) {
        Scope scope = scope(number);
        if (scope.isActive()) {
            return SagaStatus.ACTIVE;
        }
        boolean failed = false;
        for (Participant participant : participants) {
            if (isWithin(participant.scope(), number)) {
                if (awaitedFrom(participant) != null) {
                    return scope.isCancelled() ? SagaStatus.CANCELLING : SagaStatus.CLOSING;
                }
                failed |= participant.progress().result().isFailure();
            }
        }
        if (scope.isCancelled()) {
            return failed ? SagaStatus.FAILED_TO_CANCEL : SagaStatus.CANCELLED;
        }
        return failed ? SagaStatus.FAILED_TO_CLOSE : SagaStatus.CLOSED;
    }

    /** Returns COMPLETE or COMPENSATE if the participant has yet to do that, and otherwise null. */
    public @Nullable Relation awaitedFrom(Participant participant) {
        Scope scope = scope(participant.scope());
        Progress.Result result = participant.progress().result();
        Relation goal = scope.isCancelled() ? Relation.COMPENSATE : Relation.COMPLETE;
        boolean open = result == Progress.Result.NONE || (scope.isCancelled() && result == Progress.Result.COMPLETED);
        return !scope.isActive() && open && participant.links().has(goal) ? goal : null;
    }

    /** Returns whether a scope can still be cancelled. A closed one can while the top-level saga is active. */
    public boolean isCancellable(int scope) {
        return root().isActive() && !scope(scope).isCancelled();
    }

    /** Returns whether a scope is the given ancestor or is nested in it. */
    boolean isWithin(int scope, int ancestor) {
        int current = scope;
        while (current > ancestor) {
            current = scope(current).parent();
        }
        return current == ancestor;
    }

    Saga withScopes(List<Scope> next) {
        return new Saga(origin, stamp, incarnation, next, participants, intervention);
    }

    Saga withParticipants(List<Participant> next) {
        return new Saga(origin, stamp, incarnation, scopes, next, intervention);
    }

    Saga with(Stamp next) {
        return new Saga(origin, next, incarnation, scopes, participants, intervention);
    }

    /** Replaces the scope with the same number. */
    Saga with(Scope changed) {
        List<Scope> next = new ArrayList<>(scopes);
        next.set(changed.number(), changed);
        return withScopes(next);
    }

    /** Replaces the participant with the same number. */
    Saga with(Participant changed) {
        return withParticipants(participants.stream()
                .map(participant -> participant.number() == changed.number() ? changed : participant)
                .toList());
    }

    Saga withKey(String key) {
        Origin next = new Origin(origin.id(), origin.secret(), origin.baseUrl(), key);
        return new Saga(next, stamp, incarnation, scopes, participants, intervention);
    }

    /** Adds a client's reason to the cancellation of the top-level saga. Has no effect on any other saga. */
    Saga withStatedReason(CancelReason reason) {
        Scope.End end = root().end();
        return end == null || !end.cancel()
                ? this
                : with(root().withEnd(new Scope.End(true, end.cause(), end.at(), end.provisional(), reason)));
    }

    Saga withIntervention(OperatorAction action, long currentIncarnation) {
        return new Saga(origin, stamp, currentIncarnation, scopes, participants, action);
    }
}
