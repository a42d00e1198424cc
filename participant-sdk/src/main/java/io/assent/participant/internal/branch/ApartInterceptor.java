package io.assent.participant.internal.branch;

import io.assent.participant.TransactionContext.Scope;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;

/**
 * Runs a method with {@code @Transactional(propagation = NOT_SUPPORTED)}: what it does stays whatever the outcome of a
 * distributed transaction is, because it says so. Spring itself tells nobody of it where there is no transaction to
 * suspend, and one with SUPPORTS would look the same.
 */
public final class ApartInterceptor implements MethodInterceptor {

    private final UnitsOfWork units;

    /** An advice. */
    public ApartInterceptor(UnitsOfWork units) {
        this.units = units;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        Scope apart = units.setApart();
        try {
            return invocation.proceed();
        } finally {
            apart.close();
        }
    }

    /** The methods that it is for. */
    public static final class Where extends StaticMethodMatcherPointcut {

        private final Supplier<Optional<TransactionAttributeSource>> attributes;

        /**
         * Those of an application.
         *
         * @param attributes gives what Spring itself asks; empty where it manages no transactions
         */
        public Where(Supplier<Optional<TransactionAttributeSource>> attributes) {
            this.attributes = attributes;
        }

        @Override
        public boolean matches(Method method, Class<?> targetClass) {
            return attributes
                    .get()
                    .filter(source -> source.isCandidateClass(targetClass))
                    .map(source -> source.getTransactionAttribute(method, targetClass))
                    .map(TransactionAttribute::getPropagationBehavior)
                    .filter(behavior -> behavior == TransactionDefinition.PROPAGATION_NOT_SUPPORTED)
                    .isPresent();
        }
    }
}
