package io.assent.participant.parity;

import static io.assent.participant.parity.Scenario.Mode.BRANCH;
import static io.assent.participant.parity.Scenario.Mode.INITIATOR;
import static io.assent.participant.parity.Scenario.around;
import static io.assent.participant.parity.Scenario.catching;
import static io.assent.participant.parity.Scenario.fail;
import static io.assent.participant.parity.Scenario.inside;
import static io.assent.participant.parity.Scenario.steps;

import io.assent.participant.parity.ShopApplication.Item;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hibernate.Session;
import org.hibernate.SessionEventListener;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.support.GeneratedKeyHolder;

/** Scenarios with Spring's JDBC support and with plain JDBC. */
final class JdbcScenarios {

    private JdbcScenarios() {}

    static List<Scenario> all() {
        return Stream.of(templates(), connections(), commits(), engines())
                .flatMap(List::stream)
                .toList();
    }

    private static List<Scenario> templates() {
        return List.of(
                inside(
                                "a deferred trigger sees a local setting",
                                shop -> shop.required(() -> steps(
                                        () -> shop.jdbc().update("SET LOCAL app.item = 'a'"),
                                        () -> shop.jdbc().update("INSERT INTO sale VALUES (1)"))))
                        .on("postgres"),
                inside(
                                "an advisory lock for the transaction",
                                shop -> shop.jdbc()
                                        .queryForObject("SELECT pg_try_advisory_xact_lock(1)", Boolean.class))
                        .on("postgres")
                        .differs(INITIATOR, Difference.WRITE_OUTSIDE_TRANSACTION, "WorkOutsideBranchException", "a=10"),
                inside("a query sees the work", shop -> steps(() -> shop.add(5), shop::quantity)),
                inside("a statement in the outer method", shop -> shop.jdbc().update("UPDATE item SET quantity = 1"))
                        .differs(INITIATOR, Difference.WRITE_OUTSIDE_TRANSACTION, "would commit independently", "a=10"),
                inside(
                        "a batch",
                        shop -> shop.required(() -> shop.jdbc()
                                .batchUpdate(
                                        "INSERT INTO item (id, quantity, version) VALUES (?, 1, 0)",
                                        List.of(new Object[] {"b"}, new Object[] {"c"}))
                                .length)),
                inside(
                        "JdbcClient",
                        shop -> shop.required(() -> shop.bean(JdbcClient.class)
                                .sql("UPDATE item SET quantity = :q")
                                .param("q", 3)
                                .update())),
                inside(
                        "generated keys",
                        shop -> shop.required(() -> {
                            GeneratedKeyHolder keys = new GeneratedKeyHolder();
                            shop.bean(JdbcClient.class)
                                    .sql("INSERT INTO part (item_id) VALUES ('a')")
                                    .update(keys, "id");
                            return keys.getKey() != null;
                        })),
                inside(
                        "SELECT FOR UPDATE",
                        shop -> shop.required(() ->
                                shop.jdbc().queryForObject("SELECT quantity FROM item FOR UPDATE", Integer.class))),
                inside(
                        "JPA and JDBC share the transaction",
                        shop -> steps(
                                () -> shop.items().saveAndFlush(Item.of("b", 2)),
                                () -> shop.jdbc().queryForObject("SELECT COUNT(*) FROM item", Integer.class))),
                inside("a duplicate key", shop -> steps(() -> shop.add(1), () -> shop.insert("a"))),
                inside("a caught duplicate key", JdbcScenarios::swallowError).on("h2", "mariadb", "mysql"),
                inside("a caught duplicate key", JdbcScenarios::swallowError)
                        .on("postgres")
                        .differsEverywhere(Difference.SWALLOWED_ERROR, "duplicate key", "a=10"),
                around("a write in a read-only transaction", (shop, tx) -> tx.readOnly(() -> shop.add(1)))
                        .on("postgres", "mariadb")
                        .differs(BRANCH, Difference.READ_ONLY_WRITE, "declared read-only", "a=10")
                        .differsInInitiators(Difference.READ_ONLY_WRITE, "declared read-only", "a=10"));
    }

    private static List<Scenario> commits() {
        return List.of(
                inside(
                                "a setting that commits implicitly",
                                shop -> shop.required(() -> steps(
                                        () -> shop.add(1), () -> execute(shop, "SET REFERENTIAL_INTEGRITY TRUE"))))
                        .on("h2")
                        .differsEverywhere(Difference.COMMIT_STATEMENT, "would commit the branch", "a=10"),
                inside(
                                "a second connection that commits",
                                shop -> shop.required(() -> steps(
                                        () -> ownConnection(shop, true), () -> fail(new IllegalStateException()))))
                        .differsEverywhere(Difference.CONNECTION_COMMIT, "called commit()", "a=10"),
                inside(
                                "a second connection whose failed commit is ignored",
                                shop -> shop.required(() -> catching(() -> ownConnection(shop, true))))
                        .differsEverywhere(Difference.CONNECTION_COMMIT, "called commit()", "a=10"),
                inside(
                                "commit on the transaction's connection",
                                shop -> onConnection(shop, connection -> {
                                    shop.add(1);
                                    connection.commit();
                                    throw new IllegalStateException();
                                }))
                        .differsEverywhere(Difference.CONNECTION_COMMIT, "called commit()", "a=10"),
                inside(
                        "a second connection that commits after a query",
                        shop -> shop.required(() -> {
                            shop.add(1);
                            try (Connection connection =
                                            shop.bean(DataSource.class).getConnection();
                                    Statement statement = connection.createStatement()) {
                                connection.setAutoCommit(false);
                                statement.execute("SELECT 1");
                                connection.commit();
                                return "done";
                            }
                        })),
                inside(
                                "a second connection in auto-commit mode",
                                shop -> shop.required(() -> {
                                    try (Connection connection =
                                                    shop.bean(DataSource.class).getConnection();
                                            Statement statement = connection.createStatement()) {
                                        statement.executeUpdate("UPDATE item SET quantity = 1");
                                    }
                                    return fail(new IllegalStateException());
                                }))
                        .differsEverywhere(Difference.OWN_CONNECTION, "IllegalStateException", "a=10"));
    }

    /** Commits a second connection while the transaction manager commits, as an entity listener might. */
    private static Object commitDuringFlush(Shop shop) {
        shop.entities().unwrap(Session.class).addEventListeners(new SessionEventListener() {
            @Override
            public void flushStart() {
                try {
                    ownConnection(shop, true);
                } catch (SQLException e) {
                    throw new IllegalStateException(e);
                }
            }
        });
        return shop.itemA().quantity;
    }

    private static List<Scenario> connections() {
        return List.of(
                inside(
                                "a second connection that commits during the flush",
                                shop -> shop.required(() -> commitDuringFlush(shop)))
                        .differsEverywhere(Difference.CONNECTION_COMMIT, "called commit()", "a=10"),
                inside(
                        "a savepoint",
                        shop -> onConnection(shop, connection -> {
                            shop.add(1);
                            Savepoint savepoint = connection.setSavepoint();
                            shop.add(100);
                            connection.rollback(savepoint);
                            return shop.quantity();
                        })),
                inside(
                                "rollback on the transaction's connection",
                                shop -> onConnection(shop, connection -> {
                                    shop.add(1);
                                    connection.rollback();
                                    return shop.add(2);
                                }))
                        .differsEverywhere(Difference.CONNECTION_ROLLBACK, "called rollback()", "a=10"),
                inside("a second connection that rolls back", shop -> shop.required(() -> ownConnection(shop, false)))
                        .differsEverywhere(Difference.CONNECTION_ROLLBACK, "called rollback()", "a=10"),
                inside(
                                "a COMMIT statement",
                                shop -> shop.required(() -> steps(
                                        () -> shop.add(1),
                                        () -> execute(shop, "COMMIT"),
                                        () -> fail(new IllegalStateException()))))
                        .differsEverywhere(Difference.COMMIT_STATEMENT, "would commit the branch", "a=10"),
                inside(
                                "DDL that commits implicitly",
                                shop -> shop.required(() ->
                                        steps(() -> shop.add(1), () -> execute(shop, "DROP TABLE IF EXISTS absent"))))
                        .on("h2")
                        .differsEverywhere(Difference.COMMIT_STATEMENT, "would commit the branch", "a=10"),
                inside(
                                "DDL that commits implicitly",
                                shop -> shop.required(
                                        () -> steps(() -> shop.add(1), () -> execute(shop, "TRUNCATE TABLE ticket"))))
                        .on("mariadb", "mysql")
                        .differsEverywhere(Difference.COMMIT_STATEMENT, "XAER_RMFAIL", "a=10"));
    }

    private static List<Scenario> engines() {
        return List.of(
                inside(
                                "a deferred constraint",
                                shop -> shop.required(() -> steps(
                                        () -> shop.add(1), () -> execute(shop, "INSERT INTO late VALUES (1), (1)"))))
                        .on("postgres")
                        .differsEverywhere(Difference.LATE_CONSTRAINT, "duplicate key", "a=10"),
                inside(
                                "a temporary table",
                                shop -> shop.required(() -> steps(
                                        () -> shop.add(1),
                                        () -> execute(shop, "CREATE TEMPORARY TABLE scratch (id INT)"),
                                        () -> execute(shop, "DROP TABLE scratch"))))
                        .on("postgres")
                        .differsInInitiators(Difference.TEMPORARY_TABLE, "temporary", "a=10"),
                inside(
                                "a temporary table",
                                shop -> shop.required(() -> steps(
                                        () -> shop.add(1),
                                        () -> execute(shop, "CREATE TEMPORARY TABLE scratch (id INT)"),
                                        () -> execute(shop, "DROP TEMPORARY TABLE scratch"))))
                        .on("mysql")
                        .differsEverywhere(Difference.TEMPORARY_TABLE, "Temporary tables", "a=10"),
                around(
                                "SET LOCAL ends with the method",
                                (shop, tx) -> tx.run(() ->
                                        shop.required(() -> execute(shop, "SET LOCAL statement_timeout = 54321"))),
                                (shop, tx) -> tx.run(
                                        () -> shop.jdbc().queryForObject("SHOW statement_timeout", String.class)))
                        .on("postgres"),
                around(
                                "set_config ends with the method",
                                (shop, tx) -> tx.run(() -> shop.required(
                                        () -> execute(shop, "SELECT set_config('shop.tenant', 'south', true)"))),
                                (shop, tx) -> tx.run(() -> shop.jdbc()
                                        .queryForObject(
                                                "SELECT COALESCE(current_setting('shop.tenant', true), '')",
                                                String.class)))
                        .on("postgres"));
    }

    private static Object swallowError(Shop shop) throws Exception {
        return shop.required(() -> steps(
                () -> shop.add(1),
                () -> catching(() -> execute(shop, "INSERT INTO item (id, quantity, version) VALUES ('a', 1, 0)"))));
    }

    private static Object execute(Shop shop, String sql) {
        shop.jdbc().execute(sql);
        return "executed";
    }

    private static Object onConnection(Shop shop, ConnectionCallback<Object> work) throws Exception {
        return shop.required(() -> shop.jdbc().execute(work));
    }

    private static Object ownConnection(Shop shop, boolean commit) throws SQLException {
        try (Connection connection = shop.bean(DataSource.class).getConnection();
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            statement.executeUpdate("UPDATE item SET quantity = 1");
            if (commit) {
                connection.commit();
            } else {
                connection.rollback();
            }
            return "done";
        }
    }
}
