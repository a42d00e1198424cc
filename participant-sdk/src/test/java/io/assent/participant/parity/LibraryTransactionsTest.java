package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.WorkOutsideBranchException;
import io.assent.protocol.SystemTest;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.Callable;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbc.JdbcLockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;
import org.springframework.session.jdbc.config.annotation.web.http.EnableJdbcHttpSession;

/** Tests libraries that run their own transactions, wherever a distributed one calls them. */
@SystemTest
class LibraryTransactionsTest {

    private static final int PLACES = 6;

    /** Runs the work before, inside and after a branch, in an initiator and in a received request. Both then abort. */
    private static void runEverywhereAndAbort(ApplicationContext application, Callable<?> work) {
        JdbcService service = JdbcService.of(application);
        Callable<?> inBranch = () -> service.branch(() -> Scenario.steps(() -> service.insert("order"), work));
        JdbcService.abortAfter(service::distributed, work, inBranch, work);
        JdbcService.abortAfter(new ReceivedRequests(application)::serve, work, inBranch, work);
        assertThat(service.items()).isEmpty();
    }

    @ParameterizedTest(name = "with JdbcTemplate: {0}")
    @ValueSource(booleans = {true, false})
    void shedLockKeepsItsLocksAfterAnAbort(boolean template) {
        Arrangement.ROUTER_WITH_REPLICA.runner(Arrangement.newH2Database()).run(application -> {
            JdbcTemplate jdbc = application.getBean(JdbcTemplate.class);
            jdbc.execute("CREATE TABLE shedlock (name VARCHAR(64) PRIMARY KEY, lock_until TIMESTAMP,"
                    + " locked_at TIMESTAMP, locked_by VARCHAR(255))");
            LockProvider locks =
                    template ? new JdbcTemplateLockProvider(jdbc) : new JdbcLockProvider(jdbc.getDataSource());

            runEverywhereAndAbort(
                    application,
                    () -> locks.lock(new LockConfiguration(
                                    Instant.now(), UUID.randomUUID().toString(), Duration.ofHours(1), Duration.ZERO))
                            .orElseThrow());

            assertThat(jdbc.queryForList("SELECT * FROM shedlock")).hasSize(PLACES);
        });
    }

    @Test
    void jdbiTransactionJoinsTheBranchAndItsRollbackAbortsIt() {
        JdbcService.runner().run(application -> {
            JdbcService service = JdbcService.of(application);
            Jdbi jdbi = Jdbi.create(service.jdbc().getDataSource());

            service.distributedAndLocal(
                    () -> jdbi.inTransaction(handle -> handle.execute("INSERT INTO item VALUES ('kept')")));
            assertThatThrownBy(() ->
                            service.distributedAndLocal(() -> Scenario.catching(() -> jdbi.inTransaction(handle -> {
                                handle.execute("INSERT INTO item VALUES ('undone')");
                                throw new IllegalStateException();
                            }))))
                    .hasMessageContaining("called rollback()");

            assertThat(service.items()).containsExactly("kept");
        });
    }

    @Test
    void writeDuringTheCreationOfAPrototypeIsRejectedOutsideTheBranch() {
        JdbcService.runner().run(application -> {
            JdbcService service = JdbcService.of(application);
            ((GenericApplicationContext) application.getSourceApplicationContext())
                    .registerBean(
                            "cart", Integer.class, () -> service.insert("cart"), bean -> bean.setScope("prototype"));

            assertThatThrownBy(() -> service.distributed(() -> application.getBean("cart")))
                    .hasRootCauseInstanceOf(WorkOutsideBranchException.class);

            assertThat(service.items()).isEmpty();
        });
    }

    @EnableJdbcHttpSession
    static class Sessions {}

    @Test
    void springSessionKeepsItsSessionsAfterAnAbort() {
        JdbcService.runner().withUserConfiguration(Sessions.class).run(application -> {
            JdbcTemplate jdbc = application.getBean(JdbcTemplate.class);
            jdbc.execute("RUNSCRIPT FROM 'classpath:org/springframework/session/jdbc/schema-h2.sql'");
            SessionRepository<?> sessions = application.getBean(SessionRepository.class);

            runEverywhereAndAbort(application, () -> saveAndLoad(sessions));

            assertThat(jdbc.queryForList("SELECT * FROM spring_session")).hasSize(PLACES);
        });
    }

    private static <S extends Session> String saveAndLoad(SessionRepository<S> sessions) {
        S session = sessions.createSession();
        sessions.save(session);
        return sessions.findById(session.getId()).getId();
    }
}
