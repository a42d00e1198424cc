package io.assent.participant.internal.jdbc.dialect.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.jdbc.sql.SqlText;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the SDK's list of statements that commit matches the behavior of H2. */
class H2StatementsTest {

    /** Asserts that H2 and the SDK agree with the expectation. */
    private static void assertCommits(String sql, boolean expected) throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:")) {
            DatabaseTraits traits = DatabaseTraits.of(new H2Dialect(), connection);
            Sql.execute(connection, "CREATE TABLE item (id INT); CREATE TABLE transactional (id INT)");
            connection.setAutoCommit(false);
            Sql.execute(connection, "INSERT INTO item VALUES (1)");
            Sql.execute(connection, sql);
            connection.rollback();

            assertThat(Sql.number(connection, "SELECT COUNT(*) FROM item") > 0)
                    .as("H2 commits")
                    .isEqualTo(expected);
            assertThat(traits.commits(SqlText.of(sql))).as("the SDK rejects").isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "COMMIT",
                "ANALYZE",
                "SCRIPT",
                "SET AUTOCOMMIT TRUE",
                "SET MODE REGULAR",
                "SET REFERENTIAL_INTEGRITY TRUE",
                "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE",
                "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE",
                "EXECUTE IMMEDIATE 'COMMIT'",
                "DECLARE LOCAL TEMPORARY TABLE scratch (id INT)",
                "CREATE LOCAL TEMPORARY TABLE scratch (id INT)",
                "CREATE LOCAL TEMPORARY TABLE scratch (transactional INT)",
                "CREATE LOCAL TEMPORARY TABLE scratch AS SELECT * FROM transactional",
                "DROP TABLE transactional",
                "COMMENT ON TABLE item IS 'transactional'",
                "UPDATE item SET id = 2; ANALYZE",
                "// SELECT\nTRUNCATE TABLE transactional",
            })
    void statementThatMakesH2CommitTheOpenTransactionIsRejected(String sql) throws SQLException {
        assertCommits(sql, true);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "(SELECT 1) UNION (SELECT 2);",
                "WITH x AS (SELECT 1 a) SELECT a FROM x",
                "/* DROP */ UPDATE item SET id = 2; DELETE FROM transactional",
                "// a comment\nSELECT '; ANALYZE'",
                "MERGE INTO item KEY (id) VALUES (2)",
                "{call abs(1)}",
                "EXPLAIN ANALYZE DELETE FROM transactional",
                "SHOW TABLES",
                "SAVEPOINT here; ROLLBACK TO SAVEPOINT here",
                "CHECKPOINT",
                "USE public",
                "SET @tenant = 7",
                "SET SCHEMA public",
                "SET SCHEMA_SEARCH_PATH public",
                "SET TIME ZONE 'UTC'",
                "SET LOCK_TIMEOUT 100",
                "SET QUERY_TIMEOUT 0",
                "create cached local temporary table if not exists scratch (id int) on commit drop transactional",
                "CREATE TEMP TABLE scratch TRANSACTIONAL AS SELECT 1 a",
            })
    void statementThatDoesNotMakeH2CommitIsAccepted(String sql) throws SQLException {
        assertCommits(sql, false);
    }
}
