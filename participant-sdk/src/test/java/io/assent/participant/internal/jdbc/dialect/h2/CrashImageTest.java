package io.assent.participant.internal.jdbc.dialect.h2;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.participant.DatabaseGuard;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.XAConnection;
import javax.transaction.xa.XAException;
import javax.transaction.xa.XAResource;
import javax.transaction.xa.Xid;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that H2 loses no prepared branch and keeps no partial commit after a crash. A copy of the database file, taken
 * while eight connections prepare, commit and roll back, represents the file of a killed process.
 *
 * <p>The system properties {@code assent.test.crash-images} and {@code assent.test.tables} take more copies and make
 * the window wider; {@code assent.test.unguarded=true} shows what H2 does without the guard.
 */
@SystemTest
class CrashImageTest {

    private static final int IMAGES = Integer.getInteger("assent.test.crash-images", 12);
    private static final int TABLES = Integer.getInteger("assent.test.tables", 400);
    private static final boolean UNGUARDED = Boolean.getBoolean("assent.test.unguarded");
    private static final int WORKERS = 8;
    private static final int BRANCHES_BETWEEN_IMAGES = 40;

    private final DatabaseGuard guard = UNGUARDED ? DatabaseGuard.NONE : new H2Dialect().guard();
    private final Map<Integer, Stage> stages = new ConcurrentHashMap<>();
    private final AtomicInteger numbers = new AtomicInteger();
    private final AtomicBoolean over = new AtomicBoolean();

    @TempDir
    Path folder;

    /** The progress of a branch, as recorded by its worker. */
    private enum Stage {
        PREPARED,
        COMMITTING,
        COMMITTED,
        ROLLING_BACK,
        ROLLED_BACK
    }

    /**
     * A copy of the file.
     *
     * @param before the stage of each branch when copying began
     * @param after the stage of each branch when copying ended
     */
    private record Image(Path file, Map<Integer, Stage> before, Map<Integer, Stage> after) {}

    private record NumberedXid(int number) implements Xid {

        @Override
        public int getFormatId() {
            return 1;
        }

        @Override
        public byte[] getGlobalTransactionId() {
            return Integer.toString(number).getBytes(US_ASCII);
        }

        @Override
        public byte[] getBranchQualifier() {
            return new byte[] {1};
        }
    }

    private static JdbcDataSource database(Path file) {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:file:" + file + ";DB_CLOSE_ON_EXIT=FALSE;WRITE_DELAY=0");
        return database;
    }

    @Test
    void h2FileCopiedUnderLoadKeepsPreparedBranchesAndHasNoPartialCommits() throws Exception {
        JdbcDataSource database = database(folder.resolve("live"));
        Connection keepsOpen = guard.connection(database.getConnection());
        createTables(keepsOpen);
        List<Image> images = new ArrayList<>();
        List<String> faults = new ArrayList<>();
        CountDownLatch running = new CountDownLatch(WORKERS);
        try (ExecutorService workers = Executors.newFixedThreadPool(WORKERS)) {
            List<Future<?>> runs = new ArrayList<>();
            for (int worker = 0; worker < WORKERS; worker++) {
                runs.add(workers.submit(() -> {
                    work(database, running);
                    return null;
                }));
            }
            try {
                assertThat(running.await(60, TimeUnit.SECONDS)).isTrue();
                for (int image = 0; image < IMAGES; image++) {
                    awaitBranches(BRANCHES_BETWEEN_IMAGES);
                    images.add(take(folder.resolve("image-" + image)));
                }
            } finally {
                over.set(true);
            }
            for (Future<?> run : runs) {
                run.get();
            }
        }
        keepsOpen.close();
        for (Image image : images) {
            check(image, faults);
        }
        assertThat(faults).isEmpty();
    }

    private static void createTables(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            // Prevents H2 from overwriting chunks during a copy, which would make the copy inconsistent.
            statement.execute("SET RETENTION_TIME 3600000");
            statement.execute("CREATE TABLE one (id INT PRIMARY KEY, note VARCHAR(60))");
            statement.execute("CREATE TABLE other (id INT PRIMARY KEY)");
            for (int table = 0; table < TABLES; table++) {
                statement.execute("CREATE TABLE idle_" + table + " (id INT PRIMARY KEY)");
            }
        }
    }

    private void work(JdbcDataSource database, CountDownLatch running) throws SQLException, XAException {
        XAConnection session = guard.xaConnection(database.getXAConnection());
        Connection branch = session.getConnection();
        XAResource resource = session.getXAResource();
        while (!over.get()) {
            int number = numbers.incrementAndGet();
            NumberedXid name = new NumberedXid(number);
            resource.start(name, XAResource.TMNOFLAGS);
            insert(branch, "INSERT INTO one VALUES (?, 'paid in two places at once, or in none')", number);
            insert(branch, "INSERT INTO other VALUES (?)", number);
            resource.end(name, XAResource.TMSUCCESS);
            resource.prepare(name);
            stages.put(number, Stage.PREPARED);
            if (number % 5 == 0) {
                stages.put(number, Stage.ROLLING_BACK);
                resource.rollback(name);
                stages.put(number, Stage.ROLLED_BACK);
            } else {
                stages.put(number, Stage.COMMITTING);
                resource.commit(name, false);
                stages.put(number, Stage.COMMITTED);
            }
            running.countDown();
        }
        session.close();
    }

    private static void insert(Connection connection, String sql, int number) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement(sql)) {
            insert.setInt(1, number);
            insert.executeUpdate();
        }
    }

    private void awaitBranches(int more) {
        int enough = numbers.get() + more;
        await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(5))
                .until(() -> numbers.get() >= enough);
    }

    private Image take(Path file) throws IOException {
        Map<Integer, Stage> before = new TreeMap<>(stages);
        Files.copy(folder.resolve("live.mv.db"), folder.resolve(file.getFileName() + ".mv.db"));
        return new Image(file, before, new TreeMap<>(stages));
    }

    private static void check(Image image, List<String> faults) throws SQLException {
        JdbcDataSource copy = database(image.file());
        try (Connection connection = copy.getConnection();
                Statement statement = connection.createStatement()) {
            Set<Integer> inDoubt = inDoubt(copy);
            Set<Integer> one = numbers(statement, "SELECT id FROM one");
            Set<Integer> other = numbers(statement, "SELECT id FROM other");
            image.before().forEach((number, stage) -> {
                Stage then = image.after().getOrDefault(number, stage);
                boolean present = one.contains(number);
                if (present != other.contains(number)
                        || !isConsistent(stage, then, inDoubt.contains(number), present)) {
                    faults.add("Branch " + number + " was " + stage + " before and " + then + " after " + image.file()
                            + ": in doubt " + inDoubt.contains(number) + ", rows " + present + " and "
                            + other.contains(number));
                }
            });
        }
    }

    /** Returns whether a branch's state in a copy is consistent with its stages before and after copying. */
    private static boolean isConsistent(Stage before, Stage after, boolean inDoubt, boolean present) {
        if (inDoubt) {
            return !present && before != Stage.COMMITTED && before != Stage.ROLLED_BACK;
        }
        return present
                ? after == Stage.COMMITTING || after == Stage.COMMITTED
                : after == Stage.ROLLING_BACK || after == Stage.ROLLED_BACK;
    }

    private static Set<Integer> inDoubt(JdbcDataSource database) throws SQLException {
        XAConnection connection = database.getXAConnection();
        try {
            Set<Integer> found = new HashSet<>();
            for (Xid xid : connection.getXAResource().recover(XAResource.TMSTARTRSCAN | XAResource.TMENDRSCAN)) {
                found.add(Integer.parseInt(new String(xid.getGlobalTransactionId(), US_ASCII)));
            }
            return found;
        } catch (XAException e) {
            throw new SQLException(e);
        } finally {
            connection.close();
        }
    }

    private static Set<Integer> numbers(Statement statement, String query) throws SQLException {
        Set<Integer> found = new HashSet<>();
        try (ResultSet rows = statement.executeQuery(query)) {
            while (rows.next()) {
                found.add(rows.getInt(1));
            }
        }
        return found;
    }
}
