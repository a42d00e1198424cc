package io.assent.participant.internal.xa.spring;

import io.assent.participant.WorkOutsideBranchException;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import javax.sql.DataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Detects other resources that would commit with a Spring transaction, before the outcome is known. */
final class ForeignResources {

    /** Resource holders that only delegate to the branch's connection. */
    private static final Set<String> ALLOWED_HOLDERS = Set.of("org.mybatis.spring.SqlSessionHolder");

    private ForeignResources() {}

    /**
     * Rejects any such resource that is bound to the current thread.
     *
     * @throws WorkOutsideBranchException for the first one found
     */
    static void rejectIfPresent(PlatformTransactionManager manager, Collection<Object> enclosingResources) {
        Object own = manager instanceof ResourceTransactionManager resources ? resources.getResourceFactory() : null;
        for (Map.Entry<Object, Object> bound :
                TransactionSynchronizationManager.getResourceMap().entrySet()) {
            boolean synchronizedWithTransaction =
                    bound.getValue() instanceof ResourceHolderSupport holder && holder.isSynchronizedWithTransaction();
            boolean belongsToBranch = bound.getKey() == own
                    || bound.getKey() instanceof DataSource
                    || enclosingResources.contains(bound.getValue());
            if (synchronizedWithTransaction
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
