package io.assent.benchmarks.growth;

import io.assent.benchmarks.process.ClusterSettings;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.stage.BenchmarkFixture;
import io.assent.benchmarks.stage.BestRate;
import io.assent.benchmarks.stage.FinishedMemory;
import io.assent.benchmarks.stage.Overload;
import io.assent.benchmarks.stage.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Ten times as much of everything, and too much of some: first for one coordinator, then for a cluster. */
public final class GrowthStage {

    /** Beside those in doubt there is room for as many as by default. */
    private static final int OPEN_BY_DEFAULT = 20_000;

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;

    /** A stage that has coordinators of its own. */
    public GrowthStage(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Measures and reports. */
    public void run(Report report) throws IOException {
        TenTimes growth = new TenTimes(report);
        try {
            Path one = Files.createDirectories(directory.resolve("one"));
            try (OneCoordinator coordinator = new OneCoordinator(settings, pinning, one)) {
                coordinator.measure(growth, report);
            }
            FinishedMemory.target(report);
            measureCluster(growth, report);
        } finally {
            // What was measured is told, also when something later fails.
            growth.tell();
        }
    }

    private void measureCluster(TenTimes growth, Report report) throws IOException {
        ClusterSettings coordinators = settings.cluster(pinning)
                .and("--assent.log.open-transactions=" + (settings.inDoubt() + OPEN_BY_DEFAULT));
        Path several = Files.createDirectories(directory.resolve("cluster"));
        try (BenchmarkFixture fixture = BenchmarkFixture.start(settings, coordinators, several, report)) {
            fixture.warmUp(report);
            LoadGrowth.measure(fixture, growth, report);
            OpenGrowth.measure(fixture, growth, report);
            // Rates of arrival are kept only by a generator that has a core of its own.
            fixture.cluster().moveTo(pinning.others());
            double best = BestRate.measure(fixture, report);
            Overload.measure(fixture, best, report);
            Overload.measureBySdk(fixture, report);
            SlowParticipant.measure(fixture, best, report);
            fixture.cluster().moveTo(pinning.all());
            InDoubt.measure(fixture, report);
        }
    }
}
