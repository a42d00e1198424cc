package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankDatabase;
import io.assent.benchmarks.bank.Engine;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.stage.TransferFixture.Approach;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Measures the cost of atomicity on real databases (S7). Alternates between a transfer through Assent, the same updates
 * in two local transactions, and one Narayana JTA transaction.
 */
public final class DatabaseStage {

    private static final String TITLE = "Transfers by database (S7)";
    private static final Limit OVER_PLAIN = Limit.atMost(2, " x");

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;
    private final List<String> failures = new ArrayList<>();

    public DatabaseStage(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Runs the measurements and adds them to the report. Skips engines that are not installed. */
    public void run(Report report) throws IOException {
        Path place = Files.createDirectories(directory.resolve("databases"));
        makeTraversable(directory);
        makeTraversable(place);
        Table table = new Table(
                "database",
                "transfers by",
                "transfers/s",
                "p50 ms",
                "core-us/transfer",
                "coordinators / services / databases",
                "Assent costs",
                "errors");
        List<String> remarks = new ArrayList<>();
        report.progress("starting " + settings.nodes() + " coordinators");
        try (CoordinatorCluster coordinators =
                CoordinatorCluster.start(settings.cluster(pinning), new Control(), directory)) {
            for (Engine engine : settings.engines()) {
                Optional<String> unavailableReason = BankDatabase.unavailableReason(engine, place);
                if (unavailableReason.isPresent()) {
                    report.progress(unavailableReason.get());
                    remarks.add("Skipped: " + unavailableReason.get());
                } else {
                    remarks.add(measure(engine, coordinators, place, table, report));
                }
            }
        } finally {
            // Report partial results even if a later engine fails.
            report.section(TITLE, explanation(), table);
            remarks.forEach(report::paragraph);
            failures.forEach(report::failedRequests);
        }
    }

    /** Makes the directory traversable. Under root, database servers run as other users. */
    static void makeTraversable(Path folder) throws IOException {
        if (folder.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx--x--x"));
        }
    }

    private String explanation() {
        return TransferFixture.CALLERS + " callers in a closed loop; coordinators: " + settings.nodes()
                + "; two banks, each with a database of its own. Two local transactions: the first bank commits its"
                + " update and calls the other, which commits its own. Assent: the same method with"
                + " @DistributedTransactional. Narayana JTA sends the same statements to both databases from one"
                + " process, without HTTP, Spring or JPA. Core-us are of all processes but the generator, the databases'"
                + " included. H2 works inside the services, and Narayana has two databases of its own there. Medians of "
                + settings.rounds()
                + " rounds that alternate the approaches, with the minimum and maximum in"
                + " parentheses; \"Assent costs\" is its"
                + " core-us over those of the row.";
    }

    private String measure(Engine engine, CoordinatorCluster cluster, Path place, Table table, Report report)
            throws IOException {
        report.progress("two banks on " + engine.title());
        Path folder = Files.createDirectories(place.resolve(engine.name()));
        makeTraversable(folder);
        try (TransferFixture fixture = new TransferFixture(engine, cluster, settings, pinning, folder)) {
            report.progress("warm-up, " + settings.warmUp().toSeconds() + " s");
            fixture.warmUp(settings.warmUp());
            Map<Approach, List<TransferSlice>> slices = new EnumMap<>(Approach.class);
            for (int round = 1; round <= settings.rounds(); round++) {
                for (Approach approach : fixture.approaches()) {
                    report.progress(engine.title() + ", round " + round + ", " + approach.title());
                    slices.computeIfAbsent(approach, none -> new ArrayList<>())
                            .add(fixture.slice(approach, settings.ramp(), settings.window()));
                }
            }
            List<TransferSlice> ours = slices.getOrDefault(Approach.ASSENT, List.of());
            slices.forEach((approach, all) -> row(table, engine, approach, all, ours));
            report.target(
                    "S7",
                    engine.title() + ": processor time of a transfer over two local transactions",
                    OVER_PLAIN,
                    TransferSlice.ratio(ours, slices.getOrDefault(Approach.PLAIN, List.of())));
            fixture.describeFailures().forEach(sentence -> failures.add(engine.title() + ": " + sentence));
            double withAction = TransferSlice.ratio(slices.getOrDefault(Approach.ACTION, List.of()), ours);
            return engine.title() + ": " + fixture.auditSentence() + " One action adds "
                    + Table.number(100 * (withAction - 1)) + "% to the processor time of a transfer.";
        }
    }

    private static void row(
            Table table, Engine engine, Approach approach, List<TransferSlice> slices, List<TransferSlice> ours) {
        DoubleSummaryStatistics spread =
                slices.stream().mapToDouble(TransferSlice::cost).summaryStatistics();
        table.row(
                engine.title(),
                approach.title(),
                TransferSlice.median(slices, TransferSlice::rate),
                TransferSlice.median(slices, TransferSlice::median),
                Table.number(TransferSlice.median(slices, TransferSlice::cost)) + " (" + Table.number(spread.getMin())
                        + "–" + Table.number(spread.getMax()) + ")",
                shares(slices),
                approach == Approach.ASSENT ? "" : Table.number(TransferSlice.ratio(ours, slices)) + " x",
                String.join(
                        "; ",
                        slices.stream().map(TransferSlice::errors).distinct().toList()));
    }

    /** Formats the shares of CPU time as percentages. */
    private static String shares(List<TransferSlice> slices) {
        double all = TransferSlice.median(slices, TransferSlice::cost) / 100;
        return Table.number(TransferSlice.median(slices, TransferSlice::coordinators) / all) + " / "
                + Table.number(TransferSlice.median(slices, TransferSlice::services) / all) + " / "
                + Table.number(TransferSlice.median(slices, TransferSlice::databases) / all) + " %";
    }
}
