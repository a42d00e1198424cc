package io.assent.benchmarks;

import io.assent.benchmarks.growth.GrowthStage;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Machine;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import io.assent.benchmarks.retention.RetentionStage;
import io.assent.benchmarks.scaling.ScalingStage;
import io.assent.benchmarks.stage.BenchmarkFixture;
import io.assent.benchmarks.stage.DatabaseStage;
import io.assent.benchmarks.stage.PeerStage;
import io.assent.benchmarks.stage.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.springframework.util.FileSystemUtils;

/** The program behind {@code benchmarks/run}. Starts a cluster, applies load and reports the results. */
public final class LoadGenerator {

    private final CommandLine line;
    private final Settings settings;
    private final Report report;
    private final Pinning pinning;

    private LoadGenerator(CommandLine line, Report report) {
        this.line = line;
        this.settings = line.settings();
        this.report = report;
        this.pinning = Pinning.detect(settings.pin());
    }

    /** Exits with 2 if the command line is invalid, or with 1 if the run or a required check fails. */
    public static void main(String[] arguments) throws IOException {
        Report report = new Report(System.out, System.err);
        CommandLine line;
        try {
            line = CommandLine.parse(arguments);
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage());
            System.exit(2);
            return;
        }
        boolean ended = run(line, report);
        report.writeTo(line.settings().figures());
        System.err.println("The results are in " + line.settings().figures() + ".");
        if (report.hasFailed()) {
            System.err.println("A required check failed. See the table of targets.");
        }
        System.exit(ended && !report.hasFailed() ? 0 : 1);
    }

    /** Returns whether all measurements completed. The process logs are kept if anything failed. */
    private static boolean run(CommandLine line, Report report) throws IOException {
        Path directory = Files.createTempDirectory("assent-benchmarks");
        try {
            new LoadGenerator(line, report).run(directory);
            if (report.needsLogs()) {
                System.err.println("Logs and data are kept in " + directory + ".");
            } else {
                FileSystemUtils.deleteRecursively(directory);
            }
            return true;
        } catch (IllegalStateException | IllegalArgumentException | IOException e) {
            System.err.println(e.getMessage());
            System.err.println("Logs and data are kept in " + directory + ".");
            return false;
        }
    }

    private void run(Path directory) throws IOException {
        long begin = System.nanoTime();
        report.section("Conditions", conditions(directory));
        pinning.moveGenerator();
        try {
            runStages(directory);
            if (line.wants(CommandLine.GROWTH)) {
                new GrowthStage(settings, pinning, directory).run(report);
            }
            if (line.wants(CommandLine.DATABASES)) {
                new DatabaseStage(settings, pinning, directory).run(report);
            }
            if (line.wants(CommandLine.RETENTION)) {
                new RetentionStage(settings, pinning, directory).run(report);
            }
            if (line.wants(CommandLine.SCALING)) {
                new ScalingStage(settings, pinning, directory).run(report);
            }
            if (line.wants(CommandLine.PEERS)) {
                new PeerStage(settings, pinning, directory).run(report);
            }
        } finally {
            report.targets();
        }
        report.section(
                "Afterwards",
                "Load average " + Machine.loadAverage() + "; all of this took "
                        + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin) + " s.");
        Path document = settings.write();
        if (document != null) {
            report.writeInto(document, line.marks());
        }
    }

    private Table conditions(Path directory) throws IOException {
        Table table = Machine.describe(directory);
        table.row("coordinators", settings.nodes() + ", JVM options " + String.join(" ", settings.jvm()));
        table.row("coordinator properties", settings.argument().isEmpty() ? "defaults" : settings.argument());
        if (!line.stages().isEmpty()) {
            table.row(
                    "transactions",
                    "two branches, among " + settings.endpoints() + " no-op participants in one process");
        }
        table.row(
                "pinned",
                pinning.works() ? "generator and no-op participants to core " + pinning.generator() : "nothing");
        table.row("warm-up / ramp / window", settings.warmUp() + " / " + settings.ramp() + " / " + settings.window());
        return table;
    }

    private void runStages(Path directory) throws IOException {
        if (line.stages().isEmpty()) {
            return;
        }
        try (BenchmarkFixture fixture =
                BenchmarkFixture.start(settings, settings.cluster(pinning), directory, report)) {
            fixture.warmUp(report);
            for (var stage : line.stages()) {
                stage.run(fixture, report);
            }
        }
    }
}
