package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.TransactionContext.Scope;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.xa.inspection.KnownCaller;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;

/**
 * Decides what becomes of a Spring transaction that one transaction manager is about to begin. It can be the transaction
 * of a unit that {@code @Branch} has already begun, become a new unit, stay outside the branch, or be rejected.
 *
 * <p>The decision has two steps, because Spring announces a transaction before it reveals its definition: {@link #announce},
 * and then {@link #beginUnitIfInBranch} or {@link #beginIndependentWork}.
 *
 * @param name the bean name of the manager
 */
record UnitStarter(String name, PlatformTransactionManager manager, UnitOfWorkTracker units) {

    /** The result of the first step. */
    enum Announcement {
        /** The transaction needs no new unit, whatever its definition. */
        SETTLED,
        /** Its propagation and isolation level decide. */
        NEEDS_DEFINITION
    }

    Announcement announce(TransactionExecution transaction) {
        if (transaction.isNested() || units.position() == WorkPosition.INDEPENDENT) {
            return Announcement.SETTLED; // A savepoint in an existing transaction, or deliberately independent work.
        }
        units.endCompletedUnit();
        UnitOfWork unit = units.current().orElse(null);
        if (unit != null && !isDirectlyInsideOtherParticipant()) {
            beginInUnit(unit, transaction);
            return Announcement.SETTLED;
        }
        return needsDefinition() ? Announcement.NEEDS_DEFINITION : Announcement.SETTLED;
    }

    /** Starts the transaction of a {@code @Branch} method's unit, or checks one that begins inside a running unit. */
    private void beginInUnit(UnitOfWork unit, TransactionExecution transaction) {
        boolean independent = unit.isSuspendedByPropagation()
                && units.participants().of(manager).orElse(null) == unit.owner();
        if (unit.manager() != manager && !transaction.isReadOnly() && !independent) {
            throw foreignTransaction();
        }
        if (!unit.hasStarted()) {
            requireSynchronization();
            unit.startAs(transaction, name);
        }
    }

    /** Returns whether the treatment of a transaction that begins now depends on its definition. */
    boolean needsDefinition() {
        return switch (units.position()) {
            case BETWEEN_UNITS, IN_REQUEST, OTHER_THREAD -> true;
            case IN_UNIT, SUSPENDED_UNIT -> TransactionContext.current() != null && isDirectlyInsideOtherParticipant();
            case NO_TRANSACTION, INDEPENDENT -> false;
        };
    }

    /** Returns whether the innermost unit belongs to another participant and still has its connection on this thread. */
    boolean isDirectlyInsideOtherParticipant() {
        UnitOfWork outer = units.current().orElse(null);
        return outer != null
                && units.participants()
                        .of(manager)
                        .filter(own -> own != outer.owner())
                        .isPresent()
                && outer.access().isUsedByCurrentTransaction();
    }

    /** Begins a unit for a transaction that the application has not declared independent, if it belongs to the branch. */
    void beginUnitIfInBranch(TransactionExecution transaction) {
        TransactionContext context = TransactionContext.current();
        if (context == null) {
            return;
        }
        XaParticipant participant = units.participants().of(manager).orElse(null);
        boolean insideOtherUnit = units.current().isPresent();
        // In a received request, only a @Branch method begins the outermost unit.
        boolean mayJoin = insideOtherUnit || units.position() == WorkPosition.BETWEEN_UNITS;
        if (participant == null || !mayJoin) {
            rejectIfUnobservable(transaction.isReadOnly());
            return;
        }
        // A unit further out holds the branch's connection, and cannot continue until this transaction has ended.
        boolean branchIsTaken = units.unitOf(participant).isPresent();
        boolean hasWorkToRead = !branchIsTaken && participant.workIn(context).isPresent();
        if (transaction.isReadOnly() && !hasWorkToRead) {
            // It reads committed data from the pool, unless that would miss a branch in another instance.
            if (insideOtherUnit) {
                context.idIfBegun()
                        .ifPresent(id -> participant.rejectIfHeldElsewhere(participant.memberIn(context), id));
            }
        } else if (branchIsTaken) {
            throw foreignTransaction();
        } else {
            beginUnit(transaction, participant, context, hasWorkToRead);
        }
    }

    private void beginUnit(
            TransactionExecution transaction,
            XaParticipant participant,
            TransactionContext context,
            boolean branchIsOpen) {
        requireSynchronization();
        Isolation isolation = units.scope().orElseThrow().requestedIsolation();
        // An initiating method may only call other services, and then needs no branch.
        boolean lazy = context.isInitiated()
                && !branchIsOpen
                && isolation == Isolation.DEFAULT
                && SpringTransactions.isOfInitiatingMethod(transaction.getTransactionName());
        UnitResources resources = participant.newResources(manager);
        UnitOfWork unit = lazy
                ? units.beginLazily(participant, context, resources)
                : units.begin(participant, context, resources, transaction.isReadOnly(), isolation);
        unit.startAs(transaction, name);
    }

    /**
     * Marks the thread's work as independent until the scope is closed. The request's persistence context gives its
     * connection back at both ends, because it must change between the branch's connection and the pool's.
     */
    Scope beginIndependentWork() {
        Runnable release = () -> units.participants()
                .of(manager)
                .ifPresent(participant -> participant.requestResources(manager).releaseConnection());
        release.run();
        Scope independent = units.enterIndependentScope();
        return () -> {
            independent.close();
            release.run();
        };
    }

    /** Rejects an independent transaction that would also commit the entities of Open Session in View. */
    void rejectSharedChanges() {
        if (units.position() == WorkPosition.INDEPENDENT
                && units.current().isEmpty()
                && units.participants()
                        .of(manager)
                        .filter(own -> own.requestResources(manager).hasUnflushedEntities())
                        .isPresent()) {
            throw new WorkOutsideBranchException("An independent transaction of \"" + name + "\" would also commit the"
                    + " entities that this request has modified. Modify them in a @Branch method.");
        }
    }

    /** Rejects a transaction outside the branch that may write and cannot be an {@link UnjoinedTransaction}. */
    void rejectIfUnobservable(boolean readOnly) {
        boolean synchronizes = manager instanceof AbstractPlatformTransactionManager settings
                && settings.getTransactionSynchronization() != AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER;
        if (!readOnly && !synchronizes && !KnownCaller.BEAN_CREATION.isOnStack()) {
            throw UnjoinedTransaction.unobservable(name);
        }
    }

    private WorkOutsideBranchException foreignTransaction() {
        return new WorkOutsideBranchException("A transaction of \"" + name
                + "\" inside a branch would commit independently, because the branch uses another transaction"
                + " manager. Declare its database in assent.participant.databases, or call it from a method with"
                + " @Transactional(propagation = NOT_SUPPORTED).");
    }

    private void requireSynchronization() {
        if (manager instanceof AbstractPlatformTransactionManager settings
                && settings.getTransactionSynchronization()
                        == AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER) {
            throw new IllegalStateException("The transaction manager \"" + name
                    + "\" has transaction synchronization disabled. Enable it, because branches require it.");
        }
    }
}
