package io.assent.participant.internal.xa.spring;

import io.assent.participant.WorkOutsideBranchException;
import java.sql.SQLException;
import java.util.List;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * A read-write local transaction that runs inside a distributed transaction but outside its branch. It may read,
 * because its connection rejects each write. It cannot commit if it has a resource whose writes the SDK does not see.
 */
final class UnjoinedTransaction implements TransactionSynchronization {

    private static final boolean HAS_JDBC = ClassUtils.isPresent(
            "org.springframework.jdbc.datasource.JdbcTransactionObjectSupport",
            UnjoinedTransaction.class.getClassLoader());

    private final String name;
    private final PlatformTransactionManager manager;
    private final TransactionExecution transaction;
    private final List<Object> enclosingResources =
            List.copyOf(TransactionSynchronizationManager.getResourceMap().values());

    UnjoinedTransaction(String name, PlatformTransactionManager manager, TransactionExecution transaction) {
        this.name = name;
        this.manager = manager;
        this.transaction = transaction;
    }

    /** Returns whether the thread's transaction is one of these. */
    static boolean isCurrent() {
        return TransactionSynchronizationManager.isSynchronizationActive()
                && TransactionSynchronizationManager.getSynchronizations().stream()
                        .anyMatch(UnjoinedTransaction.class::isInstance);
    }

    /** Returns the error for a transaction of this manager that may have written without the SDK's knowledge. */
    static WorkOutsideBranchException unobservable(String name) {
        return new WorkOutsideBranchException("A transaction of \"" + name + "\" would commit outside the branch, and"
                + " the SDK cannot see whether it writes. Make it read-only" + ErrorMessages.INDEPENDENT_WORK_HINT);
    }

    @Override
    public void beforeCommit(boolean readOnly) {
        RequestResources.rejectForeign(manager, enclosingResources);
        try {
            if (!(HAS_JDBC
                    && transaction instanceof DefaultTransactionStatus status
                    && status.getTransaction() instanceof JdbcTransactionObjectSupport jdbc
                    && jdbc.hasConnectionHolder()
                    && jdbc.getConnectionHolder().getConnection().isWrapperFor(InterceptedDataSource.class))) {
                throw unobservable(name);
            }
        } catch (SQLException e) {
            WorkOutsideBranchException rejection = unobservable(name);
            rejection.addSuppressed(e);
            throw rejection;
        }
    }
}
