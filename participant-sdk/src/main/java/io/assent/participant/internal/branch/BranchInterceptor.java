package io.assent.participant.internal.branch;

import io.assent.participant.BranchOutside;
import io.assent.participant.BranchRefusedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.protocol.api.ProblemType;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs a method annotated with {@code @Branch} as a unit of work in the branch: one Spring transaction of the
 * application's own manager on the connection of the branch, whose commit is left to the coordinator.
 */
public final class BranchInterceptor implements MethodInterceptor {

    private final UnitsOfWork units;
    private final BeanFactory beans;

    /** An advice; the transaction managers are among these beans. */
    public BranchInterceptor(UnitsOfWork units, BeanFactory beans) {
        this.units = units;
        this.beans = beans;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        BranchMethod method = BranchMethod.of(invocation, beans);
        TransactionContext context = TransactionContext.current();
        if (context == null) {
            requireLocal(method);
            return method.inTransaction(() -> {});
        }
        BranchWork branchWork = units.branchWork()
                .orElseThrow(() -> new WorkOutsideBranchException(
                        method.name() + " is annotated with @Branch, and this service has no participant id: set"
                                + " assent.participant.id"));
        if (units.active().isPresent()) {
            return method.inTransaction(() -> {});
        }
        refuseOutOfPlace(context, method);
        TransactionContext.Scope aside = RequestResources.takeAway(method.manager());
        try {
            return inUnit(method, context, branchWork);
        } finally {
            aside.close();
        }
    }

    private static void requireLocal(BranchMethod method) {
        if (method.annotation().outside() != BranchOutside.LOCAL) {
            throw new BranchRefusedException(
                    ProblemType.TRANSACTION_REQUIRED,
                    null,
                    method.name()
                            + " works only in a distributed transaction: send the Assent-Transaction header, as a client"
                            + " configured by Assent does inside @DistributedTransactional");
        }
    }

    private void refuseOutOfPlace(TransactionContext context, BranchMethod method) {
        if (!units.mayWork(context)) {
            throw new WorkOutsideBranchException(
                    method.name() + " was called on another thread than the one that serves"
                            + " the request: the transaction travels there, its branch does not");
        }
        if (units.current().isPresent() || TransactionSynchronizationManager.isActualTransactionActive()) {
            throw new IllegalTransactionStateException(
                    method.name() + " is annotated with @Branch and was called inside"
                            + " a local transaction, whose work would stay outside of the branch: remove @Transactional from"
                            + " its callers");
        }
    }

    private static @Nullable Object inUnit(BranchMethod method, TransactionContext context, BranchWork branchWork)
            throws Throwable {
        UnitOfWork unit = branchWork.begin(
                context,
                method.manager(),
                method.annotation().readOnly(),
                method.annotation().isolation());
        unit.advise();
        boolean alive;
        Object result;
        try {
            result = method.inTransaction(() -> branchWork.requireItsConnection(unit));
        } catch (Throwable failure) {
            unit.failed(failure);
            throw failure;
        } finally {
            alive = branchWork.end(unit);
        }
        if (!alive) {
            throw Refusals.over(unit.branch().transaction(), "Its branch here was rolled back while it worked");
        }
        return result;
    }
}
