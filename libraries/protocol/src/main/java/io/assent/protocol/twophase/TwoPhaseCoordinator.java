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
 * The leader's state machine for one transaction that uses two-phase commit with presumed abort (Mohan, Lindsay,
 * Obermarck 1986) over a replicated log.
 *
 * <p>An instance is an immutable state, and {@link #on} computes the next one without using a clock, threads or I/O.
 * {@link #pendingMessages} derives the outgoing messages from the state and from the result that the log returned, so a first
 * send, a retry and a new leader's resend share one code path.
 *
 * @param origin the transaction's fixed attributes
 * @param phase the current phase
 * @param members the members and the votes received so far; frozen once commit is requested
 * @param dispatched whether any record for the transaction was submitted to the log, whether or not it was applied
 * @param enlistmentsLost whether the initiator's enlistments may have been lost with an earlier leader
 * @param inquiring whether the only member of a one-phase commit is sent INQUIRE instead of COMMIT_ONE_PHASE
 * @param settled whether the transaction can be removed from the leader's table (L7)
 * @param appliedResult the outcome or one-phase delegation according to the log, or null if there is none yet; in the RECORDING
 *     phase, the outcome that the only member reported
 * @param reason the abort reason, or null; once it is set, this leader never proposes commit
 * @param decidedAt the decision time in epoch milliseconds, or 0 while undecided
 * @param progress the acknowledgements and heuristic outcomes received after the decision
 */
public record TwoPhaseCoordinator(
        Origin origin,
        Phase phase,
        List<Member> members,
        boolean dispatched,
        boolean enlistmentsLost,
        boolean inquiring,
        boolean settled,
        @Nullable ApplyResult appliedResult,
        @Nullable AbortReason reason,
        long decidedAt,
        Acknowledgements progress)
        implements CoordinatorRole {

    public TwoPhaseCoordinator {
        members = List.copyOf(members);
    }

    /**
     * Begins a transaction. Only a ready leader may call this, for its own term (L1). The transaction is written to the
     * log immediately if it has an idempotency key or uses {@link IntentLog#BEGIN}.
     */
    public static Step begin(Origin origin) {
        boolean inLog = origin.key() != null || origin.intent() == IntentLog.BEGIN;
        TwoPhaseCoordinator begun = new TwoPhaseCoordinator(
                origin, Phase.ACTIVE, List.of(), inLog, false, false, false, null, null, 0, Acknowledgements.NONE);
        return new Step(begun, inLog ? List.of(origin.enrolled(null)) : List.of(), List.of(), null);
    }

    /**
     * Takes over an open transaction that a new leader found in its applied state (table 1.3).
     *
     * @param origin the new leader's term, together with the times from the log record
     */
    public static Step takeOver(OpenTransaction found, Origin origin) {
        List<Member> known = found.members() == null ? found.enlisted() : found.members();
        LogRecord.Adopted adoptRecord = new LogRecord.Adopted(origin.id());
        if (found.phase() != OpenTransaction.Phase.ENROLLED) {
            // Skip the ADOPT record. The log would only return the current state (G5), which is already known.
            return createAdopting(found, origin, known)
                    .on(new CoordinatorEvent.Applied(adoptRecord, found.unchangedResult(), found), 0);
        }
        if (known.stream().anyMatch(m -> m.vote() == Vote.NO)) {
            // In a log from before cluster version 4, a NO vote stands for enlistments that only the earlier leader
            // knew about.
            AbortReason lost = AbortReason.of(AbortReason.Code.COORDINATOR_LOST);
            return createAdopting(found, origin, List.of()).on(new CoordinatorEvent.AbortRequested(lost), 0);
        }
        // YES votes were given to another leader and must be collected again (L3). READ_ONLY voters have already ended.
        List<Member> revoting = known.stream()
                .map(m -> m.vote() == Vote.READ_ONLY ? m : m.withVote(null))
                .toList();
        return new Step(createAdopting(found, origin, revoting), List.of(adoptRecord), List.of(), null);
    }

    /** Returns the final state of a transaction that an earlier leader has aborted. */
    public static TwoPhaseCoordinator aborted(
            Origin origin, List<Member> members, @Nullable AbortReason reason, Acknowledgements progress) {
        return new TwoPhaseCoordinator(
                origin, Phase.ABORTED, members, false, false, false, true, null, reason, 0, progress);
    }

    private static TwoPhaseCoordinator createAdopting(OpenTransaction found, Origin origin, List<Member> members) {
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

    /**
     * {@inheritDoc}
     *
     * <p>The step leads to the state that {@link IntentLog#BEGIN} or {@link IntentLog#PREPARE} would have produced. An
     * active transaction takes along the branches that have enlisted themselves (L12). It cannot be passed on if its
     * initiator has enlisted one, because a later leader rejects a commit request that relies on that.
     */
    @Override
    public @Nullable Step handOver() {
        LogRecord.OfTransaction record;
        if (phase == Phase.PREPARING) {
            record = origin.enrolled(members);
        } else if (phase != Phase.ACTIVE) {
            return null;
        } else if (members.isEmpty()) {
            record = origin.enrolled(null);
        } else if (members.stream().allMatch(Member::enlistedItself)) {
            record = origin.enlisted(members);
        } else {
            return null;
        }
        TwoPhaseCoordinator logged = new TwoPhaseCoordinator(
                origin,
                phase,
                members,
                true,
                enlistmentsLost,
                inquiring,
                settled,
                appliedResult,
                reason,
                decidedAt,
                progress);
        return new Step(logged, dispatched ? List.of() : List.of(record), List.of(), null);
    }

    @Override
    public @Nullable Outcome outcome() {
        if (phase == Phase.RECORDING) {
            return appliedResult == Known.COMMITTED ? Outcome.COMMITTED : Outcome.ABORTED;
        }
        return CoordinatorRole.super.outcome();
    }

    @Override
    public List<Message> pendingMessages() {
        ApplyResult logResult = appliedResult;
        boolean silent = phase == Phase.RECORDING || phase == Phase.EXPIRED || phase == Phase.DEPOSED;
        if (logResult != null && !silent) {
            return pendingMessages(logResult);
        }
        return switch (phase) {
            case PREPARING -> messagesFor(m -> m.vote() == null, this::prepareMessage);
            // No record was ever submitted, so no other leader can decide the transaction and ABORT is safe to send.
            case ABORTING -> abortMessages();
            default -> List.of();
        };
    }

    /**
     * Returns the messages that a log result requires. COMMIT, and ABORT for a transaction that was submitted to the
     * log, are produced only here (L6).
     */
    private List<Message> pendingMessages(ApplyResult logResult) {
        if (logResult == Known.COMMITTED) {
            return messagesFor(
                    m -> m.vote() == Vote.YES && !hasAcknowledged(m),
                    m -> new Message.Commit(id(), m.participant(), origin.term(), members));
        }
        if (logResult == Known.ABORTED || logResult == Known.DEAD) {
            return phase == Phase.ABORTING ? abortMessages() : List.of();
        }
        if (logResult == Known.ONE_PHASE) {
            return members.stream().map(this::onePhaseMessage).toList();
        }
        return List.of();
    }

    private List<Message> abortMessages() {
        return messagesFor(
                m -> m.vote() != Vote.NO && m.vote() != Vote.READ_ONLY && !hasAcknowledged(m),
                m -> new Message.Abort(id(), m.participant(), origin.term()));
    }

    private Message prepareMessage(Member m) {
        return new Message.Prepare(
                id(), m.participant(), origin.term(), members, origin.deadline(), m.token(), m.calls());
    }

    private Message onePhaseMessage(Member m) {
        return inquiring
                ? new Message.Inquire(id(), m.participant(), origin.term(), true, null)
                : new Message.CommitOnePhase(id(), m.participant(), origin.term(), m.token(), m.calls());
    }

    private boolean hasAcknowledged(Member m) {
        return progress.acknowledged().contains(m.participant());
    }

    /** Creates a message for each matching member. A stream would cost more than the messages on this hot path. */
    private List<Message> messagesFor(Predicate<Member> filter, Function<Member, Message> message) {
        List<Message> messages = new ArrayList<>(members.size());
        for (Member m : members) {
            if (filter.test(m)) {
                messages.add(message.apply(m));
            }
        }
        return messages;
    }
}
