package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankProgram;
import io.assent.benchmarks.bank.Banks;
import io.assent.benchmarks.bank.Databases;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.Engine;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Measures what the SDK adds to the CPU time of ordinary SQL. One bank runs each kind of work in turns through its own
 * pool and through one that the SDK does not see.
 */
public final class StatementStage {

    private static final String STAGE = "statements";
    private static final String PLAIN = "plain";
    private static final String LOCAL = "local";
    private static final String BRANCH = "branch";

    /** Spring Boot's metrics of the pool are off, because the other pool has none. */
    private static final List<String> OPTIONS = List.of(
            "-Dbank.statement-costs=true",
            "-Dspring.threads.virtual.enabled=false",
            "-Dmanagement.metrics.enable.hikaricp=false");

    private enum Work {
        QUERIES("200 queries for one value"),
        ROWS("Reading 20,000 rows of ten columns"),
        BATCH("A batch of 2,000 inserts"),
        ENTITIES("JPA: loading 2,560 entities and updating 50"),
        TRANSACTIONS("500 transactions with one query");

        private final String title;

        Work(String title) {
            this.title = title;
        }
    }

    private final Settings settings;
    private final HttpCalls http;
    private final URI bank;

    private StatementStage(Settings settings, HttpCalls http, URI bank) {
        this.settings = settings;
        this.http = http;
        this.bank = bank;
    }

    /** Runs the measurements and adds them to the report. */
    public static void run(Settings settings, Pinning pinning, Path directory, Report report) throws IOException {
        TransferStage.makeTraversable(directory);
        Table table = new Table("Database", "Work", "Plain pool, ms", "In a local transaction", "In a branch");
        for (Engine engine : settings.engines()) {
            Path data = Files.createDirectories(directory.resolve(STAGE + "-" + engine));
            TransferStage.makeTraversable(data);
            BankProgram program = BankProgram.sample(
                            settings.bankJar(), settings.bankLibrary(), data.resolve("sample"), pinning)
                    .with(
                            List.of(),
                            Stream.concat(OPTIONS.stream(), settings.jvm().stream())
                                    .toList());
            try (CoordinatorCluster cluster = CoordinatorCluster.start(settings.cluster(pinning), new Control(), data);
                    BankDatabase database = Databases.start(engine, Banks.NAMES.getFirst(), pinning, data);
                    Banks banks = Banks.start(program, List.of(database), cluster.urls(), new Control(), data);
                    HttpCalls http = new HttpCalls(1)) {
                new StatementStage(settings, http, banks.urls().getFirst()).measure(engine, table, report);
            }
        }
        report.section("CPU time of SQL, relative to a pool without the SDK", table);
    }

    private void measure(Engine engine, Table table, Report report) throws IOException {
        call("tables");
        for (Work work : Work.values()) {
            report.progress(engine + ": " + work.title);
            List<String> ways = work == Work.TRANSACTIONS ? List.of(PLAIN, LOCAL) : List.of(PLAIN, LOCAL, BRANCH);
            takeTurns(work, ways, settings.warmUp());
            Rounds<Map<String, Double>> turns = takeTurns(work, ways, settings.window());
            double local = turns.median(turn -> time(turn, LOCAL) / time(turn, PLAIN));
            String name = engine.title() + ": " + work.title;
            double plain = turns.median(turn -> time(turn, PLAIN)) / 1e6;
            if (work == Work.TRANSACTIONS) {
                table.row(engine.title(), work.title, plain, local, "");
                report.target(STAGE, name, Limit.atMost(1.25, " x"), local);
            } else {
                double branch = turns.median(turn -> time(turn, BRANCH) / time(turn, PLAIN));
                table.row(engine.title(), work.title, plain, local, branch);
                report.target(STAGE, name + ", in a branch", Limit.atMost(1.3, " x"), branch);
            }
        }
    }

    private static double time(Map<String, Double> turn, String way) {
        return Objects.requireNonNull(turn.get(way));
    }

    /** Each turn runs the work in all ways, in rotating order. */
    private Rounds<Map<String, Double>> takeTurns(Work work, List<String> ways, Duration duration) throws IOException {
        Rounds<Map<String, Double>> turns = new Rounds<>();
        List<String> order = new ArrayList<>(ways);
        long start = System.nanoTime();
        do {
            Map<String, Double> turn = new HashMap<>();
            for (String way : order) {
                turn.put(way, Double.valueOf(call(way + "?work=" + work.name().toLowerCase(Locale.ROOT))));
            }
            turns.add(turn);
            Collections.rotate(order, 1);
        } while (System.nanoTime() - start < duration.toNanos());
        return turns;
    }

    private String call(String route) throws IOException {
        HttpCalls.Response response = http.post(bank.resolve("/statements/" + route), new byte[0]);
        if (response.status() != 200) {
            throw new IOException("The bank failed to run " + route + ": " + response.body());
        }
        return response.body();
    }
}
