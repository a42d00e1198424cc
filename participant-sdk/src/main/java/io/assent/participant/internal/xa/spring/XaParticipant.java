package io.assent.participant.internal.xa.spring;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.state.BranchMember;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LiveMember;
import io.assent.participant.internal.xa.branch.BranchDrain;
import io.assent.participant.internal.xa.branch.BranchRead;
import io.assent.participant.internal.xa.branch.BranchRegistry;
import io.assent.participant.internal.xa.branch.CacheChanges;
import io.assent.participant.internal.xa.branch.IncarnationTracker;
import io.assent.participant.internal.xa.branch.LiveBranch;
import io.assent.participant.internal.xa.branch.ParticipantIdentity;
import io.assent.participant.internal.xa.branch.Rejections;
import io.assent.participant.internal.xa.inspection.KnownCaller;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.participant.Facts;
import io.assent.protocol.participant.Work;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * Gives the Spring integration access to the branches in one of this service's databases. Each database is one
 * participant, which has at most one branch in each distributed transaction. This class admits units of work and
 * queries to that branch, and reports the branch's state. It is thread-safe.
 *
 * <p>A <i>member</i> is the entry that represents the branch in a response or a commit request (see {@link OwnMember}).
 */
public final class XaParticipant {

    private final BranchRegistry branches;
    private final BranchDrain drain;
    private final ParticipantIdentity identity;
    private final IncarnationTracker incarnations;
    private final ResourceBinding binding;
    private final PendingRetries retries = new PendingRetries();

    /**
     * Creates the participant of one database.
     *
     * @param branches the branches that this instance holds
     * @param drain tells whether a new branch may open during a shutdown
     * @param identity the participant's ID and endpoint
     * @param incarnations records which coordinators' transactions the database has taken part in
     * @param binding the application's data source and transaction manager
     */
    public XaParticipant(
            BranchRegistry branches,
            BranchDrain drain,
            ParticipantIdentity identity,
            IncarnationTracker incarnations,
            ResourceBinding binding) {
        this.branches = branches;
        this.drain = drain;
        this.identity = identity;
        this.incarnations = incarnations;
        this.binding = binding;
    }

    String id() {
        return identity.participant();
    }

    BranchDrain drain() {
        return drain;
    }

    /** Records that the initiator was told that this participant's branch commits. */
    void expectCommit(TransactionId transaction) {
        branches.expectCommit(transaction);
    }

    Facts readFacts(TransactionId transaction) {
        return branches.readFacts(transaction);
    }

    ResourceBinding binding() {
        return binding;
    }

    PendingRetries retries() {
        return retries;
    }

    /** Returns this participant's member in the context's transaction, whether or not it has a branch yet. */
    OwnMember memberIn(TransactionContext context) {
        return new OwnMember(context, identity, branches, incarnations);
    }

    /** Returns the transaction manager of the participant's database, if it is known. */
    Optional<PlatformTransactionManager> manager() {
        return binding.manager().get();
    }

    /** Returns whether this is the participant's transaction manager, or the target of its proxy. */
    @SuppressWarnings("ReferenceEquality")
    boolean isManagedBy(PlatformTransactionManager candidate) {
        return manager()
                .filter(bean -> bean == candidate || AopProxyUtils.getSingletonTarget(bean) == candidate)
                .isPresent();
    }

    RequestResources requestResources(PlatformTransactionManager manager) {
        return new RequestResources(manager, binding.orm().get());
    }

    /** Returns the token, call count and state of the transaction's branch, if this instance has work in it. */
    Optional<Work> workIn(TransactionContext context) {
        return context.idIfBegun().flatMap(branches::find).flatMap(LiveBranch::work);
    }

    /** Returns whether the branch's ended units have changed the rows behind a part of the second-level cache. */
    boolean hasChangedCached(TransactionContext context, Object part) {
        return context.idIfBegun()
                .flatMap(branches::find)
                .filter(branch -> branch.endedUnits().haveChangedRowsOf(part))
                .isPresent();
    }

    /** Adds work for the outcome to the transaction's branch, and returns false if this instance has none with work. */
    boolean addToBranch(TransactionContext context, List<TransactionSynchronization> callbacks, CacheChanges changes) {
        return context.idIfBegun()
                .flatMap(branches::find)
                .map(branch -> branch.addForOutcome(callbacks, changes))
                .orElse(false);
    }

    /** Returns whether this or another instance is known to hold a branch of the transaction. */
    boolean hasBranch(TransactionContext context) {
        return workIn(context).isPresent() || memberIn(context).knownToCaller().isPresent();
    }

    /**
     * Lends the branch's connection to a query outside a unit.
     *
     * <p>Returns empty if the query must use the application's pool instead, which is the case if:
     *
     * <ul>
     *   <li>there is no branch with work that the query could see
     *   <li>a caller further up the call chain holds the branch's connection while it waits for this request
     *   <li>Spring is creating a bean, whose queries belong to the application's startup and not to the transaction
     * </ul>
     */
    Optional<BranchRead> beginRead(TransactionContext context) {
        TransactionId transaction = context.idIfBegun().orElse(null);
        OwnMember member = memberIn(context);
        if (transaction == null || member.isCallerWaitingInBranch()) {
            return Optional.empty();
        }
        LiveBranch branch = branches.find(transaction).orElse(null);
        if (branch == null) {
            rejectIfHeldElsewhere(context);
            return Optional.empty();
        }
        Optional<BranchRead> read =
                KnownCaller.BEAN_CREATION.isOnStack() ? Optional.empty() : branch.beginRead(context.deadline());
        if (read.isPresent()) {
            // Even a read enlists a branch that has changes. A retried request may succeed merely by finding the row
            // that an earlier call has written, and the initiator may never have received that call's response.
            branch.work().ifPresent(work -> member.recordUse(branch, work));
        }
        return read;
    }

    /**
     * Lends the branch's connection to a change of the SDK's own. Returns empty unless the initiator itself has worked
     * in the branch, and the branch can still write.
     */
    Optional<BranchRead> beginOwnChange(TransactionContext context) {
        return memberIn(context)
                .recorded()
                .flatMap(_ -> branches.find(context.id()))
                .filter(branch -> branch.work().filter(Work::writing).isPresent())
                .flatMap(branch -> branch.beginRead(context.deadline()));
    }

    /** Throws if this instance does not know its own URL yet, because a branch's member must contain that URL. */
    void requireEndpoint() {
        String _ = identity.endpoint().get();
    }

    /**
     * Admits a unit to the transaction's branch, which is opened if necessary, and records the branch as a member.
     *
     * @param isolation the isolation level of the branch, which applies only to its first unit
     * @throws BranchRefusedException if the branch rejects the work
     */
    void admit(LiveBranch.Unit unit, TransactionContext context, boolean readOnly, Isolation isolation) {
        TransactionId transaction = context.id();
        OwnMember member = memberIn(context);
        // Null unless an earlier unit of the same request or initiator has already recorded the member.
        BranchMember earlier = member.recorded().orElse(null);
        checkCanWork(member, earlier, transaction);
        if (branches.find(transaction).isEmpty()) {
            checkCanOpenBranch(context);
        }
        LiveBranch branch = beginIn(transaction, workRequest(member, earlier, readOnly, isolation), unit, member);
        member.recordUnit(branch);
        boolean isFirstUnit = earlier == null;
        if (isFirstUnit && member.isAskedForEarlyVote()) {
            ContextState.of(context).beforeAnswer(() -> voteEarly(member));
        }
    }

    /**
     * Describes a unit to its branch.
     *
     * @param earlier the member that an earlier unit of the same request or initiator has recorded, or null
     */
    private static LiveBranch.WorkRequest workRequest(
            OwnMember member, @Nullable BranchMember earlier, boolean readOnly, Isolation isolation) {
        TransactionContext context = member.context();
        // As in OwnMember.recordUnit, a request counts as one call, and so does each unit of an initiator.
        boolean countsAsCall = context.isInitiated() || earlier == null;
        boolean writing = !readOnly;
        return new LiveBranch.WorkRequest(
                expectedToken(member, earlier),
                countsAsCall,
                writing,
                context.isInitiated(),
                isolation,
                context.deadline());
    }

    private void voteEarly(OwnMember member) {
        // If a @Branch method has failed and has not been retried, its work has been undone. The branch must then abort
        // first, or it would vote YES without that work.
        retries.abortIfPending(member);
        member.prepareBeforeResponse();
    }

    /**
     * Returns the token (the random identifier) of the branch in which the transaction has already worked, or null if
     * none is known. If the branch in this instance has another token, that work has been lost, as in a restart.
     */
    private static @Nullable String expectedToken(OwnMember member, @Nullable BranchMember earlier) {
        return earlier != null
                ? earlier.member().token()
                : member.knownToCaller().map(LiveMember::token).orElse(null);
    }

    private LiveBranch beginIn(
            TransactionId transaction, LiveBranch.WorkRequest request, LiveBranch.Unit unit, OwnMember member) {
        try {
            return branches.begin(transaction, request, unit);
        } catch (BranchRefusedException e) {
            if (e.type() == ProblemType.NOT_READY) {
                member.recordRejection();
            }
            if (e.type() != ProblemType.BRANCH_LOST) {
                throw e;
            }
            // If this instance knows why the branch is gone, that reason is more useful than "lost".
            throw member.abortReason()
                    .map(reason -> Rejections.rolledBack(transaction, reason))
                    .orElse(e);
        }
    }

    private void checkCanWork(OwnMember member, @Nullable BranchMember earlier, TransactionId transaction) {
        if (earlier != null && earlier.member().vote() == Vote.NO) {
            throw rolledBackEarlier(transaction, member);
        }
        if (member.isCallerWaitingInBranch()) {
            throw Rejections.waitsForItself(transaction, id());
        }
    }

    private static BranchRefusedException rolledBackEarlier(TransactionId transaction, OwnMember member) {
        String reason =
                member.abortReason().map(message -> " (" + message + ")").orElse("");
        String remedy = member.context().isInitiated()
                ? "To continue after a failed NESTED transaction, add @Transactional to the initiating method"
                : "A @Branch method can be retried only by a retry annotation, and not after"
                        + " the database has rolled back the whole branch, as for a deadlock";
        return Rejections.transactionOver(
                transaction, "The branch was rolled back earlier in this call" + reason + ". " + remedy);
    }

    private void checkCanOpenBranch(TransactionContext context) {
        rejectIfHeldElsewhere(context);
        if (!drain.admits(context)) {
            throw new BranchRefusedException(
                    ProblemType.NOT_READY,
                    context.id(),
                    "This instance is shutting down and accepts no new branches. Retry the call on another instance.");
        }
    }

    /** Rejects the call if the caller knows that another instance holds the participant's branch. */
    void rejectIfHeldElsewhere(TransactionContext context) {
        LiveMember live = memberIn(context).knownToCaller().orElse(null);
        String heldAt = live == null ? null : live.endpoint();
        if (live != null && heldAt != null && !heldAt.equals(identity.endpoint().get())) {
            throw branches.isOfOtherDatabase(live.token())
                    ? Rejections.duplicateId(context.id(), id(), heldAt)
                    : Rejections.heldAt(context.id(), heldAt);
        }
    }
}
