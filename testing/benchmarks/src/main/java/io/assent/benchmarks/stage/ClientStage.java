package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.launcher.ClientLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * Compares the cost of a transfer through the SDK with its cost through each client library and its resolvers.
 *
 * <p>A transfer calls both banks over HTTP, with one coordinator and PostgreSQL. The banks use JPA, Express with pg, or
 * FastAPI with asynchronous psycopg. The JIT compilers are still at work after the default warm-up, so the rates serve
 * only to compare the three languages.
 */
public final class ClientStage {

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;

    /** The rounds of one pair of banks, with many callers and with one. */
    private record Results(Rounds<Measured> loaded, Rounds<Measured> alone) {}

    public ClientStage(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Runs the stage. The three pairs of banks share a coordinator, and take turns in each round. */
    public void run(Report report) throws IOException {
        TransferStage.makeTraversable(directory);
        report.progress("starting a coordinator and three pairs of banks");
        try (CoordinatorCluster cluster =
                        CoordinatorCluster.start(settings.cluster(pinning), new Control(), directory);
                ClientFixture spring = ClientFixture.ofSdk(settings, cluster, pinning, folder("spring"));
                ClientFixture node = ClientFixture.of(ClientLibrary.TYPESCRIPT, cluster, pinning, folder("node"));
                ClientFixture python = ClientFixture.of(ClientLibrary.PYTHON, cluster, pinning, folder("python"))) {
            Map<ClientFixture, Results> results = measure(List.of(spring, node, python), report);
            report.section("With the default settings", table(results));
            Table held = new Table(
                    "Banks that hold their branches", "Transfers/s", "p50 ms, one caller", "core-us per transfer");
            measureHeld(node, ClientLibrary.TYPESCRIPT, held);
            measureHeld(python, ClientLibrary.PYTHON, held);
            report.section("The same transfers with held branches, in one round", held);
            for (ClientFixture fixture : results.keySet()) {
                fixture.describeFailures().forEach(report::failedRequests);
                report.requireZero(
                        "clients", fixture.title() + ": the total changed", fixture.isTotalUnchanged() ? 0 : 1);
            }
        }
    }

    /** The warm-up is short, because no JVM restarts. */
    private void measureHeld(ClientFixture fixture, ClientLibrary library, Table table) {
        fixture.holdBranches(library, pinning, directory);
        fixture.warmUp(settings.warmUp().dividedBy(5));
        Measured loaded = fixture.measure(TransferLoad.USUAL.callers(), settings.ramp(), settings.window());
        Measured alone = fixture.measure(1, settings.ramp(), settings.window().dividedBy(2));
        table.row(fixture.title(), loaded.rate(), alone.tally().latency().p50(), cost(loaded));
    }

    private Path folder(String name) throws IOException {
        Path folder = Files.createDirectories(directory.resolve(name));
        TransferStage.makeTraversable(folder);
        return folder;
    }

    private Map<ClientFixture, Results> measure(List<ClientFixture> fixtures, Report report) {
        Map<ClientFixture, Results> results = new LinkedHashMap<>();
        for (ClientFixture fixture : fixtures) {
            report.progress(
                    "warm-up of " + fixture.title() + ", " + settings.warmUp().toSeconds() + " s");
            fixture.warmUp(settings.warmUp());
            results.put(fixture, new Results(new Rounds<>(), new Rounds<>()));
        }
        for (int round = 1; round <= settings.rounds(); round++) {
            report.progress("round " + round);
            results.forEach((fixture, rounds) -> {
                rounds.loaded().add(fixture.measure(TransferLoad.USUAL.callers(), settings.ramp(), settings.window()));
                rounds.alone()
                        .add(fixture.measure(
                                1, settings.ramp(), settings.window().dividedBy(2)));
            });
        }
        return results;
    }

    private static Table table(Map<ClientFixture, Results> results) {
        Table table = new Table(
                "Banks",
                "Transfers/s",
                "p50 ms, one caller",
                "core-us per transfer",
                "CPU share of coordinator / services / resolvers / databases",
                "Cost relative to Spring");
        Rounds<Measured> spring = results.values().iterator().next().loaded();
        results.forEach((fixture, rounds) -> table.row(
                fixture.title(),
                rounds.loaded().median(Measured::rate),
                rounds.alone().median(measured -> measured.tally().latency().p50()),
                rounds.loaded().withRange(ClientStage::cost),
                rounds.loaded()
                        .shares(ClientFixture.COUNTERS.stream()
                                .map(ClientStage::costOf)
                                .toList()),
                rounds.loaded().over(spring, ClientStage::cost)));
        return table;
    }

    private static ToDoubleFunction<Measured> costOf(String counter) {
        return measured -> measured.perTransaction(counter);
    }

    private static double cost(Measured measured) {
        return ClientFixture.COUNTERS.stream()
                .mapToDouble(measured::perTransaction)
                .sum();
    }
}
