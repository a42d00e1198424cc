package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.Databases;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.PeerProgram;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.report.Target;
import io.assent.benchmarks.stage.TransferFixture.Approach;
import io.assent.launcher.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Measures transfers between two banks on real databases. Each engine gets new processes and the same warm-up, so that
 * the results of different engines are comparable. Engines that are not installed are skipped.
 */
public final class TransferStage {

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;
    private final List<String> skipped = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();

    /** The rounds of each approach on one engine. */
    private record Results(Map<Approach, Rounds<TransferSlice>> byApproach) {

        Rounds<TransferSlice> of(Approach approach) {
            return byApproach.getOrDefault(approach, new Rounds<>());
        }

        double cost(Approach approach, Approach relativeTo) {
            return of(approach).over(of(relativeTo), TransferSlice::cost);
        }
    }

    public TransferStage(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Compares a transfer through Assent with two local transactions and with Narayana JTA. */
    public void run(Report report) throws IOException {
        Set<Approach> approaches = EnumSet.of(Approach.ASSENT, Approach.PLAIN);
        if (settings.baseline() != null) {
            approaches.add(Approach.BASELINE);
        }
        if (new PeerProgram(settings.peers()).exists()) {
            approaches.add(Approach.JTA);
        }
        Table table = new Table(
                "Database",
                "Variant",
                "Transfers/s",
                "p50 ms",
                "core-us per transfer",
                "Context switches",
                "CPU share of coordinator / services / databases",
                "Relative cost of Assent");
        measureEngines(table, approaches, report, (engine, results) -> {
            results.byApproach()
                    .forEach((approach, rounds) -> table.row(
                            engine.title(),
                            approach.title(),
                            rounds.median(TransferSlice::rate),
                            rounds.median(TransferSlice::median),
                            rounds.withRange(TransferSlice::cost),
                            rounds.median(TransferSlice::switches),
                            rounds.shares(List.of(
                                    TransferSlice::coordinators, TransferSlice::services, TransferSlice::databases)),
                            approach == Approach.ASSENT ? "" : results.cost(Approach.ASSENT, approach)));
            if (engine == Engine.POSTGRES) {
                report.target(Target.TRANSFER_COST, results.cost(Approach.ASSENT, Approach.PLAIN));
            }
        });
    }

    private void measureEngines(
            Table table, Set<Approach> approaches, Report report, BiConsumer<Engine, Results> addRows)
            throws IOException {
        makeTraversable(directory);
        try {
            for (Engine engine : settings.engines()) {
                Optional<String> unavailableReason = engine.unavailableReason(Databases.SCRIPT, directory);
                if (unavailableReason.isPresent()) {
                    report.progress(unavailableReason.get());
                    skipped.add("Skipped: " + unavailableReason.get());
                } else {
                    addRows.accept(engine, measure(engine, approaches, report));
                }
            }
        } finally {
            // Report partial results even if a later engine fails.
            report.section("Transfers on real databases", table);
            skipped.forEach(report::paragraph);
            failures.forEach(report::failedRequests);
        }
    }

    /** Makes the directory traversable. Under root, database servers run as other users. */
    static void makeTraversable(Path folder) throws IOException {
        if (folder.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx--x--x"));
        }
    }

    private Results measure(Engine engine, Set<Approach> approaches, Report report) throws IOException {
        report.progress("starting " + settings.nodes() + " coordinators and two banks on " + engine.title());
        Path folder = Files.createDirectories(directory.resolve(engine.name()));
        makeTraversable(folder);
        try (CoordinatorCluster cluster = CoordinatorCluster.start(settings.cluster(pinning), new Control(), folder);
                TransferFixture fixture = new TransferFixture(engine, approaches, cluster, settings, pinning, folder)) {
            report.progress("warm-up, " + settings.warmUp().toSeconds() + " s for each pair of banks");
            fixture.warmUp(settings.warmUp());
            Map<Approach, Rounds<TransferSlice>> results = new EnumMap<>(Approach.class);
            for (int round = 1; round <= settings.rounds(); round++) {
                for (Approach approach : approaches) {
                    TransferSlice slice = fixture.slice(approach, settings.ramp(), settings.window());
                    results.computeIfAbsent(approach, none -> new Rounds<>()).add(slice);
                    report.progress(engine.title() + ", round " + round + ", " + approach.title() + ": "
                            + Table.number(slice.cost()) + " core-us");
                }
            }
            fixture.describeFailures().forEach(sentence -> failures.add(engine.title() + ": " + sentence));
            report.requireZero(
                    "transfers", engine.title() + ": pairs of banks whose total changed", fixture.countWrongTotals());
            return new Results(results);
        }
    }
}
