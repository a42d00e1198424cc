package io.assent.bank.account;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.initiator.DistributedTransactional;
import jakarta.annotation.PreDestroy;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.lang.management.ManagementFactory;
import java.math.BigDecimal;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Runs the same work through the bank's pool and through one that the SDK does not see. Each route returns the CPU time
 * of the request's thread in nanoseconds, so it needs platform threads.
 */
@ConditionalOnProperty("bank.statement-costs")
@RestController
class StatementCosts {

    private static final int ROWS = 2_000;
    private static final String INSERT = " VALUES (?, 2, 3, 4, 5, ?, 'text', 'text', ?, ?)";

    /** The application's way to one pool. */
    private record Stack(JdbcTemplate jdbc, EntityManager entities, TransactionTemplate transactions) {

        Stack(DataSource pool, EntityManagerFactory factory, PlatformTransactionManager manager) {
            this(
                    new JdbcTemplate(pool),
                    SharedEntityManagerCreator.createSharedEntityManager(factory),
                    new TransactionTemplate(manager));
        }
    }

    private final HikariDataSource plainPool = new HikariDataSource();
    private final Stack plain;
    private final Stack observed;

    StatementCosts(
            DataSource pool, EntityManagerFactory factory, PlatformTransactionManager manager, Environment settings) {
        plainPool.setJdbcUrl(settings.getProperty("spring.datasource.url"));
        plainPool.setUsername(settings.getProperty("spring.datasource.username"));
        plainPool.setPassword(settings.getProperty("spring.datasource.password"));
        LocalContainerEntityManagerFactoryBean jpa = new LocalContainerEntityManagerFactoryBean();
        jpa.setDataSource(plainPool);
        jpa.setPackagesToScan(Account.class.getPackageName());
        jpa.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        jpa.afterPropertiesSet();
        EntityManagerFactory plainFactory = Objects.requireNonNull(jpa.getObject());
        this.plain = new Stack(plainPool, plainFactory, new JpaTransactionManager(plainFactory));
        this.observed = new Stack(pool, factory, manager);
    }

    @PostMapping("/statements/tables")
    void createTables() {
        String columns = " (a INT, b INT, c INT, d INT, e INT, f TEXT, g TEXT, h TEXT, i TEXT, j TEXT)";
        plain.jdbc().batchUpdate("CREATE TABLE wide" + columns, "CREATE TABLE sink" + columns);
        List<Object[]> rows = IntStream.rangeClosed(1, ROWS)
                .mapToObj(n -> new Object[] {n, "text" + n, "text", "text"})
                .toList();
        plain.transactions()
                .executeWithoutResult(status -> plain.jdbc().batchUpdate("INSERT INTO wide" + INSERT, rows));
    }

    @PostMapping("/statements/plain")
    long plain(String work) {
        return locally(plain, work);
    }

    @PostMapping("/statements/local")
    long local(String work) {
        return locally(observed, work);
    }

    @DistributedTransactional
    @Transactional
    @PostMapping("/statements/branch")
    long branch(String work) {
        return inTransaction(observed, work);
    }

    private static long locally(Stack stack, String work) {
        if (!work.equals("transactions")) {
            return inTransaction(stack, work);
        }
        return cpuTime(500, () -> stack.transactions().executeWithoutResult(status -> queryBalance(stack)));
    }

    /** Does not measure the transaction's own cost, and therefore opens it with an update. */
    private static long inTransaction(Stack stack, String work) {
        JdbcTemplate jdbc = stack.jdbc();
        return Objects.requireNonNull(stack.transactions().execute(status -> {
            jdbc.update("UPDATE account SET balance = balance WHERE id = 'a1'");
            return switch (work) {
                case "queries" -> cpuTime(200, () -> queryBalance(stack));
                case "rows" ->
                    cpuTime(10, () -> jdbc.query("SELECT * FROM wide", (RowCallbackHandler) StatementCosts::read));
                case "batch" ->
                    cpuTime(
                            1,
                            () -> jdbc.batchUpdate(
                                    "INSERT INTO sink" + INSERT,
                                    Collections.nCopies(ROWS, new Object[] {1, "a", "b", "c"})));
                case "entities" -> cpuTime(5, () -> changeEntities(stack.entities()));
                default -> throw new IllegalArgumentException("Unknown work: " + work);
            };
        }));
    }

    private static void queryBalance(Stack stack) {
        stack.jdbc().queryForObject("SELECT balance FROM account WHERE id = ?", BigDecimal.class, "a0");
    }

    private static void read(ResultSet row) throws SQLException {
        for (int column = 1; column <= 5; column++) {
            if (row.getInt(column) == 0 || row.getString(column + 5).isEmpty()) {
                throw new IllegalStateException("A row lacks a value");
            }
        }
    }

    private static void changeEntities(EntityManager entities) {
        List<Account> accounts = entities.createQuery("SELECT a FROM Account a ORDER BY a.id", Account.class)
                .getResultList();
        accounts.subList(0, 10)
                .forEach(account -> entities.merge(
                        new Account(account.id(), account.balance().add(BigDecimal.ONE))));
        entities.flush();
        entities.clear();
    }

    private static long cpuTime(int repetitions, Runnable work) {
        long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        for (int i = 0; i < repetitions; i++) {
            work.run();
        }
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start;
    }

    @PreDestroy
    void close() {
        plainPool.close();
    }
}
