package io.assent.participant.parity;

import io.assent.participant.TransactionAbortedException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.StatementCallback;
import org.springframework.util.function.ThrowingConsumer;

/** One caller of an {@link Interleaving}. It keeps a transaction open on its own thread, and runs commands in it. */
final class ScriptedCaller {

    static final String ABORTED_BY_SERIALIZATION = "TransactionAbortedException could not serialize access";

    private final JdbcTemplate jdbc;
    private final Runnable onResult;
    private final BlockingQueue<String> commands = new LinkedBlockingQueue<>();
    private final Thread thread;
    private String latestValue = "";
    private volatile @Nullable String result;
    private volatile boolean ended;

    private static final class Rollback extends RuntimeException {}

    /** Creates a caller whose {@code transaction} runs the given work in a transaction. */
    ScriptedCaller(JdbcTemplate jdbc, ThrowingConsumer<Runnable> transaction, Runnable onResult) {
        this.jdbc = jdbc;
        this.onResult = onResult;
        this.thread = Thread.ofPlatform().daemon().unstarted(() -> run(transaction));
    }

    /** Starts a command. The first one must be "begin". */
    void send(String command) {
        result = null;
        if (command.equals("begin")) {
            thread.start();
        } else {
            commands.add(command);
        }
    }

    /** Returns the result of the latest command, or null while it runs. */
    @Nullable
    String result() {
        return result;
    }

    boolean hasEnded() {
        return ended;
    }

    void join() throws InterruptedException {
        thread.join();
    }

    private void run(ThrowingConsumer<Runnable> transaction) {
        String outcome = "committed";
        try {
            transaction.acceptWithException(this::serve);
        } catch (Rollback e) {
            outcome = "rolled back";
        } catch (Exception | AssertionError e) {
            outcome = describe(e);
        }
        ended = true;
        report(outcome);
    }

    private static String describe(Throwable error) {
        if (error instanceof TransactionAbortedException && error.toString().contains("could not serialize access")) {
            return ABORTED_BY_SERIALIZATION;
        }
        return NestedExceptionUtils.getMostSpecificCause(error) instanceof SQLException cause
                ? "%s %s %d".formatted(error.getClass().getSimpleName(), cause.getSQLState(), cause.getErrorCode())
                : error.toString();
    }

    private void serve() {
        report("begun");
        for (String command = next(); !command.equals("commit"); command = next()) {
            if (command.equals("rollback")) {
                throw new Rollback();
            }
            String sql = command.replace("?", latestValue);
            report(jdbc.execute((StatementCallback<String>) statement -> execute(statement, sql)));
        }
    }

    private String next() {
        try {
            return commands.take();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private String execute(Statement statement, String sql) throws SQLException {
        if (!statement.execute(sql)) {
            return statement.getUpdateCount() + " changed";
        }
        List<List<String>> rows = rowsOf(statement.getResultSet());
        latestValue = rows.isEmpty() ? "NULL" : rows.getFirst().getFirst();
        return rows.toString();
    }

    static List<List<String>> rowsOf(ResultSet results) throws SQLException {
        List<List<String>> rows = new ArrayList<>();
        while (results.next()) {
            List<String> row = new ArrayList<>();
            for (int column = 1; column <= results.getMetaData().getColumnCount(); column++) {
                row.add(results.getString(column));
            }
            rows.add(row);
        }
        return rows;
    }

    private void report(@Nullable String value) {
        result = String.valueOf(value);
        onResult.run();
    }
}
