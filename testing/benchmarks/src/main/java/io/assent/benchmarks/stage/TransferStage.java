package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.Databases;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.stage.TransferFixture.Approach;
import io.assent.launcher.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Measures transfers between two banks on real databases. Each engine gets new processes and the same warm-up, so that
 * the results of different engines are comparable. Engines that are not installed are skipped.
 */
public final class TransferStage {

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;

    public TransferStage(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Compares a transfer through Assent with Seata, with two local transactions and with Narayana JTA. */
    public void run(Report report) throws IOException {
        makeTraversable(directory);
        for (Engine engine : settings.engines()) {
            Optional<String> unavailableReason = engine.unavailableReason(Databases.SCRIPT, directory);
            if (unavailableReason.isPresent()) {
                report.paragraph("Skipped: " + unavailableReason.get());
            } else {
                measure(engine, report);
            }
        }
    }

    /** Makes the directory traversable. Under root, database servers run as other users. */
    static void makeTraversable(Path folder) throws IOException {
        if (folder.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx--x--x"));
        }
    }

    private Set<Approach> approaches(Engine engine) {
        Set<Approach> approaches = EnumSet.of(Approach.ASSENT, Approach.LOCAL, Approach.LOCAL_WITH_SDK, Approach.JTA);
        if (settings.baseline() != null) {
            approaches.add(Approach.BASELINE);
        }
        // Seata's XA mode supports neither H2 nor the current MariaDB driver.
        if (engine == Engine.POSTGRES) {
            approaches.addAll(List.of(Approach.SEATA_XA, Approach.SEATA_AT));
        }
        return approaches;
    }

    private List<TransferLoad> loads() {
        int usual = TransferLoad.USUAL.callers();
        Stream<TransferLoad> separate = Stream.concat(settings.callers().stream(), Stream.of(usual))
                .distinct()
                .sorted()
                .map(callers -> new TransferLoad(callers, false));
        return Stream.concat(separate, Stream.of(new TransferLoad(usual, true))).toList();
    }

    private void measure(Engine engine, Report report) throws IOException {
        report.progress("starting the coordinators and the banks on " + engine.title());
        Path folder = Files.createDirectories(directory.resolve(engine.name()));
        makeTraversable(folder);
        Set<Approach> approaches = approaches(engine);
        try (CoordinatorCluster cluster = CoordinatorCluster.start(settings.cluster(pinning), new Control(), folder);
                TransferFixture fixture = new TransferFixture(engine, approaches, cluster, settings, pinning, folder)) {
            report.progress("warm-up, " + settings.warmUp().toSeconds() + " s for each coordinator");
            fixture.warmUp(settings.warmUp());
            TransferFigures figures = new TransferFigures();
            for (int round = 1; round <= settings.rounds(); round++) {
                report.progress("round " + round);
                measureRound(fixture, approaches, figures);
            }
            report.section(
                    "Transfers on " + engine.title(),
                    figures.throughput(),
                    figures.cost(),
                    figures.describeOverheadOfSdk());
            fixture.describeFailures().forEach(report::failedRequests);
            if (engine == Engine.POSTGRES) {
                figures.reportTargets(report);
            }
            report.requireZero(
                    "transfers", engine.title() + ": pairs of banks whose total changed", fixture.countWrongTotals());
        }
    }

    private void measureRound(TransferFixture fixture, Set<Approach> approaches, TransferFigures figures) {
        for (TransferLoad load : loads()) {
            for (Approach approach : approaches) {
                if (approach.isCoordinated() || load.equals(TransferLoad.USUAL)) {
                    figures.add(load, approach, fixture.slice(approach, load, settings.ramp(), settings.window()));
                }
            }
        }
        figures.addOverheadOfSdk(fixture.overheadOfSdk(settings.ramp(), settings.window()));
    }
}
