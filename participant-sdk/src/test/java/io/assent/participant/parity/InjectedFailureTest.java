package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.assent.participant.CleanThread;
import io.assent.participant.parity.Program.Declaration;
import io.assent.participant.parity.ProgramRunner.Form;
import io.assent.protocol.SystemTest;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.SingletonTargetSource;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Throws an exception at each call that a transaction makes to the application's data source, connections and
 * callbacks. The transaction must be atomic, and must leave its thread clean.
 */
@SystemTest
class InjectedFailureTest {

    /** Spring itself leaves the thread unusable after a failure in these, also under {@code @Transactional}. */
    private static final Set<String> EXCLUDED =
            Set.of("afterBegin", "suspend", "resume", "getOrder", "hashCode", "equals", "toString");

    private final Thread thread = Thread.currentThread();
    private int callsUntilFailure = -1;
    private String failedCall = "";

    private <T> T failing(Class<T> type, T target) {
        ProxyFactory proxy = new ProxyFactory(type, new SingletonTargetSource(target));
        proxy.addAdvice((MethodInterceptor) call -> {
            String name = call.getMethod().getName();
            if (Thread.currentThread() == thread && !EXCLUDED.contains(name) && callsUntilFailure-- == 0) {
                failedCall = type.getSimpleName() + "." + name;
                if (name.equals("close")) {
                    call.proceed();
                }
                throw call.getMethod().getExceptionTypes().length > 0
                        ? new SQLException("injected")
                        : new IllegalStateException("injected");
            }
            Object result = call.proceed();
            return result instanceof Connection connection ? failing(Connection.class, connection) : result;
        });
        return type.cast(proxy.getProxy());
    }

    @ParameterizedTest
    @EnumSource
    void failureAtAnyCallStoresAllRowsOrNoneAndLeavesTheThreadClean(Form form) {
        Arrangement.runner(
                        Arrangement.newH2Database(),
                        (primary, replica) -> new LazyConnectionDataSourceProxy(failing(DataSource.class, primary)))
                .run(application -> {
                    application
                            .getBean(ConfigurableTransactionManager.class)
                            .addListener(
                                    failing(TransactionExecutionListener.class, new TransactionExecutionListener() {}));
                    int call = 0;
                    do {
                        runFailingAt(call++, form, application);
                    } while (!failedCall.isEmpty());
                    assertThat(call).isGreaterThan(20);
                });
    }

    private void runFailingAt(int call, Form form, ApplicationContext application) throws Exception {
        JdbcService service = JdbcService.of(application);
        service.jdbc().update("DELETE FROM item");
        Callable<?> work = () -> Scenario.steps(
                () -> service.local(() -> {
                    TransactionSynchronizationManager.registerSynchronization(
                            failing(TransactionSynchronization.class, new TransactionSynchronization() {}));
                    return service.insert("cup");
                }),
                () -> application
                        .getBean(Declarations.class)
                        .run(Declaration.TEMPLATE, Propagation.REQUIRES_NEW, false, service::items),
                service::items,
                () -> service.local(() -> service.insert("tea")));
        failedCall = "";
        callsUntilFailure = call;

        Throwable failure = catchThrowable(() -> {
            switch (form) {
                case TRANSACTIONAL -> service.local(work);
                case BRANCH -> new ReceivedRequests(application).serve(() -> service.branch(work));
                case TRANSACTIONAL_INITIATOR -> service.distributedAndLocal(work);
                case BARE_INITIATOR -> service.distributed(work);
            }
        });

        callsUntilFailure = -1;
        assertThat(CleanThread.leftovers())
                .as("after call %d, %s", call, failedCall)
                .isEmpty();
        List<String> all = List.of("cup", "tea");
        assertThat(service.items())
                .as("after call %d, %s", call, failedCall)
                .isIn(all, failure == null ? all : List.of());
    }
}
