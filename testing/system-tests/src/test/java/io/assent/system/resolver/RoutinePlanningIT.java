package io.assent.system.resolver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.Repository;
import io.assent.protocol.SystemTest;
import java.sql.SQLException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Lists what PostgreSQL plans for a client's branch, with {@code pg_stat_statements}. */
@SystemTest
class RoutinePlanningIT {

    private static final String TABLES =
            "participant-sdk/src/main/resources/io/assent/participant/schema/postgresql.sql";
    private static final String ROUTINES = "resolver/src/main/resources/routines/postgresql.sql";

    /** The server keeps a plan after five executions. */
    private static final int WARM_UP = 10;

    @Test
    void routinesKeepThePlansOfAllTheirQueries() throws SQLException {
        DatabaseServer server = DatabaseServer.postgresWithStatementStatistics();
        try (ContractClient client = new ContractClient(server.newDatabase());
                ContractClient statistics = new ContractClient(server.url("postgres"))) {
            client.run(contentOf(Repository.path(TABLES).toFile())
                    + contentOf(Repository.path(ROUTINES).toFile()));
            client.run("INSERT INTO assent_meta VALUES ('resolver-role', current_user), ('participant', '"
                    + ResolverFixture.PARTICIPANT + "')");
            for (int number = 0; number < WARM_UP; number++) {
                commitBranch(client, number);
            }
            server.administer("SELECT pg_stat_statements_reset()");
            commitBranch(client, WARM_UP);

            assertThat(statements(statistics, "plans = 0"))
                    .anyMatch(sql -> sql.startsWith("INSERT INTO assent_branch"));
            assertThat(statements(statistics, "plans > 0 AND query !~ 'assent_fail|pg_prepared_xacts'"))
                    .as("without the guard's cursor, which not every version counts, and this test's query")
                    .containsExactlyInAnyOrder(
                            "SELECT assent_begin($1, $2)",
                            "SELECT assent_enter($1, $2, $3)",
                            "SELECT assent_leave($1, $2)");
        }
    }

    private static void commitBranch(ContractClient client, int number) throws SQLException {
        client.open("%040d".formatted(number));
        client.prepare();
        client.run("COMMIT");
        client.run("COMMIT PREPARED '" + client.run("SELECT gid FROM pg_prepared_xacts") + "'");
    }

    private static Stream<String> statements(ContractClient statistics, String condition) throws SQLException {
        return statistics
                .run("SELECT string_agg(query, chr(10)) FROM pg_stat_statements"
                        + " JOIN pg_database ON pg_database.oid = dbid WHERE datname <> current_database() AND "
                        + condition)
                .lines();
    }
}
