package io.assent.protocol.paxoscommit;

import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.RequestRefusal;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.Acknowledgements;
import io.assent.protocol.coordinator.BranchCompletion;
import io.assent.protocol.coordinator.BranchMismatch;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.Participation;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.ContradictionException;
import io.assent.protocol.state.HeuristicOutcome;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.state.TransactionStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Computes one transition of a {@link PaxosCommitCoordinator}, covering everything from vote collection through the
 * acceptors' choice to the last acknowledgement.
 *
 * <p>An instance holds a mutable copy of the state and collects the records to append. It is used for a single call of
 * {@link PaxosCommitCoordinator#on}.
 */
final class PaxosTransition {

    private final PaxosCommitCoordinator before;
    private final long now;
    private final List<LogRecord.OfTransaction> recordsToAppend = new ArrayList<>();
    private Phase phase;
    private List<Member> members;
    private Ballots ballots;
    private boolean learned;
    private boolean settled;
    private @Nullable AbortReason reason;
    private long decidedAt;
    private Acknowledgements progress;
    private @Nullable RequestRefusal rejection;

    PaxosTransition(PaxosCommitCoordinator state, long now) {
        this.before = state;
        this.now = now;
        phase = state.phase();
        members = state.members();
        ballots = state.ballots();
        learned = state.learned();
        settled = state.settled();
        reason = state.reason();
        decidedAt = state.decidedAt();
        progress = state.progress();
    }

    Step on(CoordinatorEvent event) {
        switch (event) {
            case CoordinatorEvent.Enlisted e -> applyParticipation(Participation.enlist(before, e.member()));
            case CoordinatorEvent.CommitRequested e -> requestCommit(e.branches());
            case CoordinatorEvent.AbortRequested e -> requestAbort(e);
            case CoordinatorEvent.Replied e -> onReply(e.sent(), e.reply());
            case CoordinatorEvent.TimerFired e -> onTimer(e);
            case CoordinatorEvent.InstanceLost e -> {
                if (e.aborts(before)) {
                    abort(e.reason());
                }
            }
            case CoordinatorEvent.ReplicaReplied e -> {
                if (e.request() instanceof AcceptorCall call && e.response() instanceof AcceptorReply reply) {
                    onAcceptorReply(call, reply);
                }
            }
            case CoordinatorEvent.Applied e -> onApplied(e.record(), e.appliedResult(), e.current());
            case CoordinatorEvent.StatusRead e -> onStatusRead(e.status());
            case CoordinatorEvent.Resolved e -> applyCompletion(BranchCompletion.ofOperator(before, e, learned));
        }
        return buildStep();
    }

    private Step buildStep() {
        PaxosCommitCoordinator next = new PaxosCommitCoordinator(
                before.origin(),
                before.place(),
                phase,
                members,
                ballots,
                learned,
                settled,
                reason,
                decidedAt,
                progress);
        return Step.between(before, next, recordsToAppend, rejection);
    }

    // Vote collection.

    private void requestCommit(@Nullable List<CommitMember> branches) {
        if (before.isRecoveringMembers()) {
            rejection = RequestRefusal.ADOPTING;
            return;
        }
        boolean mismatch = branches != null && !CommitMember.haveSameParticipants(branches, members);
        if (branches != null && !mismatch && (phase == Phase.COMMITTING || phase == Phase.ABORTING)) {
            members = withFallbacks(members, branches);
        }
        switch (phase) {
            case ACTIVE -> freeze(branches);
            case PREPARING -> {
                if (mismatch) {
                    abort(BranchMismatch.ofRetry(Objects.requireNonNull(branches), members));
                }
            }
            case DECIDING, COMMITTING, COMMITTED -> rejection = mismatch ? RequestRefusal.BRANCH_MISMATCH : null;
            default -> {}
        }
    }

    /** Restores the fallback endpoints of members that were recovered from the acceptors, which do not store them. */
    private static List<Member> withFallbacks(List<Member> recovered, List<CommitMember> listed) {
        return recovered.stream()
                .map(member -> listed.stream()
                        .filter(branch -> member.fallbackEndpoint() == null
                                && member.participant().equals(branch.participant())
                                && member.endpoint().equals(branch.endpoint()))
                        .findFirst()
                        .map(branch -> member.withFallback(branch.fallbackEndpoint()))
                        .orElse(member))
                .toList();
    }

    private void freeze(@Nullable List<CommitMember> branches) {
        applyParticipation(Participation.freeze(before, branches));
        if (phase != Phase.ACTIVE || rejection != null) {
            return;
        }
        if (members.isEmpty()) {
            // Without members there are no votes for the acceptors. Log the commit and report it once it is applied.
            phase = Phase.DECIDING;
            learn(Outcome.COMMITTED);
        } else {
            phase = Phase.PREPARING;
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
        if (phase == Phase.ACTIVE || phase == Phase.PREPARING) {
            // Once PREPARE has been sent, the member list must stay the same as the one that the acceptors know.
            members = phase == Phase.ACTIVE ? CommitMember.membersToNotify(members, request.branches()) : members;
            abort(request.reason());
        } else if (before.outcome() == Outcome.COMMITTED) {
            rejection = RequestRefusal.ALREADY_COMMITTED;
        }
    }

    private void onTimer(CoordinatorEvent.TimerFired fired) {
        switch (phase) {
            case ACTIVE -> abort(AbortReason.of(AbortReason.Code.TIMEOUT));
            case PREPARING -> abort(fired.reason(members));
            case ABORTING -> {
                if (learned || wasNeverPrepared()) {
                    end(Phase.ABORTED);
                }
            }
            default -> {}
        }
    }

    private void onReply(Message sent, Reply reply) {
        if (before.member(reply.branch()).isEmpty()
                || sent.term() != before.origin().term()) {
            return;
        }
        if (reply instanceof Reply.Voted voted) {
            onVote(voted);
        } else {
            applyCompletion(BranchCompletion.ofReply(before, sent, reply, learned));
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
        } else if (voted.direct()) {
            ballots = ballots.withDirectVote(voted.branch());
        }
    }

    /**
     * Aborts in memory if PREPARE has not been sent. Otherwise starts a ballot, as only the acceptors can decide (Q8).
     */
    private void abort(AbortReason cause) {
        reason = cause;
        if (phase == Phase.PREPARING) {
            propose(1);
        } else {
            members = CommitMember.membersToNotify(members, List.of());

            phase = Phase.ABORTING;
            endWhenAllAcknowledged();
        }
    }

    // Replies from acceptors.

    /** Starts a ballot in the given round or a later one. The ballot may discover that commit was already chosen. */
    private void propose(long round) {
        phase = Phase.DECIDING;
        ballots = ballots.with(new Attempt.ReservingRound(round));
    }

    private void onAcceptorReply(AcceptorCall call, AcceptorReply reply) {
        if (phase != Phase.PREPARING && phase != Phase.DECIDING) {
            return;
        }
        if (reply instanceof AcceptorReply.Rejected rejected) {
            onRejected(rejected);
        } else if (reply instanceof AcceptorReply.Refused refused && phase == Phase.PREPARING) {
            // Another proposer is running a ballot. Run a higher one to determine the outcome.
            propose(refused.promised().roundAbove(before.place().acceptors()));
        } else {
            count(call, reply);
        }
    }

    private void count(AcceptorCall call, AcceptorReply reply) {
        try {
            ballots = ballots.onReply(before.place(), call, reply);
            decideIfChosen();
        } catch (ContradictionException e) {
            throw new ContradictionException(
                    "The acceptors disagree about transaction " + before.id() + ". " + e.getMessage(), e);
        }
    }

    private void onRejected(AcceptorReply.Rejected rejected) {
        switch (rejected.reason()) {
            // If this leader began the transaction, only another leader can have finished and forgotten it.
            case FORGOTTEN -> end(before.origin().term() == before.id().birthTerm() ? Phase.DEPOSED : Phase.EXPIRED);
            case SEALED -> {} // The sealing leader recovers the outcome and writes it to the log.
            case LEARNED -> {} // The outcome is about to be applied here, or another node is the leader.
            case CONTRADICTION ->
                throw new ContradictionException("An acceptor has accepted a conflicting value for transaction "
                        + before.id() + ": " + rejected);
        }
    }

    private void decideIfChosen() {
        Outcome outcome = ballots.tally().outcome();
        if (outcome == null) {
            return;
        }
        if (outcome == Outcome.COMMITTED) {
            members = ballots.registeredMembers(members);
            reason = null;
            phase = Phase.COMMITTING;
        } else {
            members = members.isEmpty() ? ballots.registeredMembers(members) : members;
            // The leader that began a recovered transaction may have aborted it for any reason.
            reason = reason == null ? AbortReason.of(AbortReason.Code.PRESUMED) : reason;
            phase = Phase.ABORTING;
        }
        ballots = ballots.with(null);
        learn(outcome);
    }

    private void learn(Outcome outcome) {
        decidedAt = now;
        recordsToAppend.add(new LogRecord.Learned(
                before.id(), outcome == Outcome.COMMITTED ? members : List.of(), outcome, decidedAt));
    }

    // Results from the log.

    private void onApplied(LogRecord.OfTransaction record, ApplyResult result, @Nullable OpenTransaction current) {
        progress = progress.after(record);
        switch (result) {
            case Known known -> {
                switch (known) {
                    case COMMITTED, ABORTED -> {
                        if (record instanceof LogRecord.Acknowledged) {
                            settled |= phase == Phase.COMMITTED && progress.areAllContainedIn(record);
                        } else {
                            onLearned(known, current);
                        }
                    }
                    case APPLIED -> {
                        if (record instanceof LogRecord.HeuristicReported reported) {
                            progress = progress.withLogged(reported, before);
                            endWhenAllAcknowledged();
                        }
                    }
                    case EXPIRED -> end(Phase.EXPIRED);
                    case SLOT_ELSEWHERE -> end(Phase.DROPPED);
                    case DEAD, ONE_PHASE -> {}
                }
            }
            case ApplyResult.OwnedBy owner -> end(Phase.DEPOSED);
            case ApplyResult.KeyOf other -> end(Phase.DROPPED);
        }
    }

    private void onLearned(ApplyResult known, @Nullable OpenTransaction current) {
        if (learned) {
            return;
        }
        learned = true;
        boolean committed = known == Known.COMMITTED;
        if (committed && current != null && current.members() != null) {
            members = withFallbacks(
                    current.members(), members.stream().map(CommitMember::of).toList());
        }
        if (phase == Phase.DECIDING || phase == Phase.PREPARING) {
            phase = committed ? Phase.COMMITTING : Phase.ABORTING;
        }
        for (HeuristicOutcome heuristic : progress.heuristics()
                .subList(progress.heuristicsLogged(), progress.heuristics().size())) {
            recordsToAppend.add(
                    new LogRecord.HeuristicReported(before.id(), heuristic.participant(), heuristic.kind()));
        }
        endWhenAllAcknowledged();
    }

    private void onStatusRead(TransactionStatus status) {
        switch (status) {
            case TransactionStatus.Finished finished ->
                end(finished.outcome() == Outcome.COMMITTED ? Phase.COMMITTED : Phase.ABORTED);
            case TransactionStatus.Expired expired -> {
                if (phase == Phase.COMMITTING || phase == Phase.DECIDING) {
                    end(phase == Phase.COMMITTING ? Phase.COMMITTED : Phase.EXPIRED);
                }
            }
            case TransactionStatus.Open open -> {
                if (open.transaction().isTerminal()) {
                    onLearned(open.transaction().unchangedResult(), open.transaction());
                }
            }
            case TransactionStatus.Absent absent -> {}
        }
    }

    // Acknowledgements after the decision.

    private void applyCompletion(BranchCompletion completion) {
        boolean changed =
                !completion.progress().equals(progress) || !completion.append().isEmpty();
        rejection = completion.rejection();
        progress = completion.progress();
        recordsToAppend.addAll(completion.append());
        if (changed) {
            endWhenAllAcknowledged();
        }
    }

    /**
     * Completes the transaction once all acknowledgements have arrived. ACKED is written only after LEARNED is applied.
     * A transaction that aborted before PREPARE needs neither record.
     */
    private void endWhenAllAcknowledged() {
        boolean all = members.stream()
                .allMatch(m -> progress.acknowledged().contains(m.participant())
                        || (phase == Phase.ABORTING && m.vote() == Vote.NO));
        if (all && phase == Phase.COMMITTING && learned && progress.isLogged()) {
            phase = Phase.COMMITTED;
            if (members.isEmpty()) {
                settled = true;
            } else {
                recordsToAppend.add(new LogRecord.Acknowledged(before.id(), progress.acknowledged()));
            }
        } else if (all && phase == Phase.ABORTING && (learned || wasNeverPrepared())) {
            end(Phase.ABORTED);
        }
    }

    /**
     * Returns whether an aborting transaction has no outcome chosen by the acceptors, as when it aborted before PREPARE
     * was sent and no member can have voted.
     */
    private boolean wasNeverPrepared() {
        return ballots.tally().outcome() == null;
    }

    private void end(Phase finalPhase) {
        phase = finalPhase;
        settled = true;
    }
}
