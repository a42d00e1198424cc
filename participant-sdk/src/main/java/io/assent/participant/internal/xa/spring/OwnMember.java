package io.assent.participant.internal.xa.spring;

import io.assent.participant.BranchMember;
import io.assent.participant.ContextState;
import io.assent.participant.LiveMember;
import io.assent.participant.ReceivedCall;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.xa.branch.BranchRegistry;
import io.assent.participant.internal.xa.branch.IncarnationTracker;
import io.assent.participant.internal.xa.branch.LiveBranch;
import io.assent.participant.internal.xa.branch.ParticipantIdentity;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.participant.Work;
import java.util.Optional;

/**
 * Keeps the entry that one of this service's branches has in the transaction's list of <em>members</em>, as seen by one
 * request or initiating method. A called service sends the entry in its response, and an initiator in its commit request.
 *
 * <p>The entry has the branch's vote, if it has been cast, and a count of calls. If the initiator's count differs from
 * the branch's, a response was lost, and the branch votes NO (rule L8). The entry is stored in the context, so an
 * instance need not be kept.
 */
record OwnMember(
        TransactionContext context,
        ParticipantIdentity identity,
        BranchRegistry branches,
        IncarnationTracker incarnations) {

    private ContextState state() {
        return ContextState.of(context);
    }

    /** Returns the member that an earlier unit of this context has recorded. */
    Optional<BranchMember> recorded() {
        return state().ownMembers().stream()
                .filter(member -> member.participant().equals(identity.participant()))
                .findFirst();
    }

    /** Returns the branch as the caller has named it in its request. */
    Optional<LiveMember> knownToCaller() {
        return state().receivedCall().flatMap(call -> call.live(identity.participant()));
    }

    /** Returns whether a caller further up waits for this call inside the branch, and so holds its connection. */
    boolean isCallerWaitingInBranch() {
        return state().receivedCall()
                .filter(call -> call.waiting().contains(identity.participant()))
                .isPresent();
    }

    /** Returns whether this is the transaction's last call, whose response is to carry the branch's vote. */
    boolean isAskedForEarlyVote() {
        return context.protocol().allowsShortcuts()
                && state().receivedCall().filter(ReceivedCall::prepareNow).isPresent();
    }

    /** Records a unit that has begun. A request counts as one call, and so does each unit of an initiator. */
    void recordUnit(LiveBranch branch) {
        state().workBegan(identity.participant());
        Work work = branch.work()
                .orElseThrow(() -> new IllegalStateException("A branch with a running unit of work must be open"));
        int earlierCalls =
                context.isInitiated() ? recorded().map(BranchMember::seen).orElse(0) : 0;
        state().reportOwn(identity.member(work, earlierCalls + 1, /* vote= */ null));
        recordUse(branch, work);
    }

    /**
     * Records that the response may depend on the branch's changes. The branch is then enlisted at the coordinators
     * before the response is sent, so that a lost response cannot hide it from the commit (rule L9).
     */
    void recordUse(LiveBranch branch, Work work) {
        state().incoming().used(identity.member(work, 1, /* vote= */ null).member(), branch.mayHaveChanges());
    }

    /**
     * Records that a unit has only read, so that it does not cause an enlistment. The caller can then commit without the
     * response. SQL does not reveal every write, so this applies only to a request with a safe method, such as GET.
     */
    void recordOnlyRead(LiveBranch branch) {
        if (state().incoming().isQuery()) {
            branch.unitHasOnlyRead();
            branch.work().ifPresent(work -> recordUse(branch, work));
        }
    }

    /** Records a NO vote for work that could not begin, even if there is no branch. */
    void recordRejection() {
        state().reportOwn(recorded().map(member -> member.withVote(Vote.NO)).orElseGet(identity::memberVotingNo));
        setRollbackOnly("the participant could not accept the work");
    }

    /** Records a NO vote, and marks the transaction rollback-only. */
    void voteNo(String message) {
        recorded().ifPresent(member -> state().reportOwn(member.withVote(Vote.NO)));
        setRollbackOnly(message);
    }

    /** Marks the transaction rollback-only, in this participant's name. */
    void setRollbackOnly(String message) {
        state().setRollbackOnly(reason(message));
    }

    /** Returns whether the request is optional, and has postponed this failure until its response. */
    boolean deferAbort(String message) {
        return state().incoming().deferAbort(reason(message));
    }

    private AbortReason reason(String message) {
        return new AbortReason(AbortReason.Code.VOTE_NO, identity.participant(), message);
    }

    /** Returns why the branch has been rolled back, including the database's message, if that is known. */
    Optional<String> abortReason() {
        return context.idIfBegun().flatMap(branches::abortReason);
    }

    /**
     * Prepares the branch of a called service, and adds its early vote to the response. It gives no vote unless this
     * service's own coordinators are known to have begun the transaction. Otherwise the headers of an unknown sender
     * could make a prepared branch hold its locks forever.
     */
    void prepareBeforeResponse() {
        BranchMember member = recorded().orElse(null);
        if (member != null && member.member().vote() == null) {
            context.idIfBegun()
                    .filter(incarnations::isKnown)
                    .flatMap(transaction -> prepare(transaction, member))
                    .ifPresent(vote -> state().reportOwn(member.withVote(vote)));
        }
    }

    /** Prepares the initiator's own branch, and returns it with its vote. Returns empty if there is no branch. */
    Optional<BranchMember> prepareForCommit() {
        TransactionId transaction = context.idIfBegun().orElse(null);
        BranchMember member = recorded().orElse(null);
        if (transaction == null || member == null) {
            return Optional.empty();
        }
        Optional<Vote> vote = ensureRecoverable(transaction) ? prepare(transaction, member) : Optional.empty();
        return Optional.of(member.withVote(vote.orElse(Vote.NO)));
    }

    /** Returns the initiator's own branch without a vote, so that the leader sends it PREPARE. Empty if there is none. */
    Optional<BranchMember> leaveToLeader() {
        return context.idIfBegun()
                .flatMap(transaction ->
                        recorded().map(member -> ensureRecoverable(transaction) ? member : member.withVote(Vote.NO)));
    }

    /**
     * Stores which group of coordinators began the transaction, and returns whether that has succeeded. Otherwise the
     * branch must vote NO, because recovery would not find it after a crash.
     */
    private boolean ensureRecoverable(TransactionId transaction) {
        return incarnations.register(transaction);
    }

    /**
     * Prepares the branch and returns its vote, or empty if the branch is gone, has another token or has a running
     * unit. If it cannot commit for a known reason, the transaction is marked rollback-only with that reason.
     */
    private Optional<Vote> prepare(TransactionId transaction, BranchMember member) {
        Optional<Vote> vote = branches.find(transaction)
                .flatMap(branch -> branch.vote(member.member().token()));
        if (vote.orElse(Vote.NO) == Vote.NO) {
            abortReason().ifPresent(this::setRollbackOnly);
        }
        return vote;
    }

    /** Rolls back the branch, prepared or not, if this context has worked in it. */
    void rollBack() {
        if (recorded().isPresent()) {
            context.idIfBegun().ifPresent(branches::abort);
        }
    }
}
