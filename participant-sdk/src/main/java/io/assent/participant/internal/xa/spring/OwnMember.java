package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.state.BranchMember;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LiveMember;
import io.assent.participant.internal.state.ReceivedCall;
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
 * Maintains the entry for one of this service's branches in a transaction's list of <em>members</em>, the branches that
 * take part in the commit. Each request or initiating method has its own entry. A called service sends the entry in its
 * response, and an initiator sends it in the commit request.
 *
 * <p>The entry has the branch's vote, if it has been cast, and a count of calls. The initiator adds up the counts that
 * it receives. If that sum differs from the number of calls that the branch has executed, a response was lost, and the
 * branch votes NO (rule L8). The entry is stored in the context, so an instance of this record need not be kept.
 */
record OwnMember(
        TransactionContext context,
        ParticipantIdentity identity,
        BranchRegistry branches,
        IncarnationTracker incarnations) {

    private ContextState state() {
        return ContextState.of(context);
    }

    /** Returns the entry that an earlier unit of this context has recorded. */
    Optional<BranchMember> recorded() {
        return state().ownMembers().stream()
                .filter(member -> member.participant().equals(identity.participant()))
                .findFirst();
    }

    /** Returns the branch as the caller has named it in its request. */
    Optional<LiveMember> knownToCaller() {
        return state().receivedCall().flatMap(call -> call.live(identity.participant()));
    }

    /** Returns whether a direct or indirect caller holds the branch's connection while it waits for this call. */
    boolean isCallerWaitingInBranch() {
        return state().receivedCall()
                .filter(call -> call.waiting().contains(identity.participant()))
                .isPresent();
    }

    /** Returns whether the caller has marked this as its last call here, so that the response is to carry the vote. */
    boolean isAskedForEarlyVote() {
        return context.protocol().allowsShortcuts()
                && state().receivedCall().filter(ReceivedCall::prepareNow).isPresent();
    }

    /**
     * Records a unit that has begun. All units of a received request together count as one call, whereas each unit of
     * an initiator counts as a call of its own.
     */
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
     * Records that the request has used the branch. If the branch may have changes, it is enlisted at the coordinators
     * before the response is sent, so that a lost response cannot hide it from the commit (rule L9).
     */
    void recordUse(LiveBranch branch, Work work) {
        state().incoming().used(identity.member(work, 1, /* vote= */ null).member(), branch.mayHaveChanges());
    }

    /**
     * Records that a unit has only read, so that the unit does not cause an enlistment and the caller can commit
     * without the response. A statement can write although its SQL looks like a read, so this method has an effect only
     * in a request with a safe HTTP method, such as GET.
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

    /**
     * Tries to postpone the abort for a failure until the status of the response is known. Only an optional call can do
     * so, and it needs no abort if it responds with an error.
     *
     * @return whether the abort has been postponed
     */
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
     * Prepares the branch of a called service, and adds its early vote to the response. This method does nothing unless
     * this service's own coordinators are known to have begun the transaction. Without that check, the headers of an
     * unknown sender could prepare a branch that no coordinator decides, and that holds its locks forever.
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

    /**
     * Returns the initiator's own branch without a vote, so that the leader sends it PREPARE. Empty if there is none.
     */
    Optional<BranchMember> leaveToLeader() {
        return context.idIfBegun()
                .flatMap(transaction ->
                        recorded().map(member -> ensureRecoverable(transaction) ? member : member.withVote(Vote.NO)));
    }

    /**
     * Stores which group of coordinators began the transaction, and returns whether that has succeeded. If it has
     * failed, the branch must vote NO, because recovery would not find the branch after a crash.
     */
    private boolean ensureRecoverable(TransactionId transaction) {
        return incarnations.register(transaction);
    }

    /**
     * Prepares the branch and returns its vote. Returns empty if the branch is gone, has a running unit, or is not the
     * one that the entry's token identifies. If the result is NO or empty and the reason is known, this method marks
     * the transaction rollback-only with that reason.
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
