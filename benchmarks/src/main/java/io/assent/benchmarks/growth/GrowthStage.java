package io.assent.benchmarks.growth;

import io.assent.benchmarks.process.ClusterSettings;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.stage.BenchmarkFixture;
import io.assent.benchmarks.stage.BestRate;
import io.assent.benchmarks.stage.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Measures tenfold scaling, first on one coordinator and then on a cluster. */
public final class GrowthStage {

    /** The default limit on open transactions. The in-doubt transactions are allowed in addition. */
    private static final int OPEN_BY_DEFAULT = 20_000;

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;

    public GrowthStage(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Runs the measurements and adds them to the report. */
    public void run(Report report) throws IOException {
        ScalingTable growth = new ScalingTable(report);
        try {
            Path one = Files.createDirectories(directory.resolve("one"));
            try (OneCoordinator coordinator = new OneCoordinator(settings, pinning, one)) {
                coordinator.measure(growth, report);
            }
            measureCluster(growth, report);
        } finally {
            // Report partial results even if a later measurement fails.
            growth.addToReport();
        }
    }

    private void measureCluster(ScalingTable growth, Report report) throws IOException {
        ClusterSettings coordinators = settings.cluster(pinning)
                .and("--assent.log.open-transactions=" + (settings.inDoubt() + OPEN_BY_DEFAULT));
        Path several = Files.createDirectories(directory.resolve("cluster"));
        try (BenchmarkFixture fixture = BenchmarkFixture.start(settings, coordinators, several, report)) {
            fixture.warmUp(report);
            LoadGrowth.measure(fixture, growth, report);
            OpenGrowth.measure(fixture, growth, report);
            // The generator needs a dedicated core to sustain a fixed arrival rate.
            fixture.cluster().moveTo(pinning.others());
            double best = BestRate.measure(fixture, report);
            SlowParticipant.measure(fixture, best, report);
            fixture.cluster().moveTo(pinning.all());
            InDoubt.measure(fixture, report);
        }
    }
}
