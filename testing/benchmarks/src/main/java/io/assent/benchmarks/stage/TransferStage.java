package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.Databases;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.DelayedNetwork;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.stage.TransferFixture.Approach;
import io.assent.launcher.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Measures transfers and orders between two services on real databases. Each engine gets new processes and the same warm-up, so that
 * the results of different engines are comparable. Engines that are not installed are skipped.
 */
public final class TransferStage {

    private final Comparison comparison;
    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;

    /** What Assent is compared with. Each constant has the name of its stage. */
    public enum Comparison {
        /** Seata XA, on one host. */
        TRANSFERS,
        /** Seata XA, with replicated coordinators and a delay between all services and coordinators. */
        PRODUCTION
    }

    public TransferStage(Comparison comparison, Settings settings, Pinning pinning, Path directory) {
        this.comparison = comparison;
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Runs the comparison on each engine. */
    public void run(Report report) throws IOException {
        makeTraversable(directory);
        for (Engine engine : settings.engines()) {
            Optional<String> unavailableReason = engine.unavailableReason(Databases.SCRIPT, directory);
            if (unavailableReason.isPresent()) {
                report.paragraph("Skipped: " + unavailableReason.get());
            } else if (settings.comparesBuilds()) {
                Path folder = Files.createDirectory(directory.resolve(engine.name()));
                makeTraversable(folder);
                try (DelayedNetwork network = startNetwork(folder)) {
                    new BuildComparison(stage(), engine, settings, network, report).run(pinning, folder);
                }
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
        Set<Approach> approaches = EnumSet.of(Approach.ASSENT, Approach.LAST_CALL, Approach.PARALLEL_PREPARE);
        // Seata's XA mode supports neither H2 nor the current MariaDB driver.
        if (engine == Engine.POSTGRES) {
            approaches.add(Approach.SEATA_XA);
        }
        return approaches;
    }

    private String stage() {
        return comparison.name().toLowerCase(Locale.ROOT);
    }

    private List<TransferLoad> loads() {
        List<Integer> callers = Stream.concat(settings.callers().stream(), Stream.of(TransferLoad.USUAL.callers()))
                .sorted()
                .toList();
        return TransferLoad.all(settings.operations(), callers, true);
    }

    private @Nullable DelayedNetwork startNetwork(Path folder) throws IOException {
        return comparison == Comparison.PRODUCTION ? new DelayedNetwork(settings.roundTrip(), pinning, folder) : null;
    }

    private void measure(Engine engine, Report report) throws IOException {
        report.progress("starting the coordinators and the banks on " + engine.title());
        Path folder = Files.createDirectories(directory.resolve(engine.name()));
        makeTraversable(folder);
        Set<Approach> approaches = approaches(engine);
        String stage = stage();
        try (DelayedNetwork network = startNetwork(folder);
                CoordinatorCluster cluster =
                        CoordinatorCluster.start(settings.cluster(pinning), new Control(), folder);
                TransferFixture fixture = new TransferFixture(engine, approaches, cluster, network, settings, folder)) {
            warmUp(fixture, approaches, report);
            TransferFigures figures = new TransferFigures();
            NetworkAudit audit = new NetworkAudit(settings.roundTrip());
            List<Approach> order = List.copyOf(approaches);
            for (int round = 1; round <= settings.rounds(); round++) {
                report.progress("round " + round);
                measureRound(fixture, round % 2 == 1 ? order : order.reversed(), figures, report);
                if (network != null) {
                    audit.add(network.delayedSockets());
                }
            }
            report(engine, figures, report);
            if (network != null) {
                report.paragraph(figures.describeCores("The relay that delays the packets", TransferSlice::relay));
                audit.report(stage, network.sampledRoundTrips(), report);
            }
            fixture.describeFailures().forEach(report::failedRequests);
            report.requireZero(stage, engine.title() + ": " + BankPair.FAILED_AUDITS, fixture.countFailedAudits());
        }
    }

    /**
     * Warms up each pair of banks for the same time. Assent's variants share their banks, and thus that time.
     */
    private void warmUp(TransferFixture fixture, Set<Approach> approaches, Report report) {
        report.progress("warm-up, " + settings.warmUp().toSeconds() + " s for each product");
        // Each load comes early, because the JVM discards compiled code when a new path runs.
        List<TransferLoad> turns = new ArrayList<>(loads());
        if (!settings.quick()) {
            List<TransferLoad> usual =
                    settings.operations().stream().map(TransferLoad::usual).toList();
            Collections.nCopies(2 * turns.size() / usual.size(), usual).forEach(turns::addAll);
        }
        Duration half = settings.warmUp().dividedBy(2L * turns.size());
        for (TransferLoad load : turns) {
            List<Approach> supported = supporting(approaches, load);
            long variants = supported.stream().filter(Approach::usesAssent).count();
            for (Approach approach : supported) {
                Duration time = approach.usesAssent() ? half.dividedBy(variants) : half;
                report.progress(describe(approach, load, fixture.slice(approach, load, time, time)));
            }
        }
    }

    private static List<Approach> supporting(Collection<Approach> approaches, TransferLoad load) {
        return approaches.stream()
                .filter(approach -> approach.supports(load.operation()))
                .toList();
    }

    private void measureRound(
            TransferFixture fixture, List<Approach> approaches, TransferFigures figures, Report report) {
        for (TransferLoad load : loads()) {
            for (Approach approach : supporting(approaches, load)) {
                TransferSlice slice = fixture.slice(approach, load, settings.ramp(), settings.window());
                report.progress(describe(approach, load, slice));
                figures.add(load, approach, slice);
            }
        }
    }

    private static String describe(Approach approach, TransferLoad load, TransferSlice slice) {
        return approach.title() + ", " + load.title() + ": " + Table.number(slice.rate()) + " "
                + load.operation().plural() + "/s, "
                + Table.number(slice.cost()) + " core-us, JIT " + Table.number(slice.compilers()) + " cores"
                + (approach.usesAssent() ? ", " + Table.number(slice.exchanges().total()) + " exchanges" : "");
    }

    private void report(Engine engine, TransferFigures figures, Report report) {
        boolean withSeata = approaches(engine).contains(Approach.SEATA_XA);
        report.section(
                "On " + engine.title(),
                figures.throughput(List.copyOf(approaches(engine)), withSeata ? Approach.SEATA_XA : Approach.ASSENT));
        report.paragraph(figures.costByProcess().toString());
        report.paragraph("Each product warmed up for " + settings.warmUp().toSeconds() + " s. "
                + figures.describeCores("The JIT compilers still", TransferSlice::compilers));
        if (withSeata) {
            switch (comparison) {
                case TRANSFERS -> figures.reportTargetsOnOneHost(report);
                case PRODUCTION -> figures.reportTargetsInProduction(report);
            }
        }
    }
}
