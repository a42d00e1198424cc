package io.assent.participant.internal.xa.spring;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.state.ContextState;
import java.lang.reflect.Method;
import java.util.List;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.transaction.annotation.RestrictedTransactionalEventListenerFactory;
import org.springframework.transaction.event.TransactionalApplicationListenerMethodAdapter;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Creates the listeners for {@code @TransactionalEventListener} methods. Spring's own listeners drop an event that is
 * published outside a local transaction. If the method that initiates a distributed transaction publishes such an
 * event, these listeners instead receive it at the corresponding phase of that transaction.
 */
public final class TransactionalEvents extends RestrictedTransactionalEventListenerFactory {

    private final UnitOfWorkTracker units;

    /** Creates a factory that takes precedence over Spring's own. */
    public TransactionalEvents(UnitOfWorkTracker units) {
        this.units = units;
        setOrder(getOrder() - 1);
    }

    @Override
    public ApplicationListener<?> createApplicationListener(String beanName, Class<?> type, Method method) {
        ApplicationListener<?> _ = super.createApplicationListener(beanName, type, method); // For its checks.
        return new Listener(beanName, type, method, units);
    }

    static class Listener extends TransactionalApplicationListenerMethodAdapter {

        private final UnitOfWorkTracker units;

        Listener(String beanName, Class<?> type, Method method, UnitOfWorkTracker units) {
            super(beanName, type, method);
            this.units = units;
        }

        @Override
        public void onApplicationEvent(ApplicationEvent event) {
            TransactionContext context = TransactionContext.current();
            if (context == null || isHandledBySpring()) {
                super.onApplicationEvent(event);
            } else if (context.isInitiated() && ContextState.of(context).isActiveOnThisThread()) {
                synchronizationsFor(event).forEach(context::registerSynchronization);
            } else if (isInDistributedMethod(context) && !isDefaultExecution()) {
                // This thread cannot register the listener with the transaction, and the listener has no
                // fallbackExecution that would let Spring call it at once.
                throw ErrorMessages.illegalState(
                        "The event for " + getListenerId() + " would be dropped, because " + explainDrop(context));
            } else {
                super.onApplicationEvent(event);
            }
        }

        /** Returns whether the event belongs to a local transaction, or to work that has left the distributed one. */
        private boolean isHandledBySpring() {
            return TransactionSynchronizationManager.isActualTransactionActive()
                    || units.position().isSeparate();
        }

        /**
         * Returns whether a {@code @DistributedTransactional} method publishes the event. This includes a method that
         * has only joined the transaction, because it also expects its events to be delivered.
         */
        private boolean isInDistributedMethod(TransactionContext context) {
            return units.position() == WorkPosition.BETWEEN_UNITS
                    || ContextState.of(context).isJoinedOnThisThread();
        }

        private String explainDrop(TransactionContext context) {
            if (context.isInitiated()) {
                return "this thread does not complete the transaction. Publish it on the thread that began the"
                        + " transaction, before the initiating method returns.";
            }
            return "another service decides this transaction and no local transaction is active. "
                    + (units.participants().main().isPresent()
                            ? "Publish it in a method with @Transactional or @Branch."
                            : "A service without assent.participant.id never learns the outcome. Publish the event in"
                                    + " the initiating service, or set the ID and publish it in a method with @Branch.");
        }

        /**
         * Returns the callbacks that Spring would register for the event in a local transaction. This method marks a
         * transaction as active, lets Spring register the callbacks, and removes them from the thread again.
         */
        private List<TransactionSynchronization> synchronizationsFor(ApplicationEvent event) {
            boolean wasSynchronizing = TransactionSynchronizationManager.isSynchronizationActive();
            if (!wasSynchronizing) {
                TransactionSynchronizationManager.initSynchronization();
            }
            List<TransactionSynchronization> before = TransactionSynchronizationManager.getSynchronizations();
            TransactionSynchronizationManager.setActualTransactionActive(true);
            try {
                super.onApplicationEvent(event);
                return Synchronizations.remove(each -> !before.contains(each));
            } finally {
                TransactionSynchronizationManager.setActualTransactionActive(false);
                if (!wasSynchronizing) {
                    TransactionSynchronizationManager.clearSynchronization();
                }
            }
        }
    }
}
