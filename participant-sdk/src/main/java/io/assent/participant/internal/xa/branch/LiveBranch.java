package io.assent.participant.internal.xa.branch;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.Deadline;
import io.assent.participant.ResourceBranch;
import io.assent.participant.internal.advice.ThrowingCall;
import io.assent.participant.internal.concurrent.Interrupts;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchAction;
import io.assent.protocol.participant.BranchCondition;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.BranchStep;
import io.assent.protocol.participant.ParticipantBranch;
import io.assent.protocol.participant.PendingOperation;
import io.assent.protocol.participant.Work;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * One transaction's branch in this instance, from its first use until it has committed or rolled back.
 *
 * <p>The pure state machine {@link ParticipantBranch} makes the protocol's decisions. The application, coordinators'
 * messages and recovery each give this class an event. {@link #perform} passes it to the state machine under the
 * branch's lock, and executes the resulting actions on the resource, which is the database.
 *
 * <p>The application uses the branch in <i>units of work</i>, which are local transactions such as a {@code @Branch}
 * method, and between them in {@linkplain BranchRead reads}. They take turns. A unit runs without the lock, so messages
 * are accepted meanwhile, and the deadline can end a unit whose thread is stuck (rule P15).
 *
 * <p>The authoritative state is in the resource, so the registry <i>drops</i> this object as soon as it holds nothing
 * else.
 */
public final class LiveBranch {

    private static final Logger LOG = LoggerFactory.getLogger(LiveBranch.class);

    private final TransactionId transaction;
    private final ResourceBranch resource;
    private final ResourceOperations operations;
    private final BranchCollaborators collaborators;
    private final BranchLock lock;
    private final BranchTimers timers;
    private final EndedUnits endedUnits;

    /** The protocol's state. Written under the lock, and volatile so that readers do not wait for the resource. */
    private volatile ParticipantBranch state;

    /** The isolation level that the latest unit has requested, with which the branch is opened. */
    private Isolation isolation = Isolation.DEFAULT;

    /** Whether the registry has removed this object. A thread that still has it must look the branch up again. */
    private boolean dropped;

    private volatile Standing standing = Standing.CALLED;
    private volatile boolean mayHaveChanges;
    private volatile boolean hadChangesBeforeUnit;

    /** The running unit of work, if any. */
    private @Nullable Unit unit;

    /** Cancels the call that a read is making, if any. That call holds the lock. */
    private volatile @Nullable Runnable cancelRead;

    /** The pending reply to a message that the state machine can handle only after the unit has ended. */
    private @Nullable CompletableFuture<Optional<Reply>> pendingReply;

    /** How the initiator knows of the branch. If it may not, the branch can become an orphan (rule P12). */
    private enum Standing {
        /** The initiator learns of the branch from a response, which may be lost. */
        CALLED,
        /** The same, and the branch was prepared for that response, without a message from a coordinator. */
        VOTED_EARLY,
        /** This service is the initiator, and has worked in the branch itself. This standing is final. */
        OWN
    }

    /** A unit of work that runs in the branch. */
    public interface Unit {

        /** Called under the branch's lock once the unit may work on the resource. */
        void admittedTo(LiveBranch branch, ResourceBranch resource);

        /** Requests cancellation of the unit. May be called from any thread. */
        void cancel();

        /** Closes the unit's connection from another thread, because the deadline has passed. */
        void disconnect();
    }

    /**
     * The parameters of a request to work in a branch.
     *
     * @param token the token of the branch that the request expects, or null if it knows none
     * @param newCall whether the unit adds to the count of calls that PREPARE verifies (rule L8), as a request's first
     *     unit and each unit of an initiator do
     * @param byInitiator whether the work belongs to the initiator itself, rather than to a call that it has made
     */
    public record WorkRequest(
            @Nullable String token,
            boolean newCall,
            boolean writing,
            boolean byInitiator,
            Isolation isolation,
            Deadline deadline) {}

    LiveBranch(
            ParticipantBranch state,
            ResourceOperations operations,
            BranchTimers timers,
            EndedUnits endedUnits,
            BranchCollaborators collaborators) {
        this.transaction = state.transaction();
        this.state = state;
        this.resource = operations.resource();
        this.operations = operations;
        this.lock = new BranchLock(transaction);
        this.timers = timers;
        this.endedUnits = endedUnits;
        this.collaborators = collaborators;
    }

    public TransactionId transaction() {
        return transaction;
    }

    /** Returns the item that identifies this branch in an outcome lookup. */
    LookupRequest.Item lookupItem() {
        return new LookupRequest.Item(transaction.toString(), state.participant());
    }

    /** Returns the branch's live or prepared work, or empty if there is none or it is unknown. */
    public Optional<Work> work() {
        return Optional.ofNullable(state.work());
    }

    /** Returns whether the branch is prepared and does not know its outcome. */
    boolean isInDoubt() {
        return state.isInDoubt();
    }

    BranchTimers timers() {
        return timers;
    }

    /** Returns whether the initiator may know nothing of the branch's unprepared work, or of its early vote. */
    boolean mayBeOrphaned() {
        boolean undecided = state.condition() instanceof BranchCondition.Working || hasOpenEarlyVote();
        return !isOwn() && undecided && canCommit();
    }

    private boolean hasOpenEarlyVote() {
        return standing == Standing.VOTED_EARLY
                && isInDoubt()
                && !timers.deadline().isOver();
    }

    /** The state machine records an explanation as soon as the branch must roll back. */
    private boolean canCommit() {
        return state.explanation() == null;
    }

    /** Returns whether this service has worked in the branch as the transaction's initiator. */
    boolean isOwn() {
        return standing == Standing.OWN;
    }

    /** Returns whether a unit has begun that is neither declared read-only nor known to have only read. */
    public boolean mayHaveChanges() {
        return mayHaveChanges;
    }

    /** Records that the running unit, which is about to end, has changed nothing. */
    public void unitHasOnlyRead() {
        mayHaveChanges = hadChangesBeforeUnit;
    }

    public EndedUnits endedUnits() {
        return endedUnits;
    }

    /** Runs the work under the branch's lock, and then drops the branch if it is no longer needed. */
    <T extends @Nullable Object> T withLock(Supplier<T> work) {
        lock.lock(this::cancelOverdueRead);
        try {
            return work.get();
        } finally {
            if (!dropped && holdsNothing()) {
                dropped = true;
                collaborators.onDropped().accept(this);
            }
            lock.unlock();
        }
    }

    private void runWithLock(Runnable work) {
        this.<@Nullable Void>withLock(() -> {
            work.run();
            return null;
        });
    }

    private boolean holdsNothing() {
        return unit == null && pendingReply == null && state.mayBeDropped();
    }

    /** A read holds the lock during its statement, so a stuck one would keep the deadline from ending the branch. */
    private void cancelOverdueRead() {
        Runnable cancel = cancelRead;
        if (cancel != null && timers.deadline().isOver()) {
            cancel.run();
        }
    }

    /**
     * Begins a unit of work, after waiting for any running unit to end.
     *
     * @return false if this branch has been dropped and must be looked up again
     * @throws BranchRefusedException if the state machine rejects the work, or the deadline expires while another unit
     *     runs
     */
    boolean begin(WorkRequest request, Unit next) {
        return withLock(() -> {
            lock.awaitTurn(this::isBusy, request.deadline());
            if (dropped) {
                return false;
            }
            timers.setDeadline(request.deadline());
            isolation = request.isolation();
            if (request.byInitiator()) {
                standing = Standing.OWN;
            }
            if (request.deadline().isOver()) {
                perform(new BranchEvent.DeadlinePassed());
            }
            BranchAction response =
                    perform(new BranchEvent.WorkRequested(request.token(), request.newCall(), request.writing()));
            if (response instanceof BranchAction.RefuseWork rejection) {
                throw Rejections.of(
                        rejection.reason(), transaction, request.deadline().isOver(), resource);
            }
            hadChangesBeforeUnit = mayHaveChanges;
            mayHaveChanges = mayHaveChanges || request.writing();
            next.admittedTo(this, resource);
            unit = next;
            return true;
        });
    }

    /** Returns whether a unit or another thread's read is using the branch. */
    private boolean isBusy() {
        return !dropped && (work().filter(Work::running).isPresent() || lock.isReadByOtherThread());
    }

    /**
     * Begins a read, once the running unit has ended.
     *
     * @return the read, or empty if the branch has no work to see
     * @throws BranchRefusedException if the branch is prepared, so that its work cannot be read
     */
    public Optional<BranchRead> beginRead(Deadline until) {
        return withLock(() -> {
            lock.awaitTurn(this::isBusy, until);
            if (state.isInDoubt()) {
                throw Rejections.unreadable(transaction);
            }
            if (dropped || !(state.condition() instanceof BranchCondition.Working working)) {
                return Optional.empty();
            }
            lock.readBegan();
            return Optional.of(
                    new BranchRead(this, resource.connection(), working.work().token()));
        });
    }

    /** Returns whether the branch with this token still accepts work. */
    boolean isWorking(@Nullable String token) {
        return state.condition() instanceof BranchCondition.Working working
                && Objects.equals(token, working.work().token());
    }

    /** Makes a call for an open read. Another thread runs {@code cancel} if the call outlasts the deadline. */
    @Nullable
    Object read(@Nullable String token, ThrowingCall call, Runnable cancel) throws Throwable {
        lock.lock(this::cancelOverdueRead);
        try {
            if (!isWorking(token)) {
                throw state.isInDoubt()
                        ? Rejections.unreadable(transaction)
                        : Rejections.transactionOver(transaction, "The branch ended while a query was using it");
            }
            cancelRead = cancel;
            return call.run();
        } finally {
            cancelRead = null;
            lock.unlock();
        }
    }

    /** Runs the action and ends a read. */
    void endRead(Runnable action) {
        runWithLock(() -> {
            lock.readEnded();
            action.run();
        });
    }

    /**
     * Ends the running unit of work, and processes any message that was waiting for it.
     *
     * @param failure a description of why the branch lacks some of the unit's work, or null if it has all of it
     * @param callbacks the unit's callbacks, which run once the outcome is known
     * @return whether the branch can still commit; it may already be prepared
     */
    public boolean end(@Nullable String failure, List<TransactionSynchronization> callbacks, CacheChanges changes) {
        return withLock(() -> {
            endedUnits.add(callbacks, changes);
            if (unit == null) { // The deadline has ended it.
                completeUnitsIfOver();
                return false;
            }
            unit = null;
            perform(new BranchEvent.UnitEnded(failure == null, failure));
            return canCommit();
        });
    }

    /**
     * Processes a message.
     *
     * @return a future for the reply, which is empty if the message gets none; or null if this branch has been
     *     dropped
     */
    @Nullable
    CompletableFuture<Optional<Reply>> receive(Message message) {
        return this.<@Nullable CompletableFuture<Optional<Reply>>>withLock(() -> {
            if (dropped) {
                return null;
            }
            PendingOperation before = state.operation();
            BranchAction response = perform(new BranchEvent.MessageReceived(message));
            PendingOperation now = state.operation();
            boolean messageWaitsForUnit = now != null && now.awaitsUnit() && !now.equals(before);
            if (!messageWaitsForUnit) {
                return CompletableFuture.completedFuture(replyIn(response));
            }
            if (pendingReply != null) {
                pendingReply.complete(Optional.empty()); // This message has superseded an earlier one.
            }
            pendingReply = new CompletableFuture<>();
            return pendingReply;
        });
    }

    private static Optional<Reply> replyIn(@Nullable BranchAction response) {
        return response instanceof BranchAction.Reply reply ? Optional.of(reply.reply()) : Optional.empty();
    }

    /**
     * Prepares the branch for an early vote in a call's response, or for the initiator.
     *
     * @param token the token of the expected branch
     * @return the vote, or empty if the token does not match or a unit is running
     */
    public Optional<Vote> vote(@Nullable String token) {
        return withLock(() -> {
            Work work = state.work();
            if (work == null || work.running() || !Objects.equals(token, work.token())) {
                return Optional.empty();
            }
            if (standing == Standing.CALLED) {
                standing = Standing.VOTED_EARLY;
            }
            BranchAction response = perform(new BranchEvent.VoteRequested());
            return Optional.of(response instanceof BranchAction.ReportVote reported ? reported.vote() : Vote.NO);
        });
    }

    /** Processes an event that needs no reply. */
    void dispatch(BranchEvent event) {
        runWithLock(() -> {
            if (!dropped) {
                perform(event);
            }
        });
    }

    /** Records that the resource lists the branch as prepared. If that is new, an outcome lookup is due at once. */
    void foundPrepared() {
        boolean wasInDoubt = isInDoubt();
        // The event is created under the lock, because it depends on the result of a prepare that may still be running.
        runWithLock(() -> {
            if (!dropped) {
                perform(resource.foundPrepared());
            }
        });
        if (!wasInDoubt && isInDoubt()) {
            timers.makeLookupDue();
        }
    }

    /** Returns the event that the passage of time has caused, if there is one. */
    Optional<BranchEvent> dueEvent() {
        return timers.dueEvent(state);
    }

    /**
     * Processes an event to completion, feeding the result of each action back as the next event.
     *
     * @return the state machine's response to the source of the event, or null if there is none
     */
    private @Nullable BranchAction perform(BranchEvent first) {
        ParticipantBranch before = state;
        BranchAction response = null;
        for (BranchEvent event = first; event != null; ) {
            BranchStep step = collaborators.readOnlyVotes().on(state, event, ParticipantBranch::on);
            BranchLog.record(state, event, step);
            state = step.next();
            if (state.isInDoubt()) {
                endedUnits.branchIsInDoubt();
            }
            event = null;
            for (BranchAction action : step.actions()) {
                switch (action) {
                    case BranchAction.Reporting reporting -> event = execute(reporting);
                    case BranchAction.RefuseWork rejection -> response = rejection;
                    case BranchAction.ReportVote vote -> response = vote;
                    case BranchAction.Reply reply -> response = reply;
                    case BranchAction.GrantWork grant -> {}
                    case BranchAction.CancelUnit cancel -> cancelUnit();
                    case BranchAction.DisconnectUnit disconnect -> disconnectUnit();
                    case BranchAction.QueryPeers inquiry -> inquire(inquiry);
                    case BranchAction.ReportNotice report ->
                        collaborators.notices().record(transaction, report.notice());
                }
            }
        }
        timers.stateChanged(before, state);
        collaborators.recentAborts().record(state, response);
        // Before the reply, so that whoever learns of the commit finds no obsolete entry in a cache.
        completeUnitsIfOver();
        if (pendingReply != null && unit == null) {
            pendingReply.complete(replyIn(response));
            pendingReply = null;
        }
        return response;
    }

    private BranchEvent execute(BranchAction.Reporting action) {
        if (!canCommit() && lock.isReadByOtherThread()) {
            resource.preventReuse(); // That thread may still fetch the rows of an open result.
        }
        Supplier<BranchEvent> operation = () -> operations.execute(action, isolation, timers.deadline());
        // An interrupt may prevent new work, but must not break off a prepare, commit or rollback.
        return action instanceof BranchAction.BeginWork ? operation.get() : Interrupts.postponed(operation);
    }

    private void completeUnitsIfOver() {
        if (!state.isInDoubt() && state.work() == null) {
            endedUnits.complete(state);
        }
    }

    private void disconnectUnit() {
        LOG.warn("Rolling back a branch whose method is still running at the deadline: transaction={}", transaction);
        Objects.requireNonNull(unit).disconnect();
        unit = null;
    }

    private void cancelUnit() {
        if (unit != null) {
            unit.cancel();
        }
    }

    /** Sends inquiries to peers. Their replies arrive later as events. */
    private void inquire(BranchAction.QueryPeers inquiry) {
        long term = inquiry.term();
        for (Member peer : inquiry.peers()) {
            Message.Inquire message =
                    new Message.Inquire(transaction, peer.participant(), term, /* fence= */ false, state.participant());
            collaborators.peers().inquire(peer, message, reply -> dispatch(new BranchEvent.PeerReplied(term, reply)));
        }
    }
}
