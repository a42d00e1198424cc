package io.assent.participant.internal.xa.spring;

import io.assent.participant.WorkOutsideBranchException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Checks the commit of a read-write Spring transaction that runs inside a distributed transaction but outside its
 * branch, as a plain {@code @Transactional} method does in a received request.
 *
 * <p>Such a transaction commits at once, so its changes would survive an abort of the distributed transaction. The
 * commit is harmless on a data source that the SDK intercepts, because that data source rejects each write. With any
 * other resource, the SDK cannot know whether the transaction has written, and rejects the commit.
 */
final class UnjoinedTransaction implements TransactionSynchronization {

    private static final boolean HAS_JDBC = ClassUtils.isPresent(
            "org.springframework.jdbc.datasource.JdbcTransactionObjectSupport",
            UnjoinedTransaction.class.getClassLoader());

    private final String managerName;
    private final PlatformTransactionManager manager;
    private final TransactionExecution transaction;

    /** The resources that the thread had once the transaction had begun. {@link ForeignResources} ignores them. */
    private final List<Object> enclosingResources =
            List.copyOf(TransactionSynchronizationManager.getResourceMap().values());

    UnjoinedTransaction(String managerName, PlatformTransactionManager manager, TransactionExecution transaction) {
        this.managerName = managerName;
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
    static WorkOutsideBranchException unobservable(String managerName) {
        return new WorkOutsideBranchException("A transaction of \"" + managerName
                + "\" would commit outside the branch, and" + " the SDK cannot see whether it writes. Make it read-only"
                + ErrorMessages.INDEPENDENT_WORK_HINT);
    }

    @Override
    public void beforeCommit(boolean readOnly) {
        ForeignResources.reject(manager, enclosingResources);
        try {
            if (!usesInterceptedConnection()) {
                throw unobservable(managerName);
            }
        } catch (SQLException e) {
            WorkOutsideBranchException rejection = unobservable(managerName);
            rejection.addSuppressed(e);
            throw rejection;
        }
    }

    private boolean usesInterceptedConnection() throws SQLException {
        Connection connection = connection();
        return connection != null && connection.isWrapperFor(InterceptedDataSource.class);
    }

    /** Returns the transaction's connection, or null if its manager does not use JDBC or does not reveal it. */
    private @Nullable Connection connection() {
        if (HAS_JDBC
                && transaction instanceof DefaultTransactionStatus status
                && status.getTransaction() instanceof JdbcTransactionObjectSupport jdbc) {
            return jdbc.hasConnectionHolder() ? jdbc.getConnectionHolder().getConnection() : null;
        }
        return null;
    }
}
