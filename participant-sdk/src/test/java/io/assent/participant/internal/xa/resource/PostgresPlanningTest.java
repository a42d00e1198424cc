package io.assent.participant.internal.xa.resource;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.Facts;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.transaction.annotation.Isolation;

/** Counts the SDK's statements and plans for each branch, on a PostgreSQL server with {@code pg_stat_statements}. */
@SystemTest
class PostgresPlanningTest {

    /** The driver prepares a statement on its fifth use, and the server keeps a plan after five more. */
    private static final int MAX_ROUNDS = 60;

    private static DatabaseServer server;
    private static String url;

    /** The work of the server, without the commands that it never plans, such as {@code PREPARE TRANSACTION}. */
    private record Cost(long statements, long plans) {}

    @BeforeAll
    static void start() {
        server = DatabaseServer.postgresWithStatementStatistics();
        url = server.newDatabase();
    }

    /** The check shares its text with the prepare, which names the branch, so the driver cannot reuse it. */
    @ParameterizedTest
    @CsvSource({"TRANSACTION_READ_COMMITTED, 3", "TRANSACTION_SERIALIZABLE, 5"})
    void writingBranchPlansOnlyTheIntegrityCheckOfItsPrepare(String isolation, int statements) throws SQLException {
        Cost cost = steadyCost(isolation, branch -> {
            assertThat(branch.begin(BranchContract.writing())).isEmpty();
            assertThat(branch.prepare()).isEqualTo(PrepareResult.PREPARED);
            assertThat(branch.commitPrepared()).isTrue();
        });

        assertThat(cost).isEqualTo(new Cost(statements, 1));
    }

    @Test
    void onePhaseCommitAddsTheIntegrityCheckWithoutAPlan() throws SQLException {
        Cost cost = steadyCost(null, branch -> {
            assertThat(branch.begin(BranchContract.writing())).isEmpty();
            assertThat(branch.commitOnePhase()).isTrue();
        });

        assertThat(cost).isEqualTo(new Cost(3, 0));
    }

    @Test
    void readOnlyBranchChecksForChangesWithoutAPlan() throws SQLException {
        Cost cost = steadyCost(null, branch -> {
            assertThat(branch.begin(BranchContract.opening(true, false, Isolation.DEFAULT)))
                    .isEmpty();
            assertThat(branch.prepare()).isEqualTo(PrepareResult.READ_ONLY);
        });

        assertThat(cost).isEqualTo(new Cost(1, 0));
    }

    /** A resolver reads the facts of every branch. */
    @Test
    void factsAreReadWithoutAPlan() throws SQLException {
        Cost cost = steadyCost(
                null, branch -> assertThat(branch.readFacts().facts()).isEqualTo(Facts.NONE));

        assertThat(cost).isEqualTo(new Cost(3, 0));
    }

    /** Repeats the work with new branches until the server plans nothing, and returns the cost of the last round. */
    private static Cost steadyCost(@Nullable String isolation, Consumer<ResourceBranch> work) throws SQLException {
        try (Engine engine = new Engine(url, 1, isolation);
                Connection statistics = DatabaseServer.connect(server.url("postgres"))) {
            for (int round = 1; ; round++) {
                Cost before = total(statistics);
                work.accept(engine.database().branch(BranchContract.transaction()));
                Cost after = total(statistics);
                if (after.plans() == before.plans() || round == MAX_ROUNDS) {
                    return new Cost(after.statements() - before.statements(), after.plans() - before.plans());
                }
            }
        }
    }

    private static Cost total(Connection statistics) throws SQLException {
        String query = """
                SELECT sum(calls), sum(plans) FROM pg_stat_statements
                JOIN pg_database ON pg_database.oid = dbid WHERE datname <> current_database()""";
        return Sql.rows(statistics, 0, row -> new Cost(row.getLong(1), row.getLong(2)), query)
                .getFirst();
    }
}
