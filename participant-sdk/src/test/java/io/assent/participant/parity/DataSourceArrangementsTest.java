package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.protocol.SystemTest;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import javax.sql.XADataSource;
import net.ttddyy.dsproxy.support.ProxyDataSourceBuilder;
import org.aopalliance.intercept.MethodInterceptor;
import org.h2.jdbcx.JdbcDataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.target.SingletonTargetSource;
import org.springframework.beans.factory.config.BeanDefinitionHolder;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionReaderUtils;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;

/**
 * Tests that connection pools and data source wrappers work alike in distributed and local transactions. An
 * unsupported setup must fail at startup.
 */
@SystemTest
class DataSourceArrangementsTest {

    private static final ThreadLocal<@Nullable String> TENANT = new ThreadLocal<>();

    private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";

    private static class Tenants extends DelegatingDataSource {
        Tenants(DataSource pool) {
            super(pool);
        }

        @Override
        public Connection getConnection() throws SQLException {
            Connection connection = super.getConnection();
            connection.setSchema(Objects.requireNonNullElse(TENANT.get(), "PUBLIC"));
            return connection;
        }
    }

    /** A wrapper that the SDK cannot look into. */
    static class Opaque extends AbstractDataSource {
        private final DataSource pool;

        Opaque(DataSource pool) {
            this.pool = pool;
        }

        @Override
        public Connection getConnection() throws SQLException {
            return new Tenants(pool).getConnection();
        }

        @Override
        public Connection getConnection(String user, String password) throws SQLException {
            return getConnection();
        }
    }

    static class TenantPool extends HikariDataSource {
        @Override
        public Connection getConnection() throws SQLException {
            Connection connection = super.getConnection();
            connection.setSchema(Objects.requireNonNullElse(TENANT.get(), "PUBLIC"));
            return connection;
        }
    }

    private <T extends HikariDataSource> T configured(T pool) {
        pool.setJdbcUrl(url);
        return pool;
    }

    private WebApplicationContextRunner wrapperAroundPoolBean(UnaryOperator<DataSource> wrapper) {
        return JdbcService.runner().withInitializer(context -> {
            GenericApplicationContext beans = (GenericApplicationContext) context;
            beans.registerBean("pool", DataSource.class, () -> configured(new HikariDataSource()));
            beans.registerBean(
                    "dataSource",
                    DataSource.class,
                    () -> wrapper.apply(beans.getBean("pool", DataSource.class)),
                    bean -> bean.setPrimary(true));
        });
    }

    private static void assertTenantsAreSeparate(ApplicationContext application) throws Exception {
        JdbcService service = JdbcService.of(application);
        service.jdbc().execute("CREATE SCHEMA south; CREATE TABLE south.item (id VARCHAR(40))");

        List<String> read = service.distributed(() -> {
            as("SOUTH", () -> service.branch(() -> service.insert("south")));
            service.local(() -> service.insert("default"));
            return as("SOUTH", service::items);
        });

        assertThat(read).containsExactly("south");
        assertThat(service.items()).containsExactly("default");
        assertThat(as("SOUTH", service::items)).containsExactly("south");
    }

    private static <T> T as(String tenant, Callable<T> work) throws Exception {
        TENANT.set(tenant);
        try {
            return work.call();
        } finally {
            TENANT.remove();
        }
    }

    @Test
    void tenantWrapperAroundItsOwnPoolSelectsTheSchemaInABranch() {
        JdbcService.runner()
                .withBean(DataSource.class, () -> new Tenants(configured(new HikariDataSource())))
                .run(DataSourceArrangementsTest::assertTenantsAreSeparate);
    }

    @Test
    void tenantWrapperAroundAPoolBeanSelectsTheSchemaInABranch() {
        wrapperAroundPoolBean(Tenants::new).run(DataSourceArrangementsTest::assertTenantsAreSeparate);
    }

    @Test
    void opaqueWrapperAroundAPoolBeanSelectsTheSchemaInABranch() {
        wrapperAroundPoolBean(Opaque::new).run(DataSourceArrangementsTest::assertTenantsAreSeparate);
    }

    @Test
    void startupFailsIfBranchConnectionsWouldBypassADataSourceWrapper() {
        for (Supplier<DataSource> bean : List.<Supplier<DataSource>>of(
                () -> new Opaque(configured(new HikariDataSource())), () -> configured(new TenantPool()))) {
            JdbcService.runner()
                    .withBean(DataSource.class, bean)
                    .run(application -> assertThat(application)
                            .getFailure()
                            .rootCause()
                            .hasMessageContaining("A branch would bypass"));
        }
    }

    /** Returns a tenant wrapper that is a JDK proxy and does not reveal its pool. */
    private DataSource jdkProxy() {
        DataSource target = new Opaque(configured(new HikariDataSource()));
        return (DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, method, arguments) -> method.invoke(target, arguments));
    }

    /** Returns a tenant wrapper that is an advice on the pool. */
    private DataSource advisedPool() {
        ProxyFactory proxy = new ProxyFactory(configured(new HikariDataSource()));
        proxy.addAdvice((MethodInterceptor) call -> {
            Object result = call.proceed();
            if (result instanceof Connection connection) {
                connection.setSchema(Objects.requireNonNullElse(TENANT.get(), "PUBLIC"));
            }
            return result;
        });
        return (DataSource) proxy.getProxy();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void startupFailsIfBranchConnectionsWouldBypassADataSourceProxy(boolean springAop) {
        JdbcService.runner()
                .withBean(DataSource.class, () -> springAop ? advisedPool() : jdkProxy())
                .withBean(XADataSource.class, () -> {
                    JdbcDataSource database = new JdbcDataSource();
                    database.setURL(url);
                    ProxyFactory onlyXa = new ProxyFactory(XADataSource.class, new SingletonTargetSource(database));
                    return (XADataSource) onlyXa.getProxy();
                })
                .run(application ->
                        assertThat(application).getFailure().rootCause().hasMessageContaining("A branch would bypass"));
    }

    @Test
    void branchesCommitAndRollBackIfThePoolIsBehindAScopedProxy() {
        JdbcService.runner()
                .withInitializer(context -> {
                    GenericApplicationContext beans = (GenericApplicationContext) context;
                    BeanDefinitionHolder pool = new BeanDefinitionHolder(
                            new RootBeanDefinition(HikariDataSource.class, () -> configured(new HikariDataSource())),
                            "dataSource");
                    BeanDefinitionReaderUtils.registerBeanDefinition(
                            ScopedProxyUtils.createScopedProxy(pool, beans, true), beans);
                })
                .run(application -> JdbcService.assertCommitsAndRollsBack(JdbcService.of(application)));
    }

    @Test
    void bypassWrappersPropertyAllowsAWrapperThatBranchesBypass() {
        JdbcService.runner()
                .withBean(DataSource.class, () -> configured(new TenantPool()))
                .withPropertyValues("assent.participant.bypass-wrappers=true")
                .run(application -> JdbcService.assertCommitsAndRollsBack(JdbcService.of(application)));
    }

    @Test
    @Timeout(120)
    void aLazyProxyStillRollsBackLocalTransactionsIfABranchUsesItFirst() {
        try (HikariDataSource pool = configured(new HikariDataSource())) {
            new JdbcTemplate(pool).execute("CREATE TABLE item (id VARCHAR(40))");
        }
        wrapperAroundPoolBean(LazyConnectionDataSourceProxy::new)
                .withPropertyValues("assent.participant.data-source=pool")
                .run(application -> JdbcService.assertCommitsAndRollsBack(application.getBean(JdbcService.class)));
    }

    @Test
    @Timeout(120)
    void branchesCommitAndRollBackWithLazyConnectionFetch() {
        JdbcService.runner()
                .withPropertyValues("spring.datasource.connection-fetch=lazy")
                .run(application -> JdbcService.assertCommitsAndRollsBack(JdbcService.of(application)));
    }

    @Test
    @Timeout(120)
    void anSqlLoggerSeesTheStatementsOfABranch() {
        List<String> logged = new CopyOnWriteArrayList<>();
        BeanPostProcessor logger = new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                return bean instanceof DataSource pool
                        ? ProxyDataSourceBuilder.create(pool)
                                .afterQuery((execution, queries) ->
                                        logged.add(queries.getFirst().getQuery()))
                                .build()
                        : bean;
            }
        };
        JdbcService.runner().withBean(BeanPostProcessor.class, () -> logger).run(application -> {
            JdbcService.assertCommitsAndRollsBack(JdbcService.of(application));
            assertThat(logged).filteredOn(sql -> sql.startsWith("INSERT")).hasSize(3);
        });
    }

    @ParameterizedTest
    @CsvSource({
        "org.apache.tomcat.jdbc.pool.DataSource, spring.datasource.tomcat.init-s-q-l",
        "org.apache.commons.dbcp2.BasicDataSource, spring.datasource.dbcp2.connection-init-sqls",
        "com.zaxxer.hikari.HikariDataSource, spring.datasource.hikari.connection-init-sql"
    })
    void branchesCommitAndRunTheInitSqlWithEverySupportedPool(String pool, String initSql) {
        JdbcService.runner()
                .withPropertyValues("spring.datasource.type=" + pool, initSql + "=SET @shop = 7")
                .run(application -> {
                    JdbcService service = JdbcService.of(application);
                    JdbcService.assertCommitsAndRollsBack(service);
                    assertThat(service.inBranch(() -> service.jdbc().queryForObject("SELECT @shop", Integer.class)))
                            .isEqualTo(7);
                });
    }
}
