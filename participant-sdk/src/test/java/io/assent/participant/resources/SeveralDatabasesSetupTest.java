package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.security.web.DefaultSecurityFilterChain;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.util.Assert;

/** Tests a service that has two databases with Spring Security, after a failed rollback, and after a crash. */
@SystemTest
class SeveralDatabasesSetupTest {

    /** Makes the first rollback in the main database throw, as an application's decorator could. */
    static class FailingRollback implements BeanPostProcessor {

        private final AtomicBoolean failed = new AtomicBoolean();

        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            return bean instanceof BranchResource resource
                            && resource.participant().equals("shop")
                    ? proxy(
                            bean,
                            call -> call.getMethod().getName().equals("branch")
                                    ? proxy(call.proceed(), this::failFirstRollback)
                                    : call.proceed())
                    : bean;
        }

        private Object failFirstRollback(MethodInvocation call) throws Throwable {
            Object result = call.proceed();
            Assert.state(!call.getMethod().getName().startsWith("rollBack") || failed.getAndSet(true), "broken");
            return result;
        }

        private static Object proxy(Object target, MethodInterceptor interceptor) {
            ProxyFactory factory = new ProxyFactory(target);
            factory.addAdvice(interceptor);
            return factory.getProxy();
        }
    }

    static class Secured {

        @Bean
        SecurityFilterChain applicationChain() {
            return new DefaultSecurityFilterChain(request -> true);
        }
    }

    private static List<Integer> rows(RunningService service) {
        return Stream.of(service.shop(), service.stock())
                .map(jdbc -> jdbc.queryForList("SELECT id FROM item").size())
                .toList();
    }

    @Test
    void aFailedRollbackDoesNotKeepTheOtherDatabaseLocked() {
        try (RunningService service = new RunningService(List.of(FailingRollback.class))) {
            service.call(() -> {
                service.work().shopBranch(() -> service.shop().update("INSERT INTO item VALUES ('a')"));
                service.work().stockBranch(() -> service.stock().update("INSERT INTO item VALUES ('a')"));
                service.bean(LocalBranches.class).rollBack(TransactionContext.current());
            });

            assertThat(service.bean(FailingRollback.class).failed).isTrue();
            assertThat(service.stock().update("INSERT INTO item VALUES ('a')")).isOne();
        }
    }

    @Test
    void springSecurityExemptsOnlyTheEndpointsOfParticipants() {
        try (RunningService service = new RunningService(List.of(Secured.class))) {
            SecurityFilterChain chain = service.context().getBean("assentEndpointSecurity", SecurityFilterChain.class);
            Predicate<String> isExempt = suffix -> {
                MockHttpServletRequest request = new MockHttpServletRequest();
                request.setServletPath("/assent/v1/branches" + suffix);
                return chain.matches(request);
            };

            assertThat(isExempt).accepts("", "/stock").rejects("/other");
        }
    }

    @Test
    void eachDatabaseRecoversItsPreparedBranchAfterACrash(@TempDir Path directory) {
        String[] settings = {
            "spring.datasource.url=jdbc:h2:file:" + directory.resolve("shop"),
            "stock.jdbc-url=jdbc:h2:file:" + directory.resolve("stock"),
            "assent.participant.lookup.after=10ms"
        };
        TransactionId transaction;
        try (RunningService crashed = new RunningService(List.of(), settings)) {
            transaction = crashed.call(() -> {
                        crashed.work().shopBranch(() -> crashed.shop().update("INSERT INTO item VALUES ('a')"));
                        crashed.work().stockBranch(() -> crashed.stock().update("INSERT INTO item VALUES ('a')"));
                        crashed.bean(LocalBranches.class).prepare(TransactionContext.current());
                    })
                    .transaction();
            List.of(crashed.shop(), crashed.stock()).forEach(SeveralDatabasesSetupTest::crash);
        }

        try (RunningService restarted = new RunningService(List.of(), settings)) {
            assertThat(rows(restarted)).containsExactly(0, 0);
            // The coordinator records the outcome, but sends no message.
            new RunningService.Call(transaction, List.of(), restarted.bean(CoordinatorClient.class)).commit();

            RunningService.eventually().until(() -> rows(restarted), List.of(1, 1)::equals);
        }
    }

    static void crash(JdbcTemplate database) {
        HikariDataSource pool = (HikariDataSource) database.getDataSource();
        try (Statement statement = DatabaseServer.connect(pool.getJdbcUrl()).createStatement()) {
            statement.execute("SHUTDOWN IMMEDIATELY");
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }
}
