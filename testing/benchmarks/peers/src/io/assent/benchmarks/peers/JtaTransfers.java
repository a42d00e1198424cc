package io.assent.benchmarks.peers;

import jakarta.transaction.TransactionManager;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.sql.XADataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.mariadb.jdbc.MariaDbDataSource;
import org.postgresql.xa.PGXADataSource;

/**
 * Runs Narayana JTA transfers between two databases with the sample bank's schema. The arguments are a directory, the
 * number of callers, the number of accounts and the JDBC URLs. The URL of an empty database is followed by its schema
 * file. The program first prints the journal's I/O mode. Then, for each duration in milliseconds on standard input, it
 * runs the callers and prints the commit count, the median latency in milliseconds, the failure count and the first
 * failure.
 */
public final class JtaTransfers {

    private static final String USER = "bank";
    private static final int BALANCE = 1_000_000;

    private JtaTransfers() {}

    /** Runs until standard input is closed. */
    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[0]);
        int callers = Integer.parseInt(arguments[1]);
        int accounts = Integer.parseInt(arguments[2]);
        List<XADataSource> databases = List.of(database(arguments[3]), database(arguments[4]));
        if (arguments.length > 5) {
            for (XADataSource database : databases) {
                create(database, Files.readString(Path.of(arguments[5])), accounts);
            }
        }
        String journal = Journal.configure(directory);
        TransactionManager transactions = com.arjuna.ats.jta.TransactionManager.transactionManager();
        List<JtaCaller> all = new ArrayList<>();
        for (int i = 0; i < callers; i++) {
            all.add(new JtaCaller(transactions, databases.get(0), databases.get(1), accounts));
        }
        ExecutorService threads = Executors.newFixedThreadPool(callers);
        System.out.println(journal);
        try (BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                System.out.println(run(threads, all, TimeUnit.MILLISECONDS.toNanos(Long.parseLong(line))));
            }
        }
        System.exit(0);
    }

    private static XADataSource database(String url) throws SQLException {
        if (url.startsWith("jdbc:postgresql:")) {
            PGXADataSource postgres = new PGXADataSource();
            postgres.setUrl(url);
            postgres.setUser(USER);
            return postgres;
        }
        if (url.startsWith("jdbc:mariadb:")) {
            MariaDbDataSource mariaDb = new MariaDbDataSource(url);
            mariaDb.setUser(USER);
            return mariaDb;
        }
        JdbcDataSource h2 = new JdbcDataSource();
        h2.setURL(url);
        h2.setUser(USER);
        return h2;
    }

    private static void create(XADataSource database, String tables, int accounts) throws SQLException {
        try (Connection connection = database.getXAConnection().getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(tables);
            for (int i = 0; i < accounts; i++) {
                statement.execute("insert into account values ('a" + i + "', " + BALANCE + ", " + BALANCE + ")");
            }
        }
    }

    private static String run(ExecutorService threads, List<JtaCaller> callers, long nanos) throws Exception {
        long end = System.nanoTime() + nanos;
        List<Future<JtaCaller.Result>> results = new ArrayList<>();
        for (JtaCaller caller : callers) {
            results.add(threads.submit(() -> caller.transferUntil(end)));
        }
        List<Long> durations = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        for (Future<JtaCaller.Result> result : results) {
            durations.addAll(result.get().nanos());
            failures.addAll(result.get().failures());
        }
        double median =
                durations.isEmpty() ? 0 : durations.stream().sorted().toList().get(durations.size() / 2) / 1e6;
        String first = failures.isEmpty() ? "" : failures.get(0).replaceAll("\\s+", " ");
        return String.format(Locale.ROOT, "%d %.3f %d %s", durations.size(), median, failures.size(), first);
    }
}
