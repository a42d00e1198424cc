package io.assent.protocol.saga;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/** Derives the callbacks that are due from a saga. They may be sent only once that saga has been applied. */
public final class Callbacks {

    private Callbacks() {}

    /**
     * Returns the callbacks that are due, latest participant first.
     *
     * <p>Completions are all due at once. The compensations of a cancelled scope and its nested scopes are due one at a
     * time, in the reverse order of joining (S7).
     */
    public static List<Callback> due(Saga saga) {
        List<Callback> due = new ArrayList<>();
        BitSet compensating = new BitSet();
        List<SagaStatus> statuses =
                saga.scopes().stream().map(scope -> saga.status(scope.number())).toList();
        for (Participant participant : saga.participants().reversed()) {
            Relation awaited = saga.awaitedFrom(participant);
            if (awaited == Relation.COMPENSATE) {
                int cancelled = outermostCancelled(saga, participant.scope());
                if (!compensating.get(cancelled)) {
                    compensating.set(cancelled);
                    due.add(new Callback(participant.number(), awaited, null));
                }
            } else if (awaited != null) {
                due.add(new Callback(participant.number(), awaited, null));
            } else {
                notice(saga, participant, statuses.get(participant.scope())).ifPresent(due::add);
            }
        }
        return due;
    }

    private static int outermostCancelled(Saga saga, int number) {
        Scope scope = saga.scope(number);
        while (scope.parent() != Scope.NONE && saga.scope(scope.parent()).isCancelled()) {
            scope = saga.scope(scope.parent());
        }
        return scope.number();
    }

    /** Returns the request that follows the final state of the participant's scope: forget (S9), then after (S10). */
    private static Optional<Callback> notice(Saga saga, Participant participant, SagaStatus status) {
        Progress progress = participant.progress();
        Progress.Settlement settlement = progress.settlement();
        if (!status.isFinal() || (settlement != null && settlement.abandoned())) {
            return Optional.empty();
        }
        if (isForgetDue(saga, participant)) {
            return Optional.of(new Callback(participant.number(), Relation.FORGET, null));
        }
        return participant.links().has(Relation.AFTER) && progress.notified() != status
                ? Optional.of(new Callback(participant.number(), Relation.AFTER, status))
                : Optional.empty();
    }

    private static boolean isForgetDue(Saga saga, Participant participant) {
        Progress progress = participant.progress();
        if (!participant.links().has(Relation.FORGET)
                || progress.forget() == Progress.Forget.DONE
                || saga.isCancellable(participant.scope())) {
            return false;
        }
        boolean owed = progress.forget() == Progress.Forget.OWED;
        if (participant.links().isOfSdk()) {
            // The SDK keeps a failed step for an operator's retry, and cannot tell when a nested saga is final.
            return !progress.result().isFailure() && (owed || participant.scope() != Scope.ROOT);
        }
        Scope.End end = saga.scope(participant.scope()).end();
        return owed || (end != null && end.provisional());
    }
}
