package io.assent.benchmarks.stage;

import io.assent.benchmarks.process.ClusterSettings;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.CoordinatorNode;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.report.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Measures how long a single coordinator with the default heap takes from its start until it reports readiness. */
public final class StartupStage {

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;

    /** The seconds until readiness, with an empty data directory and after a kill. */
    private record Starts(double first, double restart) {}

    public StartupStage(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Runs the measurements and adds them to the report. */
    public void run(Report report) throws IOException {
        Control control = new Control();
        ClusterSettings single = new ClusterSettings(settings.jar(), 1, List.of(), settings.argument(), pinning);
        Rounds<Starts> rounds = new Rounds<>();
        for (int round = 1; round <= settings.rounds(); round++) {
            report.progress("round " + round + ", start and restart");
            Path data = Files.createDirectory(directory.resolve("start-" + round));
            try (CoordinatorCluster cluster = CoordinatorCluster.start(single, control, data)) {
                CoordinatorNode node = cluster.nodes().getFirst();
                double first = node.secondsToReady();
                node.kill();
                node.start();
                node.awaitReady(control);
                rounds.add(new Starts(first, node.secondsToReady()));
                node.kill();
            }
        }
        Table table = new Table("Start", "Time until ready, s");
        table.row("With an empty data directory", rounds.withRange(Starts::first));
        table.row("After `kill -9`", rounds.withRange(Starts::restart));
        report.section("Startup", table);
        report.target(Target.STARTUP, Math.max(rounds.median(Starts::first), rounds.median(Starts::restart)));
    }
}
