package io.assent.participant;

import io.assent.participant.internal.context.WriteWatch;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * The distributed transaction in which the current thread works, either initiated by this service or received with a
 * request.
 *
 * <p>Each incoming request and each invocation of an initiating method has its own context. It is bound to a thread by
 * {@link #bind}, and propagated to other threads by Micrometer's context propagation. This class is thread-safe.
 */
@SuppressWarnings({
    "InlineMeSuggester", // Inlining a deprecated method would make its caller use an internal type.
    "InvalidBlockTag" // Error Prone does not know the standard tag that hides an element.
})
public final class TransactionContext {

    // Like Spring's own transaction, the context belongs to the thread.
    private static final ThreadLocal<@Nullable TransactionContext> CURRENT = new ThreadLocal<>();

    /** A binding that must be closed on the thread that created it. */
    @FunctionalInterface
    public interface Scope extends AutoCloseable {
        @Override
        void close();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    @FunctionalInterface
    public interface Begin extends Supplier<TransactionId> {}

    /** Holds all state, so that this class shows only the operations for applications. */
    final ContextState state;

    TransactionContext(ContextState state) {
        this.state = state;
    }

    /** Returns the context of the current thread, or null if the thread is not in a distributed transaction. */
    public static @Nullable TransactionContext current() {
        return CURRENT.get();
    }

    /** Binds this context to the current thread. Closing the returned scope restores the previous context. */
    public Scope bind() {
        TransactionContext before = CURRENT.get();
        CURRENT.set(this);
        return () -> setCurrent(before);
    }

    /**
     * Unbinds the current thread's context until the returned scope is closed. Requests that the thread sends meanwhile
     * carry no transaction headers.
     */
    public static Scope suspend() {
        TransactionContext before = CURRENT.get();
        CURRENT.remove();
        // On the thread of a circuit breaker, HTTP calls take their transaction from CarriedTransaction instead of
        // CURRENT, so that must be unbound too.
        Scope withoutCarriedTransaction = CarriedTransaction.bind(null);
        // The SDK warns about work in an @Async method that has left its caller's transaction. This work leaves it on
        // purpose, so those warnings do not apply.
        Runnable restoreAsyncMethod = WriteWatch.bindAsyncMethod(null);
        return () -> {
            restoreAsyncMethod.run();
            withoutCarriedTransaction.close();
            setCurrent(before);
        };
    }

    /** Returns the transaction's commit protocol. */
    public Protocol protocol() {
        return state.protocol;
    }

    /**
     * Returns the transaction id. If this service initiates the transaction, the first call begins it and blocks until
     * it has begun.
     *
     * @throws CoordinatorUnavailableException if the transaction could not be begun
     * @throws IllegalTransactionStateException if the initiating method has finished
     */
    public TransactionId id() {
        return state.id();
    }

    /** Returns the transaction id, or empty if the transaction has not begun. */
    public Optional<TransactionId> idIfBegun() {
        return state.idIfBegun();
    }

    /** Returns whether this service initiates the transaction, rather than having received it with a request. */
    public boolean isInitiated() {
        return state.isInitiated();
    }

    /** Returns the transaction's deadline. Until the transaction has begun, this is the full timeout from now. */
    public Deadline deadline() {
        return state.deadline();
    }

    /** Returns the remaining time, which is never negative. Until the transaction has begun, this is the timeout. */
    public Duration timeLeft() {
        return deadline().left();
    }

    /**
     * Marks the transaction rollback-only. Only the first reason is kept.
     *
     * @param message a human-readable message, which becomes the reason for the abort
     */
    public void setRollbackOnly(String message) {
        state.setRollbackOnlyDeliberately(message);
    }

    /** Returns whether this context has been marked rollback-only. */
    public boolean isRollbackOnly() {
        return state.isRollbackOnly();
    }

    /** Returns the reason why the transaction is rollback-only, or empty if it can still commit. */
    public Optional<AbortReason> rollbackOnlyReason() {
        return state.rollbackOnlyReason();
    }

    /**
     * Registers callbacks for the completion of a transaction that this service initiates. They run on the initiating
     * thread, and are lost if the process dies.
     *
     * @throws IllegalTransactionStateException if another service initiates the transaction, or it has ended
     */
    public void registerSynchronization(TransactionSynchronization synchronization) {
        state.registerSynchronization(synchronization);
    }

    static void setCurrent(@Nullable TransactionContext context) {
        CURRENT.set(context);
    }

    // The API ends here. The remaining methods exist so that programs compiled against earlier releases still link.
    // Each forwards to the method of the same name in ContextState, which documents it. The SDK does not call them.

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public static TransactionContext initiated(
            Protocol protocol, Duration timeout, boolean repeatableCalls, Begin begin) {
        return ContextState.initiated(protocol, timeout, repeatableCalls, begin);
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public static TransactionContext received(ReceivedCall call) {
        return ContextState.received(call);
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public Optional<ReceivedCall> receivedCall() {
        return state.receivedCall();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public boolean repeatableCalls() {
        return state.repeatableCalls();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public void setRollbackOnly(AbortReason reason) {
        state.setRollbackOnly(reason);
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public boolean isRollbackDeliberate() {
        return state.isRollbackDeliberate();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public Scope join() {
        return state.join();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public boolean isJoinedOnThisThread() {
        return state.isJoinedOnThisThread();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public void workBegan(String participant) {
        state.workBegan(participant);
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public void workEnded(String participant) {
        state.workEnded(participant);
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public Set<String> waiting() {
        return state.waiting();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public void answered(String host, List<BranchMember> members) {
        state.answered(host, members);
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public void workedLocally(List<BranchMember> members) {
        state.workedLocally(members);
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public Map<String, String> tokensAt(String host) {
        return state.tokensAt(host);
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public List<LiveMember> liveAt(String host) {
        return state.liveAt(host);
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public void reportOwn(BranchMember member) {
        state.reportOwn(member);
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public List<BranchMember> answerMembers() {
        return state.answerMembers();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public List<BranchMember> ownMembers() {
        return state.ownMembers();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public void beforeAnswer(Runnable action) {
        state.beforeAnswer(action);
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public void prepareAnswer() {
        state.prepareAnswer();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public void afterCommit(Runnable action) {
        state.afterCommit(action);
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public void committed() {
        state.committed();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public List<Member> commitMembers() {
        return state.commitMembers();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public Scope beginCall() {
        return state.beginCall();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public void rejectCallsInFlight() {
        state.rejectCallsInFlight();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public boolean isActiveOnThisThread() {
        return state.isActiveOnThisThread();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public List<TransactionSynchronization> synchronizations() {
        return state.synchronizations();
    }

    /**
     * @hidden
     * @deprecated kept for compatibility with earlier releases
     */
    @Deprecated
    public void end() {
        state.end();
    }
}
