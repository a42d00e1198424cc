package io.assent.protocol.twophase;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.RequestRefusal;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.Acknowledgements;
import io.assent.protocol.coordinator.BranchCompletion;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.IntentLog;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Participation;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.state.TransactionStatus;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Computes one transition of a {@link TwoPhaseCoordinator} (table 1.2), covering everything from vote collection to the
 * last acknowledgement.
 *
 * <p>An instance holds a mutable copy of the state and collects the records to append. It is used for a single call of
 * {@link TwoPhaseCoordinator#on}.
 */
final class TwoPhaseTransition {

    private final TwoPhaseCoordinator before;
    private final long now;
    private final List<LogRecord.OfTransaction> recordsToAppend = new ArrayList<>();
    private Phase phase;
    private List<Member> members;
    private boolean dispatched;
    private boolean enlistmentsLost;
    private boolean inquiring;
    private boolean settled;
    private @Nullable ApplyResult logResult;
    private @Nullable AbortReason reason;
    private long decidedAt;
    private Acknowledgements progress;
    private @Nullable RequestRefusal rejection;

    TwoPhaseTransition(TwoPhaseCoordinator state, long now) {
        this.before = state;
        this.now = now;
        phase = state.phase();
        members = state.members();
        dispatched = state.dispatched();
        enlistmentsLost = state.enlistmentsLost();
        inquiring = state.inquiring();
        settled = state.settled();
        logResult = state.appliedResult();
        reason = state.reason();
        decidedAt = state.decidedAt();
        progress = state.progress();
    }

    Step on(CoordinatorEvent event) {
        switch (event) {
            case CoordinatorEvent.Enlisted e -> enlist(e.member());
            case CoordinatorEvent.CommitRequested e -> requestCommit(e.branches());
            case CoordinatorEvent.AbortRequested e -> requestAbort(e);
            case CoordinatorEvent.Replied e -> onReply(e.sent(), e.reply());
            case CoordinatorEvent.TimerFired e -> onTimer(e);
            case CoordinatorEvent.InstanceLost e -> onInstanceLost(e);
            case CoordinatorEvent.Applied e -> onApplied(e.record(), e.appliedResult(), e.current());
            case CoordinatorEvent.StatusRead e -> onStatusRead(e.status());
            case CoordinatorEvent.Resolved e -> applyCompletion(BranchCompletion.ofOperator(before, e, true));
            case CoordinatorEvent.ReplicaReplied e -> {} // This protocol sends no replica requests.
        }
        return buildStep();
    }

    private Step buildStep() {
        TwoPhaseCoordinator next = new TwoPhaseCoordinator(
                before.origin(),
                phase,
                members,
                dispatched,
                enlistmentsLost,
                inquiring,
                settled,
                logResult,
                reason,
                decidedAt,
                progress);
        return Step.between(before, next, recordsToAppend, rejection);
    }

    // Enlistment and vote collection.

    /**
     * A later leader continues a transaction that is in the log, so it must know a branch that the initiator may not
     * (L12).
     */
    private void enlist(Member member) {
        applyParticipation(Participation.enlist(before, member));
        if (rejection != null || !dispatched || !member.enlistedItself()) {
            return;
        }
        dispatch(before.origin().enlisted(members));
    }

    private void requestCommit(@Nullable List<CommitMember> branches) {
        switch (phase) {
            case ADOPTING -> rejection = RequestRefusal.ADOPTING;
            case ACTIVE -> freeze(branches);
            case PREPARING -> applyParticipation(Participation.ofRetry(before, branches));
            case DECIDING, DELEGATING, DELEGATED, RECORDING, PRE_COMMITTING, COMMITTING, COMMITTED -> {
                if (branches != null && !CommitMember.haveSameParticipants(branches, members)) {
                    rejection = RequestRefusal.BRANCH_MISMATCH;
                }
            }
            case ABORT_DISPATCHED, ABORTING, ABORTED, EXPIRED, DROPPED, DEPOSED -> {}
        }
    }

    private void freeze(@Nullable List<CommitMember> branches) {
        if (branches == null && enlistmentsLost) {
            // The enlisted members are incomplete, because those from before the leader change were lost.
            abort(AbortReason.of(AbortReason.Code.COORDINATOR_LOST));
            return;
        }
        applyParticipation(Participation.freeze(before, branches));
        if (phase == Phase.ACTIVE && rejection == null) {
            requestVotes();
        }
    }

    private void requestVotes() {
        Origin origin = before.origin();
        Member first = members.isEmpty() ? null : members.getFirst();
        if (first != null && members.size() == 1 && first.onePhase() && first.vote() == null) {
            phase = Phase.DELEGATING;
            dispatch(new LogRecord.OnePhase(origin.id(), first, origin.createdAt(), origin.deadline()));
        } else if (!decideIfAllVoted() && origin.intent() != IntentLog.OFF) {
            dispatch(origin.enrolled(members));
        }
    }

    private void applyParticipation(Participation participation) {
        members = participation.members();
        rejection = participation.rejection();
        if (participation.abortReason() != null) {
            abort(participation.abortReason());
        }
    }

    private void requestAbort(CoordinatorEvent.AbortRequested request) {
        if (phase == Phase.ADOPTING || phase == Phase.ACTIVE || phase == Phase.PREPARING) {
            members = CommitMember.membersToNotify(members, request.branches());
            abort(request.reason());
        } else if (before.outcome() == Outcome.COMMITTED) {
            rejection = RequestRefusal.ALREADY_COMMITTED;
        } // Otherwise the transaction is already aborting, or only the log can determine the outcome (L4).
    }

    private void onTimer(CoordinatorEvent.TimerFired fired) {
        switch (phase) {
            case ACTIVE -> abort(AbortReason.of(AbortReason.Code.TIMEOUT));
            case ADOPTING, PREPARING -> abort(fired.reason(members));
            case ABORTING -> end(Phase.ABORTED);
            default -> {}
        }
    }

    private void onInstanceLost(CoordinatorEvent.InstanceLost lost) {
        if (lost.aborts(before)) {
            abort(lost.reason());
        } else if (phase == Phase.DELEGATED && lost.concerns(before)) {
            inquiring = true; // The member may have committed. Any of its instances can reply to INQUIRE (P9).
        }
    }

    private void onReply(Message sent, Reply reply) {
        if (before.member(reply.branch()).isEmpty()
                || sent.term() != before.origin().term()) {
            return;
        }
        switch (reply) {
            case Reply.Voted r -> onVote(r);
            case Reply.OutcomeReported r
            when phase == Phase.DELEGATED -> recordOnePhaseOutcome(r.outcome(), r.reason());
            case Reply.StateReported r when phase == Phase.DELEGATED && inquiring -> onInquiryReply(r.state());
            default -> applyCompletion(BranchCompletion.ofReply(before, sent, reply, true));
        }
    }

    private void onVote(Reply.Voted voted) {
        List<Member> counted = Participation.voted(before, voted);
        if (counted.equals(members)) {
            return;
        }
        members = counted;
        if (voted.vote() == Vote.NO) {
            abort(AbortReason.ofBranch(AbortReason.Code.VOTE_NO, voted.branch(), voted.reason()));
        } else {
            decideIfAllVoted();
        }
    }

    /**
     * Submits the commit decision and returns true if every member has voted. Otherwise enters the PREPARING phase to
     * collect the missing votes. The caller must already have handled any NO vote.
     */
    private boolean decideIfAllVoted() {
        if (members.stream().anyMatch(m -> m.vote() == null)) {
            phase = Phase.PREPARING;
            return false;
        }
        decidedAt = now;
        phase = Phase.DECIDING;
        dispatch(new LogRecord.Decided(before.id(), members, now));
        return true;
    }

    private void abort(AbortReason cause) {
        reason = cause;
        if (dispatched) {
            phase = Phase.ABORT_DISPATCHED;
            dispatch(new LogRecord.Aborted(before.id()));
        } else {
            members = CommitMember.membersToNotify(members, List.of());
            phase = Phase.ABORTING;
            endWhenAllAcknowledged();
        }
    }

    private void dispatch(LogRecord.OfTransaction record) {
        dispatched = true;
        recordsToAppend.add(record);
    }

    // One-phase commit: the only member decides and reports the outcome.

    private void onDelegated(@Nullable OpenTransaction current) {
        if (phase == Phase.RECORDING || phase == Phase.DELEGATED) {
            return;
        }
        // Query first unless this leader submitted the record, since another leader may already have requested commit.
        inquiring = phase != Phase.DELEGATING;
        members = current == null || current.members() == null ? members : current.members();
        logResult = Known.ONE_PHASE;
        phase = Phase.DELEGATED;
    }

    private void onInquiryReply(BranchState state) {
        switch (state) {
            case COMMITTED -> recordOnePhaseOutcome(Outcome.COMMITTED, null);
            case ABORTED ->
                recordOnePhaseOutcome(
                        Outcome.ABORTED, "The branch had not committed when its instance or the leader was lost");
            case PREPARED -> inquiring = false; // Send COMMIT_ONE_PHASE next.
            case NOT_VOTED, PRE_COMMITTED, UNKNOWN -> {}
        }
    }

    private void recordOnePhaseOutcome(Outcome outcome, @Nullable String explanation) {
        adoptOnePhaseOutcome(outcome, explanation);
        decidedAt = now;
        phase = Phase.RECORDING;
        dispatch(new LogRecord.OnePhaseResult(before.id(), outcome, now));
    }

    /** Adopts the outcome of the only member. {@code explanation} is the member's explanation of an abort, if any. */
    private void adoptOnePhaseOutcome(Outcome outcome, @Nullable String explanation) {
        Member sole = members.getFirst();
        if (outcome == Outcome.COMMITTED) {
            logResult = Known.COMMITTED;
            members = List.of(sole.withVote(Vote.YES));
        } else {
            logResult = Known.ABORTED;
            String message = explanation != null ? explanation : "The participant rolled back";
            reason = AbortReason.ofBranch(AbortReason.Code.VOTE_NO, sole.participant(), message);
        }
        progress = progress.withAcknowledged(sole.participant());
    }

    // Results from the log.

    private void onApplied(LogRecord.OfTransaction record, ApplyResult result, @Nullable OpenTransaction current) {
        progress = progress.after(record);
        switch (result) {
            case Known known -> {
                switch (known) {
                    case APPLIED -> onRecordAccepted(record);
                    case COMMITTED -> onCommitApplied(record, current);
                    case ABORTED, DEAD -> onAbortApplied(known);
                    case ONE_PHASE -> onDelegated(current);
                    case EXPIRED -> end(Phase.EXPIRED);
                    case SLOT_ELSEWHERE -> end(Phase.DROPPED);
                }
            }
            case ApplyResult.OwnedBy owner -> end(Phase.DEPOSED);
            case ApplyResult.KeyOf other -> end(Phase.DROPPED);
        }
    }

    private void onRecordAccepted(LogRecord.OfTransaction record) {
        if (record instanceof LogRecord.HeuristicReported reported) {
            progress = progress.withLogged(reported, before);
            endWhenAllAcknowledged();
        } else if (record instanceof LogRecord.Adopted && phase == Phase.ADOPTING) {
            if (enlistmentsLost) {
                phase = Phase.ACTIVE;
            } else {
                decideIfAllVoted();
            }
        }
    }

    private void onCommitApplied(LogRecord.OfTransaction record, @Nullable OpenTransaction current) {
        if (phase == Phase.COMMITTED || phase == Phase.RECORDING) {
            phase = Phase.COMMITTED;
            settled = settled || progress.areAllContainedIn(record) || record instanceof LogRecord.OnePhaseResult;
        } else if (phase != Phase.COMMITTING) {
            // Every member of a decision has voted. This excludes branches that only an abort request listed.
            startCommitting(
                    current == null || current.members() == null
                            ? members.stream().filter(m -> m.vote() != null).toList()
                            : current.members());
        }
    }

    private void startCommitting(List<Member> decided) {
        members = decided;
        logResult = Known.COMMITTED;
        reason = null;
        phase = Phase.COMMITTING;
        if (decided.stream().noneMatch(m -> m.vote() == Vote.YES)) {
            end(Phase.COMMITTED);
        } else {
            endWhenAllAcknowledged();
        }
    }

    private void onAbortApplied(Known result) {
        if (phase == Phase.ABORTED || phase == Phase.ABORTING) {
            return;
        }
        if (phase == Phase.RECORDING) {
            end(Phase.ABORTED);
            return;
        }
        logResult = result;
        // An earlier leader that has logged the abort had a reason of its own, which is unknown here.
        if (reason == null && phase != Phase.ADOPTING) {
            reason = AbortReason.of(AbortReason.Code.COORDINATOR_LOST);
        }
        members = CommitMember.membersToNotify(members, List.of());
        phase = Phase.ABORTING;
        endWhenAllAcknowledged();
    }

    /**
     * Ends the transaction if the applied state shows that it is already finished or forgotten.
     *
     * <p>In-flight records from an earlier leader can finish a transaction for which this leader is still sending
     * messages. The participants may then legitimately have forgotten it and will never reply (L7).
     */
    private void onStatusRead(TransactionStatus status) {
        boolean expired = status instanceof TransactionStatus.Expired;
        if (phase == Phase.COMMITTING && (expired || status instanceof TransactionStatus.Finished)) {
            for (Member member : members) {
                progress =
                        isAwaitingAcknowledgement(member) ? progress.withAcknowledged(member.participant()) : progress;
            }
            end(Phase.COMMITTED);
        } else if (phase == Phase.DELEGATED && expired) {
            end(Phase.EXPIRED);
        } else if (phase == Phase.DELEGATED && status instanceof TransactionStatus.Finished finished) {
            adoptOnePhaseOutcome(finished.outcome(), null);
            end(finished.outcome() == Outcome.COMMITTED ? Phase.COMMITTED : Phase.ABORTED);
        }
    }

    // Acknowledgements after the decision.

    private void applyCompletion(BranchCompletion completion) {
        rejection = completion.rejection();
        progress = completion.progress();
        completion.append().forEach(this::dispatch);
        endWhenAllAcknowledged();
    }

    /**
     * Completes the transaction once all acknowledgements have arrived. They must be logged before a committed
     * transaction can be forgotten. An aborted transaction needs no such record.
     */
    private void endWhenAllAcknowledged() {
        if (members.stream().anyMatch(this::isAwaitingAcknowledgement) || !progress.isLogged()) {
            return;
        }
        if (phase == Phase.COMMITTING) {
            phase = Phase.COMMITTED;
            dispatch(new LogRecord.Acknowledged(before.id(), progress.acknowledged()));
        } else if (phase == Phase.ABORTING) {
            end(Phase.ABORTED);
        }
    }

    private boolean isAwaitingAcknowledgement(Member member) {
        boolean notified = phase == Phase.COMMITTING
                ? member.vote() == Vote.YES
                : member.vote() != Vote.NO && member.vote() != Vote.READ_ONLY;
        return notified && !progress.acknowledged().contains(member.participant());
    }

    private void end(Phase finalPhase) {
        phase = finalPhase;
        settled = true;
    }
}
