package io.assent.participant;

import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * The transaction in which the current thread works: one that this service begins, or one that came with a request.
 * Bound to a thread by {@link #bind}; it travels to other threads with Micrometer's context propagation. One request of
 * a transaction has one context, and so has one initiator's method. Safe for use by several threads.
 */
public final class TransactionContext {

    // The one thing here that outlives an object: like Spring's own transaction it belongs to the thread.
    private static final ThreadLocal<@Nullable TransactionContext> CURRENT = new ThreadLocal<>();

    /** Takes a binding away on the thread that made it. */
    @FunctionalInterface
    public interface Scope extends AutoCloseable {
        @Override
        void close();
    }

    /** Begins the transaction: called at most once with success. */
    @FunctionalInterface
    public interface Begin extends Supplier<TransactionId> {}

    private final ReentrantLock beginning = new ReentrantLock();
    private final Protocol protocol;
    private final Duration timeout;
    private final boolean repeatableCalls;
    private final @Nullable Begin begin;
    private final @Nullable ReceivedCall call;
    private final ContextBranches branches = new ContextBranches();
    private volatile @Nullable TransactionId id;
    private volatile @Nullable Deadline deadline;
    private volatile @Nullable AbortReason rollbackOnly;
    private final Set<String> working = new ConcurrentSkipListSet<>();
    private final Queue<Runnable> beforeAnswer = new ConcurrentLinkedQueue<>();
    private final Queue<Runnable> afterCommit = new ConcurrentLinkedQueue<>();
    private final List<TransactionSynchronization> synchronizations = new CopyOnWriteArrayList<>();
    private final Queue<Thread> joined = new ConcurrentLinkedQueue<>();
    private final Thread creator = Thread.currentThread();
    private int callsInFlight;
    private volatile boolean deliberate;
    private volatile boolean ended;

    private TransactionContext(
            Protocol protocol,
            Duration timeout,
            boolean repeatableCalls,
            @Nullable Begin begin,
            @Nullable ReceivedCall call) {
        this.protocol = protocol;
        this.timeout = timeout;
        this.repeatableCalls = repeatableCalls;
        this.begin = begin;
        this.call = call;
    }

    /**
     * A transaction that this service begins when its id is first needed.
     *
     * @param timeout of the transaction, counted from its begin
     * @param repeatableCalls whether a call that ended without an answer may be repeated, or left, without harm
     * @param begin begins it at the coordinators; may block and may fail
     */
    public static TransactionContext initiated(
            Protocol protocol, Duration timeout, boolean repeatableCalls, Begin begin) {
        return new TransactionContext(protocol, timeout, repeatableCalls, begin, null);
    }

    /** The transaction that a request carries; its time starts to run now. */
    public static TransactionContext received(ReceivedCall call) {
        TransactionContext context = new TransactionContext(call.protocol(), call.timeLeft(), false, null, call);
        context.id = call.transaction();
        context.deadline = Deadline.in(call.timeLeft());
        return context;
    }

    /** The context of the current thread, or null when it works in no transaction. */
    public static @Nullable TransactionContext current() {
        return CURRENT.get();
    }

    /** Makes this the context of the current thread until the scope is closed; then the one before is there again. */
    public Scope bind() {
        TransactionContext before = CURRENT.get();
        CURRENT.set(this);
        return () -> restore(before);
    }

    static void restore(@Nullable TransactionContext before) {
        if (before == null) {
            CURRENT.remove();
        } else {
            CURRENT.set(before);
        }
    }

    /** The protocol that the transaction runs. */
    public Protocol protocol() {
        return protocol;
    }

    /**
     * The transaction's id. The first call in a transaction that this service initiates begins it, and blocks
     * meanwhile.
     *
     * @throws CoordinatorUnavailableException when it could not be begun
     * @throws IllegalTransactionStateException when the initiator's method has ended
     */
    public TransactionId id() {
        requireNotEnded();
        TransactionId known = id;
        return known != null ? known : beginOnce();
    }

    private void requireNotEnded() {
        if (ended) {
            throw new IllegalTransactionStateException("The transaction " + (id == null ? "" : id + " ")
                    + "has ended for this thread: finish all work before the method that began it returns");
        }
    }

    private TransactionId beginOnce() {
        beginning.lock();
        try {
            TransactionId known = id;
            if (known == null) {
                if (begin == null) {
                    throw new IllegalStateException("A received transaction has its id from the start");
                }
                Deadline atLeast = Deadline.in(timeout);
                known = begin.get();
                deadline = atLeast;
                id = known;
            }
            return known;
        } finally {
            beginning.unlock();
        }
    }

    /** The transaction's id if it has been begun. */
    public Optional<TransactionId> idIfBegun() {
        return Optional.ofNullable(id);
    }

    /** Whether this service begins the transaction, rather than having received it with a request. */
    public boolean isInitiated() {
        return call == null;
    }

    /** What the request's headers said; empty in a transaction that this service initiates. */
    public Optional<ReceivedCall> receivedCall() {
        return Optional.ofNullable(call);
    }

    /** The deadline; that of a transaction not yet begun moves along with the time. */
    public Deadline deadline() {
        Deadline known = deadline;
        return known != null ? known : Deadline.in(timeout);
    }

    /** The time that is left, never negative; the whole time-out while it has not been begun. */
    public Duration timeLeft() {
        return deadline().left();
    }

    /** Whether a call that ended without an answer leaves the transaction as it was. */
    public boolean repeatableCalls() {
        return repeatableCalls;
    }

    /**
     * Makes the transaction one that can only abort. The first reason stays.
     *
     * @param why for people; it becomes the abort's reason
     */
    public synchronized void setRollbackOnly(String why) {
        deliberate = deliberate || rollbackOnly == null;
        setRollbackOnly(new AbortReason(AbortReason.Code.INITIATOR, null, why));
    }

    /** Makes the transaction one that can only abort. The first reason stays. */
    public synchronized void setRollbackOnly(AbortReason reason) {
        if (rollbackOnly == null) {
            rollbackOnly = reason;
        }
    }

    /** Whether the transaction can only abort, as far as this context knows. */
    public boolean isRollbackOnly() {
        return rollbackOnly != null;
    }

    /** Why the transaction can only abort; empty when it can still commit. */
    public Optional<AbortReason> rollbackOnlyReason() {
        return Optional.ofNullable(rollbackOnly);
    }

    /**
     * Whether the transaction was made rollback-only by the very method that began it, with
     * {@link #setRollbackOnly(String)}, so that its abort surprises nobody.
     */
    public boolean isRollbackDeliberate() {
        return deliberate;
    }

    /** Marks work that joins the transaction: if it makes it rollback-only, whoever began it must be told. */
    public Scope join() {
        boolean before = isRollbackOnly();
        Thread thread = Thread.currentThread();
        joined.add(thread);
        return () -> {
            joined.remove(thread);
            if (!before) {
                deliberate = false;
            }
        };
    }

    /** Returns whether this thread is running work that has {@linkplain #join joined} the transaction. */
    public boolean isJoinedOnThisThread() {
        return joined.contains(Thread.currentThread());
    }

    /** Notes that a local transaction has begun in the branch of this participant: it waits for calls made from now on. */
    public void workBegan(String participant) {
        working.add(participant);
    }

    /** Notes that the local transaction in the branch of this participant has ended. */
    public void workEnded(String participant) {
        working.remove(participant);
    }

    /** The participants whose branch is at work here, or at a caller, and cannot go on before a call made now is over. */
    public Set<String> waiting() {
        Set<String> all = new TreeSet<>(working);
        if (call != null) {
            all.addAll(call.waiting());
        }
        return all;
    }

    /**
     * Notes an answer to a business call.
     *
     * @param host scheme and authority that the call was addressed to
     * @param members what its {@code Assent-Branch} field names
     */
    public void answered(String host, List<BranchMember> members) {
        branches.note(members).ifPresent(this::setRollbackOnly);
        branches.noteLive(host, members);
    }

    /** Notes the branches in which the initiating service worked itself. */
    public void workedLocally(List<BranchMember> members) {
        branches.note(members).ifPresent(this::setRollbackOnly);
    }

    /** Token by participant id of the branches that answers from this host have named. */
    public Map<String, String> tokensAt(String host) {
        return liveAt(host).stream().collect(Collectors.toMap(LiveMember::participant, LiveMember::token));
    }

    /** The live branches that answers from this host have named. */
    public List<LiveMember> liveAt(String host) {
        return branches.liveAt(host);
    }

    /**
     * Notes what this request is to answer about a branch of this service; replaces what was noted for the same
     * participant before.
     */
    public void reportOwn(BranchMember member) {
        branches.noteOwn(member);
    }

    /**
     * The members that the answer to this request must name: this service's own and those of the answers that it
     * received while it served the request, one for each participant. When the transaction is rollback-only, the first
     * of them has the vote NO, which makes the initiator abort.
     */
    public List<BranchMember> answerMembers() {
        List<BranchMember> members = branches.all();
        if (isRollbackOnly() && !members.isEmpty()) {
            members.set(0, members.getFirst().withVote(Vote.NO));
        }
        return members;
    }

    /** This service's own members of {@link #answerMembers}, as they were noted. */
    public List<BranchMember> ownMembers() {
        return branches.own();
    }

    /**
     * Has something done once on the request's thread when the answer to the request is about to be written, the last
     * moment for {@link #reportOwn}.
     */
    public void beforeAnswer(Runnable action) {
        beforeAnswer.add(action);
    }

    /** Does what was to be done before the answer, each thing once. */
    public void prepareAnswer() {
        runAll(beforeAnswer);
    }

    /**
     * Has something done when this service has heard that the transaction committed; equal actions are done once. In a
     * transaction that came with a request it never is: another service decides over that.
     */
    public synchronized void afterCommit(Runnable action) {
        if (!afterCommit.contains(action)) {
            afterCommit.add(action);
        }
    }

    /** The transaction has committed: does what was to be done then. */
    public void committed() {
        runAll(afterCommit);
    }

    private static void runAll(Queue<Runnable> actions) {
        for (Runnable action = actions.poll(); action != null; action = actions.poll()) {
            action.run();
        }
    }

    /** The members that the initiator hands over with the commit, with votes where their protocol takes them early. */
    public List<Member> commitMembers() {
        List<Member> members = branches.forCommit();
        return protocol.allowsShortcuts()
                ? members
                : members.stream().map(TransactionContext::withoutPromise).toList();
    }

    /** Who has rolled back tells so in any protocol; what promises to commit is PREPARE's to ask for. */
    private static Member withoutPromise(Member member) {
        return member.vote() == Vote.NO ? member : member.withVote(null);
    }

    /**
     * Registers an outgoing call, which is in flight until the returned scope is closed.
     *
     * @throws IllegalTransactionStateException if the context has ended
     */
    public synchronized Scope beginCall() {
        requireNotEnded();
        callsInFlight++;
        return this::endCall;
    }

    private synchronized void endCall() {
        callsInFlight--;
    }

    /** Marks the transaction rollback-only if a call is in flight, because a commit could miss its work. */
    public synchronized void rejectCallsInFlight() {
        if (callsInFlight > 0 && !repeatableCalls) {
            setRollbackOnly(new AbortReason(
                    AbortReason.Code.INITIATOR,
                    null,
                    "A call on another thread was still in flight when the method finished. Wait for every call"
                            + " before returning, for example with join() or block()"));
        }
    }

    /** Returns whether this thread created the context and has not ended it. */
    public boolean isActiveOnThisThread() {
        return !ended && creator == Thread.currentThread();
    }

    /**
     * Registers callbacks for the completion of a transaction that this service initiates. They run on the initiating
     * thread, and are lost if the process dies.
     *
     * @throws IllegalTransactionStateException if another service initiates the transaction, or it has ended
     */
    public void registerSynchronization(TransactionSynchronization synchronization) {
        requireNotEnded();
        if (!isInitiated()) {
            throw new IllegalTransactionStateException("Another service decides this transaction. Register the callback"
                    + " with TransactionSynchronizationManager in a method with @Branch.");
        }
        synchronizations.add(synchronization);
    }

    /** Returns the registered callbacks, in the order of their registration. */
    public List<TransactionSynchronization> synchronizations() {
        return List.copyOf(synchronizations);
    }

    /** Ends the context. {@link #id} and further calls are rejected, and a call in flight aborts the transaction. */
    public synchronized void end() {
        if (!ended) {
            ended = true;
            rejectCallsInFlight();
        }
    }
}
