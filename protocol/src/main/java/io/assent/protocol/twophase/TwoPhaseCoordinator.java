package io.assent.protocol.twophase;

import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.Acknowledgements;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.IntentLog;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.message.Message;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The leader's role for one transaction under two-phase commit with presumed abort (Mohan, Lindsay, Obermarck 1986)
 * over a replicated log: an immutable state, and {@link #on} that leads from one to the next. It knows no clock, no
 * thread and no disk. What is said to participants is computed by {@link #owed} from the fact that stands in the log,
 * so that sending first, sending again, and going on after a change of leader are the same thing.
 *
 * @param origin what never changes
 * @param phase how far the leader is
 * @param members who takes part, with the votes handed over or collected so far; frozen once commit is asked
 * @param dispatched whether any record of it was handed to the log, whatever became of that record
 * @param enlistmentsLost whether an earlier leader took enlistments with it
 * @param inquiring whether the only member of a one-phase commit is asked what it did, not told to commit
 * @param settled whether it may leave the leader's table (L7)
 * @param fact what stands in the log about its outcome, or null while nothing does
 * @param reason why it aborts; once set it never commits (abortFlag of the rules); null otherwise
 * @param decidedAt milliseconds since 1970, 0 while undecided
 * @param progress who has confirmed what
 */
public record TwoPhaseCoordinator(
        Origin origin,
        Phase phase,
        List<Member> members,
        boolean dispatched,
        boolean enlistmentsLost,
        boolean inquiring,
        boolean settled,
        @Nullable ApplyResult fact,
        @Nullable AbortReason reason,
        long decidedAt,
        Acknowledgements progress)
        implements CoordinatorRole {

    public TwoPhaseCoordinator {
        members = List.copyOf(members);
    }

    /** A new transaction (L1: only of a ready leader, in its own term). A keyed one is in the log from the start. */
    public static Step begin(Origin origin) {
        boolean inLog = origin.key() != null || origin.intent() == IntentLog.BEGIN;
        TwoPhaseCoordinator begun = new TwoPhaseCoordinator(
                origin, Phase.ACTIVE, List.of(), inLog, false, false, false, null, null, 0, Acknowledgements.NONE);
        return new Step(begun, inLog ? List.of(origin.enrolled(null)) : List.of(), List.of(), null);
    }

    /**
     * Takes over what a new leader finds in its applied state (table 1.3).
     *
     * @param origin with the new leader's term, and the record's times
     */
    public static Step takeOver(OpenTransaction found, Origin origin) {
        List<Member> known = found.members() == null ? List.of() : found.members();
        LogRecord.Adopted claim = new LogRecord.Adopted(origin.id());
        if (found.phase() != OpenTransaction.Phase.ENROLLED) {
            // No claim is written: the log would only answer what stands (G5), and that is known.
            return adopting(found, origin, known).on(new CoordinatorEvent.Applied(claim, found.standing(), found), 0);
        }
        if (known.stream().anyMatch(m -> m.vote() == Vote.NO)) {
            // The earlier leader took an enlistment with it that a commit must not lack.
            AbortReason lost = AbortReason.of(AbortReason.Code.COORDINATOR_LOST);
            return adopting(found, origin, List.of()).on(new CoordinatorEvent.AbortRequested(lost), 0);
        }
        // A YES was given to another leader; it is asked for again (L3). Who left read-only is not.
        List<Member> asked = known.stream()
                .map(m -> m.vote() == Vote.READ_ONLY ? m : m.withVote(null))
                .toList();
        return new Step(adopting(found, origin, asked), List.of(claim), List.of(), null);
    }

    private static TwoPhaseCoordinator adopting(OpenTransaction found, Origin origin, List<Member> members) {
        boolean enlistmentsLost = found.phase() == OpenTransaction.Phase.ENROLLED && found.members() == null;
        return new TwoPhaseCoordinator(
                origin,
                Phase.ADOPTING,
                members,
                true,
                enlistmentsLost,
                false,
                false,
                null,
                null,
                found.decidedAt(),
                Acknowledgements.of(found));
    }

    @Override
    public Step on(CoordinatorEvent event, long now) {
        return new TwoPhaseTransition(this, now).on(event);
    }

    @Override
    public @Nullable Outcome outcome() {
        return phase == Phase.RECORDING
                ? fact == Known.COMMITTED ? Outcome.COMMITTED : Outcome.ABORTED
                : CoordinatorRole.super.outcome();
    }

    @Override
    public List<Message> owed() {
        ApplyResult standing = fact;
        boolean silent = phase == Phase.RECORDING || phase == Phase.EXPIRED || phase == Phase.DEPOSED;
        if (standing != null && !silent) {
            return owed(standing);
        }
        return switch (phase) {
            case PREPARING -> toEach(m -> m.vote() == null, this::prepare);
            // Aborted from memory: nothing of it was ever dispatched, so nobody else can decide it.
            case ABORTING -> aborts();
            default -> List.of();
        };
    }

    /** What a fact of the log owes: COMMIT, and ABORT of a dispatched transaction, are made here alone (L6). */
    private List<Message> owed(ApplyResult standing) {
        if (standing == Known.COMMITTED) {
            return toEach(
                    m -> m.vote() == Vote.YES && !hasAcknowledged(m),
                    m -> new Message.Commit(id(), m.participant(), origin.term(), members));
        }
        if (standing == Known.ABORTED || standing == Known.DEAD) {
            return phase == Phase.ABORTING ? aborts() : List.of();
        }
        if (standing == Known.ONE_PHASE) {
            return members.stream().map(this::delegate).toList();
        }
        return List.of();
    }

    private List<Message> aborts() {
        return toEach(
                m -> m.vote() != Vote.NO && m.vote() != Vote.READ_ONLY && !hasAcknowledged(m),
                m -> new Message.Abort(id(), m.participant(), origin.term()));
    }

    private Message prepare(Member m) {
        return new Message.Prepare(
                id(), m.participant(), origin.term(), members, origin.deadline(), m.token(), m.calls());
    }

    private Message delegate(Member m) {
        return inquiring
                ? new Message.Inquire(id(), m.participant(), origin.term(), true, null)
                : new Message.CommitOnePhase(id(), m.participant(), origin.term(), m.token(), m.calls());
    }

    private boolean hasAcknowledged(Member m) {
        return progress.acknowledged().contains(m.participant());
    }

    /** Without a stream, which at every step would cost more than the messages. */
    private List<Message> toEach(Predicate<Member> concerned, Function<Member, Message> message) {
        List<Message> messages = new ArrayList<>(members.size());
        for (Member m : members) {
            if (concerned.test(m)) {
                messages.add(message.apply(m));
            }
        }
        return messages;
    }
}
