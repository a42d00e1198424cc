package io.assent.participant.internal.saga;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.advice.MethodCache;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.advice.ThrowingCall;
import io.assent.participant.internal.advice.TransactionalInvoker;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.interceptor.TransactionAspectSupport;

/**
 * Runs the body of a step or a compensation in the method's own transaction, or in a new one if it declares none. Every
 * failure rolls that transaction back, and a rollback never looks like a success.
 */
final class RecordedTransaction {

    private final MethodCache<TransactionalInvoker> invokers;

    /** Carries a checked exception past the rollback rules of {@code @Transactional}, which would try to commit. */
    static final class CheckedFailure extends RuntimeException {

        private final Exception failure;

        private CheckedFailure(Exception failure) {
            super(failure);
            this.failure = failure;
        }

        Exception failure() {
            return failure;
        }
    }

    RecordedTransaction(SpringTransactions spring) {
        this.invokers = new MethodCache<>(invocation ->
                spring.invoker(spring.manager("", invocation), TransactionDefinition.withDefaults(), failure -> true));
    }

    @Nullable
    Object run(MethodInvocation invocation, ThrowingCall body) throws Throwable {
        try {
            return invokers.get(invocation).invoke(invocation, () -> {
                Object result = body.run();
                TransactionContext distributed = TransactionContext.current();
                if (TransactionAspectSupport.currentTransactionStatus().isRollbackOnly()
                        || (distributed != null && distributed.isRollbackOnly())) {
                    throw new UnexpectedRollbackException(invocation.getMethod().getName() + " returned normally, but"
                            + " its transaction is rollback-only, so it had no effect. Let the exception propagate.");
                }
                return result;
            });
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new CheckedFailure(e);
        }
    }
}
