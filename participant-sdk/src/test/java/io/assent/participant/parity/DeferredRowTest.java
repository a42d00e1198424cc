package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.util.function.ThrowingConsumer;

/**
 * Tests a branch on PostgreSQL at REPEATABLE READ, whose row is inserted only before its first query, because the
 * insert takes the snapshot.
 *
 * <p>Each test runs statements in a branch, while another connection commits in between. A row that the branch sees
 * shows that it had no snapshot yet. Afterwards, {@code assent_branch} has "C" for a branch that has committed with its
 * row, and "A" for a tombstone.
 */
@SystemTest
class DeferredRowTest {

    private final String url = DatabaseServer.postgres().newDatabase();

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "LOCK TABLE item IN ROW SHARE MODE",
                "SET LOCAL lock_timeout = '1min'",
                "SET search_path = public"
            })
    void firstQuerySeesACommitThatFollowedStatementsWithoutASnapshot(String statement) {
        run(service -> {
            List<String> seen = service.inBranch(() -> {
                if (!statement.isEmpty()) {
                    service.jdbc().execute(statement);
                }
                commitElsewhere("INSERT INTO item VALUES ('before')");
                service.items();
                commitElsewhere("INSERT INTO item VALUES ('after')");
                return service.items();
            });

            assertThat(seen).containsExactly("before");
            assertThat(outcomes(service)).containsExactly("C");
        });
    }

    @Test
    void savepointTakesNoSnapshotAndItsRollbackKeepsTheRow() {
        run(service -> {
            List<String> seen = service.inBranch(() -> {
                Savepoint first = setSavepoint(service);
                service.jdbc().execute("LOCK TABLE item IN ROW SHARE MODE");
                commitElsewhere("INSERT INTO item VALUES ('before')");
                for (String undone : List.of("first attempt", "second attempt")) {
                    service.insert(undone);
                    rollBack(service, first);
                    // The row has been inserted again, so a tombstone has to wait for its key.
                    assertThatThrownBy(() -> commitElsewhere("SET lock_timeout = '1ms'; " + tombstone()))
                            .hasMessageContaining("lock timeout");
                }
                service.insert("kept");
                return service.items();
            });

            assertThat(seen).containsExactly("before", "kept");
            assertThat(outcomes(service)).containsExactly("C");
        });
    }

    @Test
    void savepointUndoesAStatementThatFailedBeforeTheRow() {
        run(service -> {
            service.inBranch(() -> {
                Savepoint first = setSavepoint(service);
                assertThatThrownBy(() -> service.jdbc().execute("LOCK TABLE missing"))
                        .hasStackTraceContaining("does not exist");
                rollBack(service, first);
                return service.insert("kept");
            });

            assertThat(service.items()).containsExactly("kept");
            assertThat(outcomes(service)).containsExactly("C");
        });
    }

    @Test
    void branchCommitsWithItsRowWhateverItsFirstStatementIs() {
        run(service -> {
            service.inBranch(() -> null); // No statement at all.
            service.inBranch(() -> service.jdbc().update("LOCK TABLE item; INSERT INTO item VALUES ('locked')"));
            service.inBranch(() -> service.jdbc().update("SET TRANSACTION READ ONLY"));
            service.inBranch(() -> {
                service.jdbc().execute("SAVEPOINT first");
                service.insert("undone");
                return service.jdbc().update("ROLLBACK TO first");
            });
            service.inBranch(() -> service.jdbc().execute((ConnectionCallback<Savepoint>) connection -> {
                Savepoint first = connection.setSavepoint();
                service.insert("undone");
                connection.rollback(first);
                return first;
            }));

            assertThat(service.items()).containsExactly("locked");
            assertThat(outcomes(service)).containsExactly("C", "C", "C", "C", "C");
        });
    }

    @Test
    void branchFailsIfATombstoneTakesItsKeyBeforeTheFirstQueryAndTheErrorIsCaught() {
        run(service -> {
            Callable<?> work = () -> {
                commitElsewhere(tombstone());
                return assertThatThrownBy(() -> service.insert("late"))
                        .hasMessageContaining("ended or opened elsewhere");
            };

            assertThatThrownBy(() -> service.inBranch(work)).isInstanceOf(RuntimeException.class);
            assertThat(service.items()).isEmpty();
            assertThat(outcomes(service)).containsExactly("A");
        });
    }

    @Test
    void branchFailsIfItsTransactionExpiresBeforeTheFirstQueryAndTheErrorIsCaught_P7() {
        run(service -> {
            Callable<?> work = () -> {
                commitElsewhere(horizonAtThisTransaction());
                assertThatThrownBy(() -> service.insert("late")).hasMessageContaining("ended or opened elsewhere");
                return assertThatThrownBy(() -> service.insert("later"))
                        .hasMessageContaining("ended or opened elsewhere");
            };

            assertThatThrownBy(() -> service.inBranch(work)).isInstanceOf(RuntimeException.class);
            assertThat(service.items()).isEmpty();
            assertThat(outcomes(service)).isEmpty();
        });
    }

    private void run(ThrowingConsumer<JdbcService> test) {
        JdbcService.runner(url)
                .withPropertyValues("spring.datasource.hikari.transaction-isolation=TRANSACTION_REPEATABLE_READ")
                .run(application -> test.accept(JdbcService.of(application)));
    }

    private static Savepoint setSavepoint(JdbcService service) {
        return service.jdbc().execute((ConnectionCallback<Savepoint>) Connection::setSavepoint);
    }

    private static void rollBack(JdbcService service, Savepoint savepoint) {
        service.jdbc().execute((ConnectionCallback<Savepoint>) connection -> {
            connection.rollback(savepoint);
            return savepoint;
        });
    }

    /** Returns the insert of a horizon, whose key has the first 16 characters of the transaction's ID. */
    private static String horizonAtThisTransaction() {
        return "INSERT INTO assent_meta VALUES ('horizon:%.16s', '%<s')".formatted(transaction());
    }

    /** Returns the insert with which another instance would abort the current transaction's branch. */
    private static String tombstone() {
        return "INSERT INTO assent_branch VALUES ('%s', 'shop', 'A')".formatted(transaction());
    }

    private static String transaction() {
        return TransactionContext.current().id().toString();
    }

    private static List<String> outcomes(JdbcService service) {
        return service.jdbc().queryForList("SELECT fact FROM assent_branch", String.class);
    }

    private void commitElsewhere(String statement) throws SQLException {
        try (Connection connection = DatabaseServer.connect(url)) {
            Sql.execute(connection, statement);
        }
    }
}
