package io.assent.participant.internal.branch;

import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionContext.Scope;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.Work;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Provides the unit of work in which an action runs, and rejects callers whose work is not part of a branch. */
public final class ActionUnits {

    private final UnitsOfWork units;
    private final Supplier<Optional<PlatformTransactionManager>> defaultManager;

    /**
     * Creates an instance for one participant.
     *
     * @param defaultManager begins a unit for an initiating method that has no local transaction
     */
    public ActionUnits(UnitsOfWork units, Supplier<Optional<PlatformTransactionManager>> defaultManager) {
        this.units = units;
        this.defaultManager = defaultManager;
    }

    /** A running unit of work whose branch holds the key of its row (F2). */
    public final class WritingUnit {

        private final UnitOfWork unit;

        private WritingUnit(UnitOfWork unit) {
            this.unit = unit;
        }

        /** Returns the ID of the unit's transaction. */
        public TransactionId transaction() {
            return unit.branch().transaction();
        }

        /** Returns the unit's access to its branch. */
        public BranchAccess access() {
            return unit.access();
        }

        /** Makes a call on this thread, outside both the local and the distributed transaction. */
        public @Nullable Object callOutside(Supplier<@Nullable Object> call) {
            TransactionStatus suspension = unit.manager()
                    .getTransaction(new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_NOT_SUPPORTED));
            Scope withoutUnit = units.suspend();
            Scope withoutContext = TransactionContext.suspend();
            try {
                return call.get();
            } finally {
                withoutContext.close();
                withoutUnit.close();
                unit.manager().commit(suspension);
            }
        }
    }

    /**
     * Runs the work in this thread's unit, or in a new one if an initiating method has none.
     *
     * @param action the action's name, for messages
     * @throws IllegalTransactionStateException if the work could not be part of a writing branch
     */
    public @Nullable Object inWritingUnit(String action, Function<WritingUnit, @Nullable Object> work) {
        TransactionContext context = TransactionContext.current();
        if (context == null) {
            throw rejection(
                    action,
                    "outside a distributed transaction",
                    "Run it in a @DistributedTransactional method, or in a @Branch method that one calls.");
        }
        if (!units.mayWork(context)) {
            throw rejection(
                    action,
                    "on a thread that has no access to the branch",
                    "Run it on the thread that handles the request.");
        }
        units.endCompletedUnit();
        if (units.isIndependent()) {
            throw rejection(
                    action,
                    "in work that is independent of the distributed transaction",
                    "Remove REQUIRES_NEW or NOT_SUPPORTED from its callers, or run it before or after that work.");
        }
        if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            throw rejection(action, "in a read-only transaction", "Remove readOnly = true from its callers.");
        }
        return units.isBetweenUnits() ? inNewUnit(action, work) : work.apply(activeUnit(action));
    }

    private WritingUnit activeUnit(String action) {
        return units.active()
                .filter(unit -> unit.hasStarted() && !unit.isCompleted())
                .filter(unit -> unit.branch().work().filter(Work::writing).isPresent())
                .map(WritingUnit::new)
                .orElseThrow(
                        () -> rejection(action, "outside the branch", "Annotate the calling method with @Branch."));
    }

    /** The unit commits even if the work throws, so that the caller decides whether that aborts the transaction. */
    private @Nullable Object inNewUnit(String action, Function<WritingUnit, @Nullable Object> work) {
        PlatformTransactionManager manager = defaultManager
                .get()
                .orElseThrow(() -> rejection(
                        action,
                        "without a default transaction manager",
                        "Run it in a @Transactional method that names the manager of the participant's database."));
        TransactionStatus status = manager.getTransaction(TransactionDefinition.withDefaults());
        try {
            return work.apply(activeUnit(action));
        } finally {
            manager.commit(status);
        }
    }

    private static IllegalTransactionStateException rejection(String action, String circumstance, String remedy) {
        return new IllegalTransactionStateException(
                "The action \"" + action + "\" cannot run " + circumstance + ". " + remedy);
    }
}
