package io.assent.participant.internal.advice;

import io.assent.participant.TransactionContext;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.SimpleTransactionStatus;

/**
 * Presents the current distributed transaction to Spring's transaction interceptor. It manages no resource, and only
 * passes a rollback-only mark on to the {@link TransactionContext}.
 */
public final class RollbackOnlyBridge implements PlatformTransactionManager {

    /** The status of an initiating method. It has the name that Spring gives to the method's own transactions. */
    static final class Status extends SimpleTransactionStatus {

        private final String name;

        private Status(String name) {
            this.name = name;
        }

        @Override
        public String getTransactionName() {
            return name;
        }
    }

    private final String method;
    private final String qualifiedMethod;

    public RollbackOnlyBridge(String method, String qualifiedMethod) {
        this.qualifiedMethod = qualifiedMethod;
        this.method = method;
    }

    @Override
    public TransactionStatus getTransaction(@Nullable TransactionDefinition definition) {
        return new Status(qualifiedMethod);
    }

    @Override
    public void commit(TransactionStatus status) {
        TransactionContext context = TransactionContext.current();
        if (status.isRollbackOnly() && context != null) {
            context.setRollbackOnly(method + " marked the transaction rollback-only");
        }
    }

    @Override
    public void rollback(TransactionStatus status) {
        // The exception propagates, and aborts the distributed transaction by the same rules.
    }
}
