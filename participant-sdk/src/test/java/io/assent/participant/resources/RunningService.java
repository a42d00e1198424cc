package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.Branch;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.internal.action.ActionInterceptor;
import io.assent.participant.internal.action.ActionWorker;
import io.assent.participant.internal.action.journal.PendingAction;
import io.assent.participant.internal.state.BranchField;
import io.assent.participant.internal.state.BranchMember;
import io.assent.participant.parity.InProcessCoordinator;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.Headers;
import io.assent.protocol.coordinator.Step;
import jakarta.servlet.ServletException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.awaitility.core.ConditionFactory;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.AnnotatedBeanDefinitionReader;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.context.support.GenericWebApplicationContext;

/** A service with the databases "shop" and "stock", without a web server. Both have the table {@code item}. */
final class RunningService implements AutoCloseable {

    private static final Pattern NEEDED = Pattern.compile("io\\.assent\\..*|.*\\.modulith\\..*"
            + "|.*\\.(Aop|DataSource|DataSourceTransactionManager|JdbcTemplate|Transaction|Jackson)AutoConfiguration");

    private final GenericWebApplicationContext context = new GenericWebApplicationContext();

    /** Runs work under each of the annotations. */
    static class Work {

        @DistributedTransactional
        public void distributed(Runnable work) {
            work.run();
        }

        @Branch
        public void shopBranch(Runnable work) {
            work.run();
        }

        @Branch("stockManager")
        public void stockBranch(Runnable work) {
            work.run();
        }

        @Transactional
        public void shop(Runnable work) {
            work.run();
        }

        @Transactional("stockManager")
        public void stock(Runnable work) {
            work.run();
        }
    }

    /** Lets a test run a script instead of the next call of one step of any action. */
    static final class Steps implements ActionInterceptor {

        private final Map<Step, Consumer<Runnable>> scripts = new ConcurrentHashMap<>();

        void next(Step step, Consumer<Runnable> script) {
            scripts.put(step, script);
        }

        @Override
        public void intercept(String handler, Step step, UUID action, Runnable call) {
            Objects.<Consumer<Runnable>>requireNonNullElse(scripts.remove(step), Runnable::run)
                    .accept(call);
        }
    }

    @EnableAutoConfiguration
    @Import({Work.class, Steps.class, InProcessCoordinator.class})
    static class Application {

        @Bean(defaultCandidate = false)
        @ConfigurationProperties("stock")
        HikariDataSource stockDataSource() {
            return new HikariDataSource();
        }

        @Bean(defaultCandidate = false)
        JdbcTransactionManager stockManager(@Qualifier("stockDataSource") DataSource dataSource) {
            return new JdbcTransactionManager(dataSource);
        }
    }

    static String newH2Database() {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    }

    /** Starts the service with more beans. The given properties override the defaults. */
    RunningService(List<Class<?>> beans, String... properties) {
        String unneeded = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(NEEDED.asMatchPredicate().negate())
                .collect(Collectors.joining(","));
        TestPropertyValues.of(
                        "spring.autoconfigure.exclude=" + unneeded,
                        "spring.datasource.url=" + newH2Database(),
                        "spring.datasource.username=" + DatabaseServer.USER,
                        "spring.datasource.password=" + DatabaseServer.PASSWORD,
                        "stock.jdbc-url=" + newH2Database(),
                        "stock.username=" + DatabaseServer.USER,
                        "stock.password=" + DatabaseServer.PASSWORD,
                        "assent.coordinators=http://127.0.0.1:1",
                        "assent.participant.id=shop",
                        "assent.participant.drain=100ms",
                        "assent.participant.database-timeout=60s",
                        "assent.participant.databases.stock.id=stock",
                        "assent.participant.databases.stock.data-source=stockDataSource",
                        "assent.participant.databases.stock.transaction-manager=stockManager",
                        "assent.actions.scan-interval=20ms",
                        "assent.actions.max-retry-delay=50ms")
                .and(properties)
                .applyTo(context);
        AnnotatedBeanDefinitionReader reader = new AnnotatedBeanDefinitionReader(context);
        beans.forEach(reader::register);
        reader.register(Application.class);
        context.refresh();
        List.of(shop(), stock())
                .forEach(jdbc -> jdbc.execute("CREATE TABLE IF NOT EXISTS item (id VARCHAR(80) PRIMARY KEY)"));
    }

    <T> T bean(Class<T> type) {
        return context.getBean(type);
    }

    ApplicationContext context() {
        return context;
    }

    Work work() {
        return bean(Work.class);
    }

    JdbcTemplate shop() {
        return bean(JdbcTemplate.class);
    }

    JdbcTemplate stock() {
        return new JdbcTemplate(context.getBean("stockDataSource", DataSource.class));
    }

    /** Runs the work in a transaction that this service initiates, and waits for its actions. */
    void commit(Runnable work) {
        work().distributed(work);
        awaitActions();
    }

    /** Runs the work in a transaction that then fails, and waits for its actions. */
    void abort(Runnable work) {
        assertThatThrownBy(() -> work().distributed(() -> {
                    work.run();
                    throw new IllegalStateException("withdrawn");
                }))
                .hasMessage("withdrawn");
        awaitActions();
    }

    /** A request that has been served, and whose transaction the test decides. */
    record Call(TransactionId transaction, List<Member> members, CoordinatorClient coordinator) {

        void commit() {
            coordinator.commit(transaction, members, Deadline.in(Duration.ofMinutes(1)));
        }

        void abort() {
            coordinator.abort(transaction, null, members, Deadline.in(Duration.ofMinutes(1)));
        }
    }

    /** Runs the work as a request in a new transaction of another service. */
    Call call(Runnable work) {
        return call(work, Map.of());
    }

    Call call(Runnable work, Map<String, String> headers) {
        return call(InProcessCoordinator.issue(), work, headers);
    }

    Call call(TransactionId transaction, Runnable work, Map<String, String> headers) {
        MockHttpServletRequest request = new MockHttpServletRequest("POST", "/");
        request.addHeader(Headers.TRANSACTION, transaction.toString());
        request.addHeader(Headers.TIMEOUT, "PT5M");
        headers.forEach(request::addHeader);
        MockHttpServletResponse response = new MockHttpServletResponse();
        try {
            context.getBean("assentTransactionFilter", FilterRegistrationBean.class)
                    .getFilter()
                    .doFilter(request, response, (in, out) -> work.run());
        } catch (IOException | ServletException e) {
            throw new IllegalStateException(e);
        }
        List<Member> members = BranchField.readAnswer(response.getHeaders(Headers.BRANCH)).members().stream()
                .map(BranchMember::member)
                .toList();
        return new Call(transaction, members, bean(CoordinatorClient.class));
    }

    /** Returns the incomplete actions of both databases. */
    List<PendingAction> actions() {
        return context.getBeanProvider(ActionWorker.class).stream()
                .flatMap(worker -> worker.pending().stream())
                .toList();
    }

    void awaitActions() {
        eventually().until(this::actions, List::isEmpty);
    }

    static ConditionFactory eventually() {
        return await().atMost(Duration.ofMinutes(1)).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(5));
    }

    /** Returns the cause of a failure to start. */
    static Throwable startupFailure(List<Class<?>> beans, String... properties) {
        Throwable failure = catchThrowable(() -> new RunningService(beans, properties).close());
        assertThat(failure).isNotNull();
        return NestedExceptionUtils.getMostSpecificCause(failure);
    }

    @Override
    public void close() {
        context.close();
    }
}
