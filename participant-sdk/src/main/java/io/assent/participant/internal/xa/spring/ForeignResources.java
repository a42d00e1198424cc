package io.assent.participant.internal.xa.spring;

import io.assent.participant.WorkOutsideBranchException;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import javax.sql.DataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Rejects resources that have attached themselves to a Spring transaction, such as a transacted session of a message
 * broker. Spring would commit them with that transaction, before the outcome of the distributed one is known.
 */
final class ForeignResources {

    /** Resource holders that only delegate to the branch's connection. */
    private static final Set<String> ALLOWED_HOLDERS = Set.of("org.mybatis.spring.SqlSessionHolder");

    private ForeignResources() {}

    /**
     * Checks the thread's resources before the manager's transaction commits.
     *
     * @param enclosingResources those that were bound before the transaction began, and so do not commit with it
     * @throws WorkOutsideBranchException for the first foreign resource
     */
    @SuppressWarnings("ReferenceEquality")
    static void reject(PlatformTransactionManager manager, Collection<Object> enclosingResources) {
        Object keyOfManager =
                manager instanceof ResourceTransactionManager resources ? resources.getResourceFactory() : null;
        for (Map.Entry<Object, Object> bound :
                TransactionSynchronizationManager.getResourceMap().entrySet()) {
            boolean belongsToBranch = bound.getKey() == keyOfManager
                    || bound.getKey() instanceof DataSource
                    || enclosingResources.contains(bound.getValue());
            if (RequestResources.isInTransaction(bound.getValue())
                    && !belongsToBranch
                    && !ALLOWED_HOLDERS.contains(bound.getValue().getClass().getName())) {
                throw new WorkOutsideBranchException("Work with " + bound.getKey()
                        + " would commit before the outcome of the distributed transaction is"
                        + " known. Move it to a method with @Transactional(propagation = NOT_SUPPORTED), or"
                        + " run it after the commit.");
            }
        }
    }
}
