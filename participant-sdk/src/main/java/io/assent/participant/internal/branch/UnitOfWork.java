package io.assent.participant.internal.branch;

import io.assent.participant.ResourceBranch;
import io.assent.participant.TransactionContext;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * One Spring transaction that works in a branch. It belongs to a {@code @Branch} method, or to any transactional method
 * inside {@code @DistributedTransactional}.
 *
 * <p>An instance is confined to its thread, except for {@link #cancel}.
 */
final class UnitOfWork implements LiveBranch.Unit {

    /** The maximum length of a failure description, since one message may carry many of them. */
    private static final int TROUBLE_LIMIT = 500;

    private final TransactionContext context;
    private final LiveBranch branch;
    private final PlatformTransactionManager manager;
    private final ResourceBranch resource;
    private final BranchAccess access;
    private final List<TransactionSynchronization> kept = new ArrayList<>();
    private @Nullable TransactionExecution execution;
    private String managerName = "";
    private boolean suspended;
    private boolean advised;
    private boolean completed;
    private boolean completedWell;
    private boolean undone;
    private @Nullable String failure;

    UnitOfWork(
            TransactionContext context,
            PlatformTransactionManager manager,
            LiveBranch branch,
            ResourceBranch resource,
            BranchAccess access) {
        this.context = context;
        this.branch = branch;
        this.manager = manager;
        this.resource = resource;
        this.access = access;
    }

    TransactionContext context() {
        return context;
    }

    LiveBranch branch() {
        return branch;
    }

    /** Returns the transaction manager that runs the unit's Spring transaction. */
    PlatformTransactionManager manager() {
        return manager;
    }

    BranchAccess access() {
        return access;
    }

    /** Returns whether Spring has suspended the unit, so that the current work is not part of the branch. */
    boolean isSuspended() {
        return suspended;
    }

    void setSuspended(boolean nowSuspended) {
        suspended = nowSuspended;
    }

    /**
     * Associates the unit with its Spring transaction.
     *
     * @param name the bean name of the transaction manager
     */
    void startAs(TransactionExecution transaction, String name) {
        execution = transaction;
        managerName = name;
    }

    /** Returns the bean name of the transaction manager, which is set once the Spring transaction has begun. */
    String managerName() {
        return managerName;
    }

    /** Returns whether the given Spring transaction is the unit's own, rather than one inside it. */
    boolean is(TransactionExecution transaction) {
        return execution == transaction;
    }

    /** Returns whether the Spring transaction has begun. */
    boolean hasStarted() {
        return execution != null;
    }

    /**
     * Marks the unit as owned by a {@code @Branch} method, whose advice ends it.
     */
    void advise() {
        advised = true;
    }

    /**
     * Returns whether a {@code @Branch} method ends the unit. Otherwise it ends with its Spring transaction.
     */
    boolean isAdvised() {
        return advised;
    }

    /** Records that the Spring transaction has ended, and whether it committed. */
    void complete(boolean committed) {
        completed = true;
        completedWell = committed;
    }

    /** Returns whether the Spring transaction has ended. */
    boolean isCompleted() {
        return completed;
    }

    /** Undoes the work of a failed attempt, and returns whether the branch can take another one. */
    boolean undo() {
        undone = !completedWell && access.undoAttempt();
        return undone;
    }

    /** Returns whether the Spring transaction has completed successfully, so that its work may commit. */
    boolean isCompletedWell() {
        return completedWell;
    }

    /** Records the exception that the unit's method threw. */
    void failed(Throwable thrown) {
        failure = thrown.toString();
    }

    /** Keeps callbacks until the outcome is known. */
    void keep(List<TransactionSynchronization> callbacks) {
        kept.addAll(callbacks);
    }

    /**
     * Ends the unit. If all of its work is in the branch, the branch takes over its callbacks.
     *
     * @return whether the branch can still commit
     */
    boolean end() {
        access.end();
        boolean whole = (completedWell || undone)
                && access.violation() == null
                && (access.error() == null || resource.isIntact());
        return whole ? branch.end(null, undone ? List.of() : handOver()) : branch.end(trouble(), List.of());
    }

    private String trouble() {
        String violation = completedWell ? access.violation() : null;
        String seen = violation != null ? violation : failure != null ? failure : access.error();
        String words = seen != null ? seen : "the local Spring transaction was rolled back";
        return words.length() > TROUBLE_LIMIT ? words.substring(0, TROUBLE_LIMIT) + "..." : words;
    }

    /** Removes and returns the retained callbacks, so that each runs only once. */
    List<TransactionSynchronization> handOver() {
        List<TransactionSynchronization> callbacks = List.copyOf(kept);
        kept.clear();
        return callbacks;
    }

    @Override
    public void cancel() {
        access.cancel();
    }
}
