package io.assent.participant.internal.branch;

import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Creates the errors, with remedies, for work that would commit independently inside a distributed transaction. */
public final class OutsideWork {

    /** The maximum number of characters of a statement that an error message quotes. */
    private static final int SQL_LIMIT = 80;

    private static final String ON_PURPOSE = ". What is to stay whatever the outcome is, is done in a method with"
            + " @Transactional(propagation = NOT_SUPPORTED)";

    private final UnitsOfWork units;

    /** Creates the errors for one application. */
    public OutsideWork(UnitsOfWork units) {
        this.units = units;
    }

    /** Returns the error for using a data source other than the participant's inside a branch. */
    public WorkOutsideBranchException ofOtherDatabase(String dataSource) {
        return new WorkOutsideBranchException("The data source \"" + dataSource + "\" is not the one of this service's"
                + " participant: work with it inside a branch would not be part of the transaction. Use it before"
                + " or after the branch, or in a method with @Transactional(propagation = NOT_SUPPORTED)");
    }

    /**
     * Returns the error for a statement that would commit by itself.
     *
     * @param dataSource the name of the data source that would run it
     * @param branched whether that is the participant's data source
     */
    public WorkOutsideBranchException ofStatement(String dataSource, boolean branched, String sql) {
        return new WorkOutsideBranchException("\"" + abbreviate(sql)
                + "\" would commit by itself inside a distributed transaction, whatever its outcome is: "
                + remedy(TransactionContext.current(), dataSource, branched)
                + ON_PURPOSE);
    }

    /** Returns the beginning of a statement on one line. */
    public static String abbreviate(String sql) {
        String line = sql.strip().replaceAll("\\s+", " ");
        return line.length() > SQL_LIMIT ? line.substring(0, SQL_LIMIT) + "..." : line;
    }

    private String remedy(@Nullable TransactionContext context, String dataSource, boolean branched) {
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
        if (context == null || !units.mayWork(context)) {
            return "it runs on another thread than the one that entered the transaction, and only that one works in the"
                    + " branch. Do it there";
        }
        return (units.isImplicit(context)
                        ? "annotate the method that does it with @Transactional"
                        : "annotate the method that does it with @Branch, because another service began the transaction")
                + "; Spring sees annotations only where a method is called from another bean";
    }
}
