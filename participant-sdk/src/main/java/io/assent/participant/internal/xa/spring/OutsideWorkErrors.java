package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.internal.xa.spring.ThreadScope.EntryPoint;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Creates the errors, with remedies, for work that would commit independently inside a distributed transaction. */
public record OutsideWorkErrors(UnitOfWorkTracker units) {

    private static final String ROUTING_HINT =
            "make the router choose the primary database while TransactionContext.current() is not null.";

    /** Returns the error for using a data source other than the participant's inside a branch. */
    public WorkOutsideBranchException ofOtherDatabase(String dataSource) {
        return new WorkOutsideBranchException("The data source \"" + dataSource
                + "\" does not belong to this service's participant, so its changes would not be part of the"
                + " transaction. Declare it in assent.participant.databases, or use it in"
                + " a method with @Transactional(propagation = NOT_SUPPORTED). If it is a read replica, "
                + ROUTING_HINT);
    }

    /** Returns the error for a query that a router has sent to a replica, which lacks the branch's changes. */
    public WorkOutsideBranchException ofReplica(String router) {
        return new WorkOutsideBranchException("The data source \"" + router + "\" chose a replica, which cannot see"
                + " the changes of this distributed transaction. To read them, " + ROUTING_HINT
                + " If it chose another tenant that sees this participant's assent_meta, query that in a method with"
                + " @Transactional(propagation = NOT_SUPPORTED) instead.");
    }

    /** Returns the error for a query on a connection that was opened before the branch's changes, and misses them. */
    public WorkOutsideBranchException ofStaleRead(String sql) {
        return new WorkOutsideBranchException(
                "\"" + ErrorMessages.abbreviate(sql) + "\" would not see the changes of this distributed"
                        + " transaction, because a method with propagation SUPPORTS opened its connection before them. Add"
                        + " @Transactional to the initiating method. In a called service, replace SUPPORTS with @Branch and"
                        + " a plain @Transactional.");
    }

    /** Returns the error for using one participant's data source in the unit of another. */
    public WorkOutsideBranchException ofOtherParticipant(String dataSource, String participant) {
        return new WorkOutsideBranchException("The data source \"" + dataSource + "\" of participant \"" + participant
                + "\" was used in the branch of another database. Move that work to a method of another bean, and"
                + " name the data source's own transaction manager in its @Transactional annotation.");
    }

    /**
     * Returns the error for a statement that would commit by itself.
     *
     * @param dataSource the name of the data source that would run it
     * @param participantDataSource whether that is the participant's data source
     */
    public WorkOutsideBranchException ofStatement(String dataSource, boolean participantDataSource, String sql) {
        return new WorkOutsideBranchException("\"" + ErrorMessages.abbreviate(sql)
                + "\" would commit independently of the distributed transaction: "
                + remedy(TransactionContext.current(), dataSource, participantDataSource)
                + ErrorMessages.INDEPENDENT_WORK_HINT);
    }

    /**
     * Returns the first cause that applies, with its remedy. The remedy depends on the thread's {@link EntryPoint}: a
     * received request needs {@code @Branch}, whereas {@code @Transactional} suffices in an initiating method.
     */
    private String remedy(@Nullable TransactionContext context, String dataSource, boolean participantDataSource) {
        if (units.participants().main().isEmpty()) {
            return "this service has no participant ID. Set assent.participant.id, and annotate the method with"
                    + " @Transactional, or with @Branch if another service began the transaction";
        }
        if (!participantDataSource) {
            return "the data source \"" + dataSource + "\" does not belong to this service's participant. Declare"
                    + " it in assent.participant.databases";
        }
        if (TransactionSynchronizationManager.isActualTransactionActive()
                && TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            return "the enclosing local transaction is declared read-only. Remove readOnly = true"
                    + (units.entryInto(context) == EntryPoint.REQUEST ? ", and add @Branch to that method" : "");
        }
        if (!units.hasEntered(context)) {
            return "it runs on another thread. Run it on the thread that entered the transaction, because only that"
                    + " thread can use the branch";
        }
        if (UnjoinedTransaction.isCurrent()) {
            return "its local transaction is outside the branch, because another service began the distributed one."
                    + " Add @Branch to the outermost @Transactional method";
        }
        if (TransactionSynchronizationManager.isActualTransactionActive()) {
            return "the SDK did not see its local transaction begin, usually because the transaction manager is not a"
                    + " bean. Pass the application's transaction manager to that code, or run it inside a method with "
                    + (units.entryInto(context) == EntryPoint.METHOD ? "@Transactional" : "@Branch");
        }
        return (units.entryInto(context) == EntryPoint.METHOD
                        ? "annotate the method with @Transactional"
                        : "annotate the method with @Branch, because another service began the transaction")
                + ". Spring applies the annotation only if the method is called from another bean";
    }
}
