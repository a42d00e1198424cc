package io.assent.participant.internal.advice;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.function.Predicate;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionInterceptor;

/**
 * Runs a method through Spring's {@link TransactionInterceptor}. Rollback rules, {@code currentTransactionStatus()} and
 * results that wrap a failure, such as Vavr's {@code Try}, therefore behave as they do under {@code @Transactional}.
 */
public final class TransactionalInvoker {

    private final TransactionInterceptor interceptor;

    TransactionalInvoker(
            TransactionManager manager,
            TransactionDefinition definition,
            Predicate<Throwable> rollbackOn,
            ApplicationEventPublisher events) {
        DefaultTransactionAttribute attribute = new Attribute(rollbackOn);
        attribute.setIsolationLevel(definition.getIsolationLevel());
        attribute.setTimeout(definition.getTimeout());
        attribute.setReadOnly(definition.isReadOnly());
        attribute.setName(Objects.requireNonNullElse(definition.getName(), ""));
        this.interceptor = new TransactionInterceptor(manager, (method, type) -> attribute);
        interceptor.setApplicationEventPublisher(events);
    }

    /** Runs the body in a transaction, on behalf of this invocation. */
    public @Nullable Object invoke(MethodInvocation invocation, ThrowingCall body) throws Throwable {
        return interceptor.invoke(new Substitute(invocation, body));
    }

    /** Returns whether the definition is that of an invoker, rather than one of the application. */
    public static boolean isOwn(TransactionDefinition definition) {
        return definition instanceof Attribute;
    }

    private static final class Attribute extends DefaultTransactionAttribute {

        private final transient Predicate<Throwable> rollbackOn;

        Attribute(Predicate<Throwable> rollbackOn) {
            this.rollbackOn = rollbackOn;
        }

        @Override
        public boolean rollbackOn(Throwable failure) {
            return rollbackOn.test(failure);
        }
    }

    private record Substitute(MethodInvocation original, ThrowingCall body) implements MethodInvocation {

        @Override
        public @Nullable Object proceed() throws Throwable {
            return body.run();
        }

        @Override
        public Method getMethod() {
            return original.getMethod();
        }

        @Override
        public @Nullable Object[] getArguments() {
            return original.getArguments();
        }

        @Override
        public @Nullable Object getThis() {
            return original.getThis();
        }

        @Override
        public AccessibleObject getStaticPart() {
            return original.getStaticPart();
        }
    }
}
