package io.assent.participant.internal.branch;

import io.assent.participant.Branch;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.NoRollbackRuleAttribute;
import org.springframework.transaction.interceptor.RollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;

/**
 * A method with {@code @Branch} that is being called.
 *
 * @param invocation the call
 * @param annotation what stands at the method, or at its class
 * @param name the method, for people
 * @param manager the transaction manager to work with
 */
record BranchMethod(MethodInvocation invocation, Branch annotation, String name, PlatformTransactionManager manager) {

    /** The method of this call, with its manager among these beans. */
    static BranchMethod of(MethodInvocation invocation, BeanFactory beans) {
        Object target = invocation.getThis();
        Class<?> type = target == null ? invocation.getMethod().getDeclaringClass() : AopUtils.getTargetClass(target);
        Method method = AopUtils.getMostSpecificMethod(invocation.getMethod(), type);
        Branch branch = AnnotatedElementUtils.findMergedAnnotation(method, Branch.class);
        if (branch == null) {
            branch = AnnotatedElementUtils.findMergedAnnotation(type, Branch.class);
        }
        if (branch == null) {
            throw new IllegalStateException("No @Branch at " + method);
        }
        String manager = branch.transactionManager();
        return new BranchMethod(
                invocation,
                branch,
                type.getSimpleName() + "." + method.getName(),
                manager.isEmpty()
                        ? beans.getBean(PlatformTransactionManager.class)
                        : beans.getBean(manager, PlatformTransactionManager.class));
    }

    /**
     * Does what Spring does for {@code @Transactional}, with the same rules for rollback.
     *
     * @param check runs inside of the transaction, before the method
     */
    @Nullable
    Object inTransaction(Runnable check) throws Throwable {
        TransactionAttribute attribute = attribute();
        TransactionStatus status = manager.getTransaction(attribute);
        Object result;
        try {
            check.run();
            result = invocation.proceed();
        } catch (Throwable failure) {
            complete(status, attribute, failure);
            throw failure;
        }
        try {
            LateResults.refuse(name, result);
        } catch (IllegalTransactionStateException late) {
            manager.rollback(status); // Whatever the rules for rollback say: half of its work may come later.
            throw late;
        }
        manager.commit(status);
        return result;
    }

    /** The isolation level is the branch's, not that of the Spring transaction. */
    private TransactionAttribute attribute() {
        List<RollbackRuleAttribute> rules = new ArrayList<>();
        for (Class<? extends Throwable> type : annotation.rollbackFor()) {
            rules.add(new RollbackRuleAttribute(type));
        }
        for (Class<? extends Throwable> type : annotation.noRollbackFor()) {
            rules.add(new NoRollbackRuleAttribute(type));
        }
        RuleBasedTransactionAttribute attribute =
                new RuleBasedTransactionAttribute(TransactionDefinition.PROPAGATION_REQUIRED, rules);
        attribute.setName(name);
        attribute.setReadOnly(annotation.readOnly());
        return attribute;
    }

    private void complete(TransactionStatus status, TransactionAttribute attribute, Throwable failure) {
        try {
            if (attribute.rollbackOn(failure)) {
                manager.rollback(status);
            } else {
                manager.commit(status);
            }
        } catch (RuntimeException e) {
            e.addSuppressed(failure);
            throw e;
        }
    }
}
