package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.springframework.transaction.annotation.Isolation.SERIALIZABLE;
import static org.springframework.transaction.annotation.Propagation.NESTED;
import static org.springframework.transaction.annotation.Propagation.NOT_SUPPORTED;
import static org.springframework.transaction.annotation.Propagation.REQUIRES_NEW;
import static org.springframework.transaction.annotation.Propagation.SUPPORTS;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.Branch;
import io.assent.participant.BranchOutside;
import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.xa.spring.BranchAccess;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import io.assent.participant.internal.xa.spring.WorkPosition;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Tests where the work of a Spring transaction goes, for each situation of the thread, each kind of manager and each
 * declaration. It observes real transactions on H2, and compares the result with {@code destinations.txt}, which
 * explains its notation. {@code -Dassent.test.destinations=write} rewrites that table.
 */
@SystemTest
class DestinationTableTest {

    private static final Path TABLE = Path.of("src/test/resources/destinations.txt");
    private static final String FIRST_SECTION = "\n== ";
    private static final String TITLES =
            "REQUIRED read-only SERIALIZABLE REQUIRES_NEW +read-only NOT_SUPPORTED +read-only SUPPORTS NESTED";
    private static final List<String> COLUMNS = List.of(
            "required",
            "readOnly",
            "serializable",
            "requiresNew",
            "requiresNewReadOnly",
            "notSupported",
            "notSupportedReadOnly",
            "supports",
            "nested");

    /** Has a method for each column. A subclass selects another manager by its qualifier. */
    static class Declared {

        @Transactional
        public void required(Runnable work) {
            work.run();
        }

        @Transactional(readOnly = true)
        public void readOnly(Runnable work) {
            work.run();
        }

        @Transactional(isolation = SERIALIZABLE)
        public void serializable(Runnable work) {
            work.run();
        }

        @Transactional(propagation = REQUIRES_NEW)
        public void requiresNew(Runnable work) {
            work.run();
        }

        @Transactional(propagation = REQUIRES_NEW, readOnly = true)
        public void requiresNewReadOnly(Runnable work) {
            work.run();
        }

        @Transactional(propagation = NOT_SUPPORTED)
        public void notSupported(Runnable work) {
            work.run();
        }

        @Transactional(propagation = NOT_SUPPORTED, readOnly = true)
        public void notSupportedReadOnly(Runnable work) {
            work.run();
        }

        @Transactional(propagation = SUPPORTS)
        public void supports(Runnable work) {
            work.run();
        }

        @Transactional(propagation = NESTED)
        public void nested(Runnable work) {
            work.run();
        }

        @Branch
        public void branch(Runnable work) {
            work.run();
        }

        @Branch(readOnly = true, outside = BranchOutside.LOCAL)
        public void readOnlyBranch(Runnable work) {
            work.run();
        }

        @Branch(isolation = SERIALIZABLE)
        public void serializableBranch(Runnable work) {
            work.run();
        }
    }

    @Qualifier("stockManager")
    static class OnStock extends Declared {}

    @Qualifier("finalManager")
    static class OnFinal extends Declared {}

    @Qualifier("foreignManager")
    static class OnForeign extends Declared {}

    @Qualifier("unsynchronizedManager")
    static class OnUnsynchronized extends Declared {}

    @DistributedTransactional
    static class Initiating extends Declared {}

    static final class FinalTransactions extends JdbcTransactionManager {
        FinalTransactions(DataSource dataSource) {
            super(dataSource);
        }
    }

    static class Managers {

        @Bean(defaultCandidate = false)
        @ConfigurationProperties("third")
        HikariDataSource finalDataSource() {
            return new HikariDataSource();
        }

        @Bean(defaultCandidate = false)
        HikariDataSource foreignDataSource() {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(RunningService.newH2Database());
            return pool;
        }

        @Bean(defaultCandidate = false)
        FinalTransactions finalManager(@Qualifier("finalDataSource") DataSource dataSource) {
            return new FinalTransactions(dataSource);
        }

        @Bean(defaultCandidate = false)
        JdbcTransactionManager foreignManager(@Qualifier("foreignDataSource") DataSource dataSource) {
            return new JdbcTransactionManager(dataSource);
        }

        @Bean(defaultCandidate = false)
        JdbcTransactionManager unsynchronizedManager(DataSource dataSource) {
            JdbcTransactionManager manager = new JdbcTransactionManager(dataSource);
            manager.setTransactionSynchronization(JdbcTransactionManager.SYNCHRONIZATION_NEVER);
            return manager;
        }
    }

    private record Database(String name, Declared methods, PlatformTransactionManager manager, JdbcTemplate jdbc) {}

    @AutoClose
    private final RunningService service = new RunningService(
            List.of(
                    Managers.class,
                    Declared.class,
                    OnStock.class,
                    OnFinal.class,
                    OnForeign.class,
                    OnUnsynchronized.class,
                    Initiating.class),
            "third.jdbc-url=" + RunningService.newH2Database(),
            "third.username=sa",
            "assent.participant.databases.final.id=final",
            "assent.participant.databases.final.data-source=finalDataSource",
            "assent.participant.databases.final.transaction-manager=finalManager");

    private final UnitOfWorkTracker units = service.bean(UnitOfWorkTracker.class);
    private final Database shop = database("shop", "Declared", "transactionManager");
    private final Database stock = database("stock", "OnStock", "stockManager");
    private final Database withFinalManager = database("final", "OnFinal", "finalManager");
    private final Database foreign = database("foreign", "OnForeign", "foreignManager");
    private final Database unsynchronized = database("unsynchronized", "OnUnsynchronized", "unsynchronizedManager");
    private final List<String> errors = new ArrayList<>();

    private Declared methods(String type) {
        return service.context().getBean("destinationTableTest." + type, Declared.class);
    }

    private Database database(String name, String methods, String managerName) {
        JdbcTransactionManager manager = service.context().getBean(managerName, JdbcTransactionManager.class);
        JdbcTemplate jdbc = new JdbcTemplate(Objects.requireNonNull(manager.getDataSource()));
        jdbc.execute("CREATE TABLE IF NOT EXISTS item (id VARCHAR(80) PRIMARY KEY)");
        return new Database(name, methods(methods), manager, jdbc);
    }

    /** Each situation surrounds the observed transaction with these steps, outermost first. */
    private Map<String, List<Consumer<Runnable>>> situations() {
        Consumer<Runnable> initiator = work -> service.work().distributed(() -> {
            work.run();
            throw new IllegalStateException("withdrawn");
        });
        Consumer<Runnable> request =
                work -> service.call(() -> ignoreFailure(work)).abort();
        Consumer<Runnable> branch = work -> shop.methods.branch(afterChange(shop, work));
        Consumer<Runnable> inShop = work -> shop.methods.required(afterChange(shop, work));
        Consumer<Runnable> inStock = work -> stock.methods.required(afterChange(stock, work));
        Consumer<Runnable> changed = work -> {
            Stream.of(shop, stock, withFinalManager).forEach(each -> each.methods.branch(afterChange(each, () -> {})));
            work.run();
        };
        Consumer<Runnable> template = template(shop, "notSupported");

        Map<String, List<Consumer<Runnable>>> all = new LinkedHashMap<>();
        all.put("No distributed transaction", List.of());
        all.put("Initiator", List.of(initiator));
        all.put("Initiator, after changes", List.of(initiator, changed));
        all.put("Initiator > shop", List.of(initiator, inShop));
        all.put("Initiator > shop SUPPORTS", List.of(initiator, shop.methods::supports));
        all.put("Initiator > shop NOT_SUPPORTED", List.of(initiator, shop.methods::notSupported));
        all.put("Request", List.of(request));
        all.put("Request, after changes", List.of(request, changed));
        all.put("Request > shop", List.of(request, shop.methods::required));
        all.put("Request > another thread", List.of(request, DestinationTableTest::onAnotherThread));
        all.put("Request > @Branch", List.of(request, branch));
        all.put("Request, after changes > @Branch", List.of(request, changed, shop.methods::branch));
        all.put("Request > @Branch > stock", List.of(request, branch, inStock));
        all.put("Request > @Branch > stock read-only", List.of(request, branch, stock.methods::readOnly));
        all.put("Request > @Branch > shop REQUIRES_NEW", List.of(request, branch, shop.methods::requiresNew));
        all.put("Request > @Branch > shop NOT_SUPPORTED template", List.of(request, branch, template));
        all.put("Request > shop NOT_SUPPORTED > @Branch", List.of(request, shop.methods::notSupported, branch));
        all.put(
                "Request > stock @Branch > shop > stock REQUIRES_NEW",
                List.of(request, stock.methods::branch, inShop, stock.methods::requiresNew));
        all.put(
                "Request > @Branch > TransactionContext.suspend()",
                List.of(request, branch, DestinationTableTest::withoutContext));
        return all;
    }

    private static Runnable afterChange(Database database, Runnable work) {
        return () -> {
            database.jdbc.update("INSERT INTO item VALUES ('earlier')");
            work.run();
        };
    }

    private static void onAnotherThread(Runnable work) {
        TransactionContext context = Objects.requireNonNull(TransactionContext.current());
        Runnable bound = () -> {
            TransactionContext.Scope scope = context.bind();
            try (scope) {
                work.run();
            }
        };
        CompletableFuture.runAsync(bound, Thread::startVirtualThread).join();
    }

    private static void withoutContext(Runnable work) {
        TransactionContext.Scope suspended = TransactionContext.suspend();
        try (suspended) {
            work.run();
        }
    }

    private static Method method(String name) {
        Method method = ClassUtils.getMethod(Declared.class, name, Runnable.class);
        ReflectionUtils.makeAccessible(method);
        return method;
    }

    private static Consumer<Runnable> annotated(Declared methods, String name) {
        return work -> ReflectionUtils.invokeMethod(method(name), methods, work);
    }

    private static Consumer<Runnable> template(Database database, String name) {
        TransactionTemplate template = new TransactionTemplate(
                database.manager,
                new AnnotationTransactionAttributeSource().getTransactionAttribute(method(name), Declared.class));
        return work -> template.executeWithoutResult(status -> work.run());
    }

    /** The initiating method aborts, as the transaction of every situation does. */
    private Consumer<Runnable> initiating(String name) {
        return work -> annotated(methods("Initiating"), name).accept(() -> {
            work.run();
            Objects.requireNonNull(TransactionContext.current()).setRollbackOnly("withdrawn");
        });
    }

    @Test
    void workOfEachTransactionGoesWhereTheTableSays() throws IOException {
        StringBuilder observed = new StringBuilder();
        situations().forEach((name, steps) -> observed.append(FIRST_SECTION + name + "\n" + section(steps)));
        observed.append(FIRST_SECTION + "Errors\n");
        errors.forEach(error -> observed.append("E" + (errors.indexOf(error) + 1) + " " + error + "\n"));

        String recorded = Files.readString(TABLE);
        String legend = recorded.substring(0, recorded.indexOf(FIRST_SECTION));
        if ("write".equals(System.getProperty("assent.test.destinations"))) {
            Files.writeString(TABLE, legend + observed);
        }
        assertThat(TABLE).hasContent(legend + observed);
    }

    private String section(List<Consumer<Runnable>> steps) {
        StringBuilder rows = new StringBuilder(row("", Stream.of(TITLES.split(" "))));
        for (Database each : List.of(shop, stock, withFinalManager, foreign, unsynchronized)) {
            rows.append(row(
                    each.name + " annotation",
                    COLUMNS.stream().map(name -> observe(steps, each, annotated(each.methods, name)))));
            rows.append(row(
                    each.name + " template", COLUMNS.stream().map(name -> observe(steps, each, template(each, name)))));
            rows.append(row(
                    each.name + " @Branch",
                    Stream.of("branch", "readOnlyBranch", "serializableBranch")
                            .map(name -> observe(steps, each, annotated(each.methods, name)))));
        }
        return rows
                + row("shop initiating method", COLUMNS.stream().map(name -> observe(steps, shop, initiating(name))));
    }

    private static String row(String title, Stream<String> cells) {
        StringBuilder row = new StringBuilder("%-26s".formatted(title));
        cells.forEach(cell -> row.append("%-13s ".formatted(cell)));
        return row.toString().stripTrailing() + "\n";
    }

    /** Runs one transaction in one situation, aborts the distributed transaction, and returns the table's cell. */
    private String observe(List<Consumer<Runnable>> steps, Database database, Consumer<Runnable> transaction) {
        StringBuilder cell = new StringBuilder();
        Runnable whole = () -> {
            Optional<BranchAccess> enclosing = units.activeAccess();
            cell.append(errorOf(
                    () -> transaction.accept(() -> {
                        cell.append(place(enclosing));
                        cell.append(errorOf(() -> cell.append(read(database)), "?"));
                        cell.append(errorOf(() -> database.jdbc.update("INSERT INTO item VALUES ('probe')"), "!"));
                    }),
                    "E"));
        };
        for (Consumer<Runnable> step : steps.reversed()) {
            Runnable inner = whole;
            whole = () -> step.accept(inner);
        }
        ignoreFailure(whole);
        return cell + (database.jdbc.update("DELETE FROM item WHERE id = 'probe'") > 0 ? "+" : "");
    }

    /** The steps of a situation fail when the transaction aborts. One that fails too early leaves an empty cell. */
    private static void ignoreFailure(Runnable steps) {
        Throwable _ = catchThrowable(steps::run);
    }

    private String place(Optional<BranchAccess> enclosing) {
        if (units.position() != WorkPosition.IN_UNIT) {
            return units.isDeclaredIndependent() ? "apart" : TransactionContext.current() == null ? "local" : "read";
        }
        if (units.activeAccess().equals(enclosing)) {
            return "join";
        }
        TransactionContext context = Objects.requireNonNull(TransactionContext.current());
        return ContextState.of(context).ownMembers().isEmpty() ? "lazy" : "unit";
    }

    private static String read(Database database) {
        return database.jdbc.queryForObject(
                "SELECT CASEWHEN(EXISTS(SELECT 1 FROM item WHERE id = 'earlier'), '*', '')"
                        + " || CASEWHEN(isolation_level = 'SERIALIZABLE', '^', '')"
                        + " FROM information_schema.sessions WHERE session_id = SESSION_ID()",
                String.class);
    }

    /** Returns the prefix and the number of the error that the work throws, or nothing. */
    private String errorOf(Runnable work, String prefix) {
        Throwable failure = catchThrowable(work::run);
        if (failure == null) {
            return "";
        }
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
        String error = (cause.getClass().getSimpleName() + ": " + cause.getMessage())
                .replaceAll("[0-9a-z]{8,}-[-0-9a-z]{8,}|\\b(?=\\w*\\d)\\w{20,}", "<id>")
                .replaceAll("\\b(Declared|On[A-Z]\\w+|Initiating)\\.\\w+", "<method>");
        if (!errors.contains(error)) {
            errors.add(error);
        }
        return prefix + (errors.indexOf(error) + 1);
    }
}
