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
public record RollbackOnlyBridge(String method, String qualifiedMethod) implements PlatformTransactionManager {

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
