package io.assent.participant.internal.xa.spring;

import java.lang.reflect.Method;
import java.util.function.Predicate;
import org.springframework.context.ApplicationListener;
import org.springframework.modulith.events.core.ConditionalEventListener;
import org.springframework.transaction.event.TransactionalEventListenerFactory;

/**
 * Extends {@link TransactionalEvents} to the listeners that send {@code @Externalized} events to a broker. Spring
 * Modulith creates those with a factory of its own, which this one replaces.
 */
public final class ExternalizedEvents extends TransactionalEventListenerFactory {

    private static final int ORDER_OF_MODULITH = 25;

    private final UnitOfWorkTracker units;
    private final Predicate<Object> isExternalized;

    /** Creates a factory whose listeners store publications only for the events that the predicate accepts. */
    public ExternalizedEvents(UnitOfWorkTracker units, Predicate<Object> isExternalized) {
        this.units = units;
        this.isExternalized = isExternalized;
        setOrder(ORDER_OF_MODULITH - 1);
    }

    @Override
    public boolean supportsMethod(Method method) {
        return super.supportsMethod(method)
                && ConditionalEventListener.class.isAssignableFrom(method.getDeclaringClass());
    }

    @Override
    public ApplicationListener<?> createApplicationListener(String beanName, Class<?> type, Method method) {
        return new ConditionalListener(beanName, type, method);
    }

    private final class ConditionalListener extends TransactionalEvents.Listener implements ConditionalEventListener {

        ConditionalListener(String beanName, Class<?> type, Method method) {
            super(beanName, type, method, units);
        }

        @Override
        public boolean supports(Object event) {
            return isExternalized.test(event);
        }
    }
}
