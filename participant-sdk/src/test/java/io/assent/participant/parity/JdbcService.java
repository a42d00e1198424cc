package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.Branch;
import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.initiator.Propagation;
import io.assent.participant.server.DatabaseServer;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.ThrowingFunction;

/** A small JDBC service without a web server, for tests that vary its configuration. */
class JdbcService {

    private final JdbcTemplate jdbc;

    JdbcService(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    /** Returns a runner with every auto-configuration of the SDK, and nothing that activates it. */
    static WebApplicationContextRunner withoutAssentProperties() {
        Class<?>[] sdk = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> name.startsWith("io.assent."))
                .map(name -> ClassUtils.resolveClassName(name, null))
                .toArray(Class<?>[]::new);
        return new WebApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(sdk))
                .withConfiguration(AutoConfigurations.of(
                        AopAutoConfiguration.class,
                        DataSourceAutoConfiguration.class,
                        DataSourceTransactionManagerAutoConfiguration.class,
                        JdbcTemplateAutoConfiguration.class,
                        TransactionAutoConfiguration.class))
                .withPropertyValues(
                        "spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1",
                        "spring.datasource.username=" + DatabaseServer.USER,
                        "spring.datasource.password=" + DatabaseServer.PASSWORD);
    }

    /** Returns a runner for this service as a participant, on a new H2 database. */
    static WebApplicationContextRunner runner() {
        return withoutAssentProperties()
                .withBean(InProcessCoordinator.class)
                .withBean(JdbcService.class)
                .withPropertyValues(
                        "assent.coordinators=http://127.0.0.1:1",
                        "assent.participant.id=shop",
                        "assent.initiator.timeout=60s",
                        "assent.participant.database-timeout=60s",
                        "assent.participant.drain=100ms");
    }

    static WebApplicationContextRunner runner(String url) {
        return runner().withPropertyValues("spring.datasource.url=" + url);
    }

    /** Returns the service of a started application, after creating its table. */
    static JdbcService of(ApplicationContext application) {
        JdbcService service = application.getBean(JdbcService.class);
        service.jdbc().execute("CREATE TABLE IF NOT EXISTS item (id VARCHAR(40) PRIMARY KEY)");
        return service;
    }

    public JdbcTemplate jdbc() {
        return jdbc;
    }

    public int insert(String id) {
        return jdbc.update("INSERT INTO item VALUES (?)", id);
    }

    public List<String> items() {
        return jdbc.queryForList("SELECT id FROM item ORDER BY id", String.class);
    }

    @Transactional
    public <T> T local(Callable<T> work) throws Exception {
        return work.call();
    }

    @Branch
    public <T> T branch(Callable<T> work) throws Exception {
        return work.call();
    }

    @DistributedTransactional
    public <T> T distributed(Callable<T> work) throws Exception {
        return work.call();
    }

    @DistributedTransactional
    @Branch
    public <T> T inBranch(Callable<T> work) throws Exception {
        return work.call();
    }

    @DistributedTransactional
    @Transactional
    public <T> T distributedAndLocal(Callable<T> work) throws Exception {
        return work.call();
    }

    @DistributedTransactional(propagation = Propagation.REQUIRES_NEW)
    @Transactional
    public <T> T newDistributedAndLocal(Callable<T> work) throws Exception {
        return work.call();
    }

    /** Runs the steps in a transaction that fails after the last one. */
    static void abortAfter(ThrowingFunction<Callable<?>, ?> transaction, Callable<?>... steps) {
        assertThatThrownBy(() -> transaction.applyWithException(() -> {
                    Scenario.steps(steps);
                    throw new IllegalStateException("withdrawn");
                }))
                .hasMessage("withdrawn");
    }

    /** Checks that one branch commits, and that another branch and a local transaction roll back. */
    static void assertCommitsAndRollsBack(JdbcService service) throws Exception {
        service.inBranch(() -> service.insert("committed"));
        assertThatThrownBy(() -> service.distributed(() -> {
                    service.local(() -> service.insert("aborted"));
                    throw new IllegalStateException("withdrawn");
                }))
                .hasMessage("withdrawn");
        assertThatThrownBy(() -> service.local(() -> {
                    service.insert("rolled back");
                    throw new IllegalStateException("withdrawn");
                }))
                .hasMessage("withdrawn");
        assertThat(service.items()).containsExactly("committed");
    }
}
