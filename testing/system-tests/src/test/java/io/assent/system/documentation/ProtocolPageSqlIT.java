package io.assent.system.documentation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.BankDatabase;
import io.assent.protocol.Repository;
import io.assent.protocol.SystemTest;
import io.assent.system.TestDatabases;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the SQL blocks of the participant protocol page on PostgreSQL, and checks the page's claims about them. */
@SystemTest
class ProtocolPageSqlIT {

    private static final String DUPLICATE_KEY = "error 23505";
    private static final String LOCK_TIMEOUT = "error 55P03";
    private static final String FAILED_TRANSACTION = "error 25P02";
    private static final String NOT_PREPARED = "error 42704";
    private static final String NO_ROW = "no row";

    /** The page's blocks, in order. */
    private enum Block {
        SCHEMA,
        OPEN,
        PREPARE,
        COMMIT,
        ABORT
    }

    @TempDir
    static Path directory;

    @AutoClose
    private static BankDatabase database;

    private static List<String> blocks;

    private final String id = UUID.randomUUID().toString();

    @AutoClose
    private Connection branch;

    @AutoClose
    private Connection other;

    @BeforeAll
    static void createTables() throws Exception {
        String page = Files.readString(Repository.path("docs/reference/participant-protocol.md"));
        blocks = CodeBlocks.in(page).stream()
                .filter(block -> block.language().equals("sql"))
                .map(CodeBlocks.Block::code)
                .toList();
        assertThat(blocks).hasSameSizeAs(Block.values());
        database = TestDatabases.startPostgres(directory);
        try (Connection connection = database.connect()) {
            assertThat(execute(connection, text(Block.SCHEMA) + "CREATE TABLE work (id text)"))
                    .isEmpty();
        }
    }

    @BeforeEach
    void connect() throws SQLException {
        branch = database.connect();
        other = database.connect();
    }

    @Test
    void preparedBranchCommitsOnceAndRejectsALaterCall() {
        String kept = openAndWork();
        assertThat(run(branch, Block.PREPARE)).containsExactly(kept, "1");
        assertThat(committedRows()).isZero();

        assertThat(run(other, Block.COMMIT)).containsExactly("COMMITTED");
        assertThat(run(other, Block.COMMIT)).containsExactly(NOT_PREPARED, "COMMITTED");
        assertThat(run(other, Block.ABORT)).containsExactly(NOT_PREPARED, "COMMITTED");
        assertThat(run(branch, Block.OPEN)).startsWith(DUPLICATE_KEY);
        assertThat(committedRows()).isOne();
    }

    @Test
    void preparedBranchRejectsACallAndRollsBack() {
        openAndWork();
        run(branch, Block.PREPARE);

        assertThat(run(branch, Block.OPEN)).startsWith(LOCK_TIMEOUT);
        assertThat(run(other, Block.ABORT)).containsExactly("ABORTED");
        assertThat(run(other, Block.COMMIT)).containsExactly(NOT_PREPARED, "ABORTED");
        assertThat(committedRows()).isZero();
    }

    @Test
    void abortOfAnUnknownBranchRejectsALaterCall() {
        assertThat(run(other, Block.ABORT)).containsExactly(NOT_PREPARED, "ABORTED");
        assertThat(run(branch, Block.OPEN)).startsWith(DUPLICATE_KEY);
    }

    @Test
    void bothChecksFailAfterACaughtErrorAlthoughThePrepareRaisesNone() {
        openAndWork();
        assertThat(execute(branch, "SELECT 1 / 0")).containsExactly("error 22012");

        assertThat(run(branch, Block.PREPARE)).containsExactly(FAILED_TRANSACTION, NO_ROW);
        assertThat(run(other, Block.COMMIT)).containsExactly(NOT_PREPARED, NO_ROW);
        assertThat(committedRows()).isZero();
    }

    @Test
    void onlyTheFirstCheckFailsAfterTheApplicationRestartsTheTransaction() {
        String kept = openAndWork();
        execute(branch, "ROLLBACK AND CHAIN");

        assertThat(run(branch, Block.PREPARE)).hasSize(2).doesNotContain(kept).endsWith("1");
    }

    /** Returns the database's transaction ID, which the page says to keep. */
    private String openAndWork() {
        List<String> results = run(branch, Block.OPEN);
        assertThat(results).singleElement().asString().containsOnlyDigits();
        assertThat(execute(branch, "INSERT INTO work VALUES ('" + id + "')")).isEmpty();
        return results.getFirst();
    }

    private int committedRows() {
        return Integer.parseInt(execute(other, "SELECT count(*) FROM work WHERE id = '" + id + "'")
                .getFirst());
    }

    private static String text(Block block) {
        return blocks.get(List.of(Block.values()).indexOf(block));
    }

    private List<String> run(Connection connection, Block block) {
        return execute(connection, text(block).replace("<ID>", id));
    }

    /** Runs each line, and returns the first value of each query and the SQLSTATE of each error. */
    private static List<String> execute(Connection connection, String sql) {
        List<String> results = new ArrayList<>();
        for (String line : sql.lines().toList()) {
            try (Statement statement = connection.createStatement()) {
                if (statement.execute(line)) {
                    ResultSet rows = statement.getResultSet();
                    results.add(rows.next() ? rows.getString(1) : NO_ROW);
                }
            } catch (SQLException e) {
                results.add("error " + e.getSQLState());
            }
        }
        return results;
    }
}
