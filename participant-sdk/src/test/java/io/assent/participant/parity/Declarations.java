package io.assent.participant.parity;

import io.assent.participant.parity.Program.Declaration;
import java.util.concurrent.Callable;
import javax.sql.DataSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.interceptor.NameMatchTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.ThrowingSupplier;

/** Runs work in a transaction that is declared in any of the ways that Spring offers. */
final class Declarations {

    /** One method for each combination of attributes. */
    static class Annotated {

        @Transactional(propagation = Propagation.REQUIRED)
        public Object required(Callable<?> work) throws Exception {
            return work.call();
        }

        @Transactional(propagation = Propagation.REQUIRED, readOnly = true)
        public Object requiredReadOnly(Callable<?> work) throws Exception {
            return work.call();
        }

        @Transactional(propagation = Propagation.SUPPORTS)
        public Object supports(Callable<?> work) throws Exception {
            return work.call();
        }

        @Transactional(propagation = Propagation.SUPPORTS, readOnly = true)
        public Object supportsReadOnly(Callable<?> work) throws Exception {
            return work.call();
        }

        @Transactional(propagation = Propagation.MANDATORY)
        public Object mandatory(Callable<?> work) throws Exception {
            return work.call();
        }

        @Transactional(propagation = Propagation.MANDATORY, readOnly = true)
        public Object mandatoryReadOnly(Callable<?> work) throws Exception {
            return work.call();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public Object requiresNew(Callable<?> work) throws Exception {
            return work.call();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW, readOnly = true)
        public Object requiresNewReadOnly(Callable<?> work) throws Exception {
            return work.call();
        }

        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        public Object notSupported(Callable<?> work) throws Exception {
            return work.call();
        }

        @Transactional(propagation = Propagation.NOT_SUPPORTED, readOnly = true)
        public Object notSupportedReadOnly(Callable<?> work) throws Exception {
            return work.call();
        }

        @Transactional(propagation = Propagation.NEVER)
        public Object never(Callable<?> work) throws Exception {
            return work.call();
        }

        @Transactional(propagation = Propagation.NEVER, readOnly = true)
        public Object neverReadOnly(Callable<?> work) throws Exception {
            return work.call();
        }

        @Transactional(propagation = Propagation.NESTED)
        public Object nested(Callable<?> work) throws Exception {
            return work.call();
        }

        @Transactional(propagation = Propagation.NESTED, readOnly = true)
        public Object nestedReadOnly(Callable<?> work) throws Exception {
            return work.call();
        }
    }

    private final Annotated annotated;
    private final PlatformTransactionManager manager;
    private final PlatformTransactionManager privateManager;

    Declarations(Annotated annotated, PlatformTransactionManager manager, DataSource dataSource) {
        this.annotated = annotated;
        this.manager = manager;
        this.privateManager = manager instanceof JpaTransactionManager jpa
                ? new JpaTransactionManager(jpa.getEntityManagerFactory())
                : new JdbcTransactionManager(dataSource);
    }

    Object run(Declaration declaration, Propagation propagation, boolean readOnly, Callable<?> work) throws Exception {
        DefaultTransactionAttribute attribute = new DefaultTransactionAttribute(propagation.value());
        attribute.setReadOnly(readOnly);
        return switch (declaration) {
            case ANNOTATION -> byAnnotation(propagation, readOnly, work);
            case TEMPLATE -> byTemplate(new TransactionTemplate(manager, attribute), work);
            case PRIVATE_MANAGER -> byTemplate(new TransactionTemplate(privateManager, attribute), work);
            case RULE_BY_NAME -> {
                ProxyFactory proxy = new ProxyFactory(work);
                proxy.addAdvice(rule(manager, "call", attribute));
                yield ((Callable<?>) proxy.getProxy()).call();
            }
        };
    }

    /** Returns the advice that {@code <tx:advice>} creates for one rule. */
    static TransactionInterceptor rule(TransactionManager manager, String method, TransactionAttribute attribute) {
        NameMatchTransactionAttributeSource rules = new NameMatchTransactionAttributeSource();
        rules.addTransactionalMethod(method, attribute);
        return new TransactionInterceptor(manager, rules);
    }

    private Object byAnnotation(Propagation propagation, boolean readOnly, Callable<?> work) throws Exception {
        return switch (propagation) {
            case REQUIRED -> readOnly ? annotated.requiredReadOnly(work) : annotated.required(work);
            case SUPPORTS -> readOnly ? annotated.supportsReadOnly(work) : annotated.supports(work);
            case MANDATORY -> readOnly ? annotated.mandatoryReadOnly(work) : annotated.mandatory(work);
            case REQUIRES_NEW -> readOnly ? annotated.requiresNewReadOnly(work) : annotated.requiresNew(work);
            case NOT_SUPPORTED -> readOnly ? annotated.notSupportedReadOnly(work) : annotated.notSupported(work);
            case NEVER -> readOnly ? annotated.neverReadOnly(work) : annotated.never(work);
            case NESTED -> readOnly ? annotated.nestedReadOnly(work) : annotated.nested(work);
        };
    }

    private static Object byTemplate(TransactionTemplate template, Callable<?> work) {
        ThrowingSupplier<?> unchecked = work::call;
        return template.execute(status -> unchecked.get());
    }
}
