package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.Deadline;
import io.assent.participant.parity.Interleaving.Step;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.function.ThrowingConsumer;

/**
 * Runs an {@link Interleaving} once, one step at a time. After each step, it waits until every statement has either
 * ended or is reported by the database as waiting for a lock.
 */
final class InterleavingRunner {

    private static final Duration STEP_TIMEOUT = Duration.ofSeconds(45);
    private static final Pattern DEADLOCK = Pattern.compile(".* (40P01 0|40001 1213)");
    private static final String POSTGRES_WAITS = "SELECT pid FROM pg_locks JOIN pg_stat_activity USING (pid)"
            + " WHERE NOT granted AND query LIKE '%parity_row%'";
    private static final String MYSQL_WAITS = "SELECT DISTINCT engine_transaction_id FROM performance_schema.data_locks"
            + " WHERE lock_status = 'WAITING' AND object_name = 'parity_row'";
    private static final Pattern MARIADB_WAIT = Pattern.compile("TRX HAS BEEN WAITING.*\\n.*parity_row");

    private final Statement observer;
    private final JdbcTemplate jdbc;
    private final ThrowingConsumer<Runnable> transaction;
    private final Semaphore results = new Semaphore(0);
    private final Map<String, ScriptedCaller> callers = new TreeMap<>();
    private final List<String> transcript = new ArrayList<>();

    /** The command of each caller whose result is not yet in the transcript. */
    private final Map<String, String> pending = new TreeMap<>();

    /** Creates a runner. The {@code observer} belongs to a connection that the SDK does not know. */
    InterleavingRunner(Statement observer, JdbcTemplate jdbc, ThrowingConsumer<Runnable> transaction) {
        this.observer = observer;
        this.jdbc = jdbc;
        this.transaction = transaction;
    }

    /** Returns the results and waits in their order, followed by the final rows. */
    List<String> run(Interleaving script) throws SQLException, InterruptedException {
        // Deleted rows would remain in the indexes for a while, and affect the locks.
        observer.execute("TRUNCATE TABLE parity_row");
        observer.execute("INSERT INTO parity_row VALUES (1, 10, 100), (2, 20, 200)");
        try {
            play(new ArrayList<>(script.steps()));
        } finally {
            callers.values().forEach(caller -> caller.send("rollback"));
        }
        for (ScriptedCaller caller : callers.values()) {
            caller.join();
        }
        transcript.add("rows " + query("SELECT id, val FROM parity_row ORDER BY id"));
        return transcript;
    }

    private void play(List<Step> steps) throws SQLException, InterruptedException {
        while (!steps.isEmpty()) {
            Step step = steps.stream()
                    .filter(candidate -> !pending.containsKey(candidate.caller()))
                    .findFirst()
                    .orElseThrow();
            if (callers.containsKey(step.caller()) || step.command().equals("begin")) {
                steps.remove(step);
            } else {
                step = new Step(step.caller(), "begin");
            }
            ScriptedCaller caller = callers.computeIfAbsent(
                    step.caller(), name -> new ScriptedCaller(jdbc, transaction, results::release));
            if (!caller.hasEnded()) {
                pending.put(step.caller(), step.command());
                caller.send(step.command());
                awaitResultsOrWaits();
                if (!recordResults(step)) {
                    return;
                }
            }
        }
    }

    private void awaitResultsOrWaits() throws SQLException, InterruptedException {
        Deadline deadline = Deadline.in(STEP_TIMEOUT);
        for (long running = running(); running > 0; running = running()) {
            // If every open caller waits, the database has yet to notice their deadlock.
            long open = callers.values().stream()
                    .filter(caller -> !caller.hasEnded())
                    .count();
            if (!results.tryAcquire(2, TimeUnit.MILLISECONDS)
                    && running < open
                    && lockWaits() == running
                    && running() == running) {
                return;
            }
            assertThat(deadline.left())
                    .as("time for %s after %s", pending, transcript)
                    .isPositive();
        }
    }

    private long running() {
        return callers.values().stream()
                .filter(caller -> caller.result() == null)
                .count();
    }

    /** These sources drop a wait before the holder's commit returns, unlike InnoDB's counters and cached tables. */
    private long lockWaits() throws SQLException {
        return switch (observer.getConnection().getMetaData().getDatabaseProductName()) {
            case "PostgreSQL" -> query(POSTGRES_WAITS).size();
            // Its InnoDB status omits the transactions that have not written.
            case "MySQL" -> query(MYSQL_WAITS).size();
            default ->
                MARIADB_WAIT
                        .matcher(query("SHOW ENGINE INNODB STATUS").getFirst().getLast())
                        .results()
                        .count();
        };
    }

    /** Returns false after a deadlock, for which it records only the error, because the victim is arbitrary. */
    private boolean recordResults(Step step) {
        List<String> deadlocks = callers.values().stream()
                .map(ScriptedCaller::result)
                .filter(Objects::nonNull)
                .filter(DEADLOCK.asMatchPredicate())
                .toList();
        if (!deadlocks.isEmpty()) {
            transcript.add(step.caller() + ": " + step.command() + " -> deadlock " + deadlocks);
            return false;
        }
        callers.forEach((name, caller) -> {
            if (caller.result() != null && pending.containsKey(name)) {
                transcript.add(name + ": " + pending.remove(name) + " -> " + caller.result());
            } else if (name.equals(step.caller())) {
                transcript.add(name + ": " + step.command() + " -> waits");
            }
        });
        return true;
    }

    private List<List<String>> query(String sql) throws SQLException {
        return ScriptedCaller.rowsOf(observer.executeQuery(sql));
    }
}
