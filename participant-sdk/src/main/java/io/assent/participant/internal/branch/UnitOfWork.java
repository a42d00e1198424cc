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
 * One Spring transaction that works in a branch, on one thread: from a method annotated with {@code @Branch}, or from
 * any method with a transaction inside {@code @DistributedTransactional}. Used by its thread only, but for
 * {@link #cancel}.
 */
final class UnitOfWork implements LiveBranch.Unit {

    /** Longer words would crowd a message that carries many. */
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

    /** The transaction manager whose transaction the unit is. */
    PlatformTransactionManager manager() {
        return manager;
    }

    BranchAccess access() {
        return access;
    }

    /** Whether Spring has suspended it, so that what runs now is not part of the branch. */
    boolean isSuspended() {
        return suspended;
    }

    void setSuspended(boolean nowSuspended) {
        suspended = nowSuspended;
    }

    /**
     * This Spring transaction is the unit.
     *
     * @param name bean name of its manager
     */
    void startAs(TransactionExecution transaction, String name) {
        execution = transaction;
        managerName = name;
    }

    /** Bean name of its transaction manager, once Spring's transaction has begun. */
    String managerName() {
        return managerName;
    }

    /** Whether this Spring transaction is the unit, and not one inside of it. */
    boolean is(TransactionExecution transaction) {
        return execution == transaction;
    }

    /** Whether Spring's transaction has begun. */
    boolean hasStarted() {
        return execution != null;
    }

    /** The unit belongs to a method with {@code @Branch}, which ends it. */
    void advise() {
        advised = true;
    }

    /** Whether a method with {@code @Branch} ends it; otherwise it ends with its Spring transaction. */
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

    /** Whether Spring's transaction has ended, and its work may commit. */
    boolean isCompletedWell() {
        return completedWell;
    }

    /** Its method threw this. */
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
        String words = seen != null ? seen : "Spring rolled its transaction back";
        return words.length() > TROUBLE_LIMIT ? words.substring(0, TROUBLE_LIMIT) + "..." : words;
    }

    /** Hands the kept callbacks over to who will run them: each is run once. */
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
