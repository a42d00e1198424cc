package io.assent.participant.internal.branch;

import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Refuses what would commit by itself inside a distributed transaction, and says what to do instead. */
final class OutsideWork {

    /** More of a statement would crowd the sentence. */
    private static final int SQL_LIMIT = 80;

    private static final String ON_PURPOSE = ". What is to stay whatever the outcome is, is done in a method with"
            + " @Transactional(propagation = NOT_SUPPORTED)";

    private final UnitsOfWork units;

    OutsideWork(UnitsOfWork units) {
        this.units = units;
    }

    /** The refusal of a data source that is not the participant's, inside a branch. */
    WorkOutsideBranchException ofOtherDatabase(String dataSource) {
        return new WorkOutsideBranchException("The data source \"" + dataSource + "\" is not the one of this service's"
                + " participant: work with it inside a branch would not be part of the transaction. Use it before"
                + " or after the branch, or in a method with @Transactional(propagation = NOT_SUPPORTED)");
    }

    /**
     * Refuses a statement unless it may stay whatever the outcome is.
     *
     * @param dataSource name of the data source that would run it
     * @param branched whether that is the participant's
     * @throws WorkOutsideBranchException naming the way into the branch
     */
    void refuseChange(String dataSource, boolean branched, String sql) {
        TransactionContext context = TransactionContext.current();
        if (context == null || units.mayCommitAlone()) {
            return;
        }
        String begun = sql.strip().replaceAll("\\s+", " ");
        throw new WorkOutsideBranchException("\""
                + (begun.length() > SQL_LIMIT ? begun.substring(0, SQL_LIMIT) + "..." : begun)
                + "\" would commit by itself inside a distributed transaction, whatever its outcome is: "
                + remedy(context, dataSource, branched) + ON_PURPOSE);
    }

    private String remedy(TransactionContext context, String dataSource, boolean branched) {
        if (units.branchWork().isEmpty()) {
            return "this service has no participant id. Set assent.participant.id, and annotate the method that does it"
                    + " with @Transactional, or with @Branch where another service began the transaction";
        }
        if (!branched) {
            return "the data source \"" + dataSource + "\" is not the one of this service's participant";
        }
        if (TransactionSynchronizationManager.isActualTransactionActive()
                && TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            return "the local transaction around it is declared read-only. Remove readOnly = true";
        }
        if (!units.mayWork(context)) {
            return "it runs on another thread than the one that entered the transaction, and only that one works in the"
                    + " branch. Do it there";
        }
        return (units.isImplicit(context)
                        ? "annotate the method that does it with @Transactional"
                        : "annotate the method that does it with @Branch, because another service began the transaction")
                + "; Spring sees annotations only where a method is called from another bean";
    }
}
