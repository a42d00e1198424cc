package io.assent.benchmarks;

import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Machine;
import io.assent.benchmarks.report.Page;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.scaling.ScalingStage;
import io.assent.benchmarks.stage.ClientStage;
import io.assent.benchmarks.stage.ContentionStage;
import io.assent.benchmarks.stage.FailoverStage;
import io.assent.benchmarks.stage.OverloadStage;
import io.assent.benchmarks.stage.PauseStage;
import io.assent.benchmarks.stage.PeerStage;
import io.assent.benchmarks.stage.Settings;
import io.assent.benchmarks.stage.StartupStage;
import io.assent.benchmarks.stage.StatementStage;
import io.assent.benchmarks.stage.TransferStage;
import io.assent.benchmarks.stage.TripStage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.springframework.util.FileSystemUtils;

/** The program behind {@code testing/benchmarks/run}. Runs each stage and reports its results. */
public final class LoadGenerator {

    private final CommandLine line;
    private final Pinning pinning;
    private final List<Report> reports = new ArrayList<>();

    private LoadGenerator(CommandLine line) {
        this.line = line;
        this.pinning = Pinning.detect(line.common().pin());
    }

    /** Exits with 2 if the command line is invalid, or with 1 if a stage or a required check fails. */
    public static void main(String[] arguments) throws IOException {
        CommandLine line;
        try {
            line = CommandLine.parse(arguments);
            Path document = line.common().write();
            if (document != null) {
                line.stages().keySet().forEach(stage -> new Page(document).requireMarkers(stage.word()));
            }
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage());
            System.exit(2);
            return;
        }
        System.exit(new LoadGenerator(line).runAll() ? 0 : 1);
    }

    /** Returns whether all stages succeeded. A stage that fails does not stop the others. */
    private boolean runAll() throws IOException {
        Machine machine = new Machine();
        pinning.moveGenerator();
        boolean succeeded = true;
        for (Map.Entry<Stage, Settings> stage : line.stages().entrySet()) {
            succeeded &= run(stage.getKey(), stage.getValue(), machine);
        }
        System.err.println("The results are in " + line.common().figures() + ".");
        return succeeded;
    }

    private boolean run(Stage stage, Settings settings, Machine machine) throws IOException {
        long begin = System.nanoTime();
        Duration stealBefore = machine.stealTime();
        Path directory = Files.createTempDirectory("assent-benchmarks");
        Report report = new Report(System.out, System.err);
        reports.add(report);
        String conditions = machine.describe(directory);
        boolean succeeded = false;
        try {
            measure(stage, settings, directory, report);
            succeeded = !report.hasFailed();
        } catch (IllegalStateException | IllegalArgumentException | IOException e) {
            System.err.println(e.getMessage());
        }
        long steal = 100 * machine.stealTime().minus(stealBefore).toNanos() / (System.nanoTime() - begin);
        report.paragraph("Measured with `" + line.command(stage) + "` in "
                + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin) + " s, " + conditions + "."
                + (steal == 0 ? "" : " CPU steal time was " + steal + "%."));
        report.printTargets();
        Report.writeAll(reports, settings.figures());
        Path document = settings.write();
        if (!succeeded) {
            System.err.println("The stage " + stage.word() + " failed"
                    + (document == null ? "." : ", so its results were not written to " + document + "."));
        } else if (document != null) {
            new Page(document).update(stage.word(), report);
        }
        if (succeeded && !report.needsLogs()) {
            FileSystemUtils.deleteRecursively(directory);
        } else {
            System.err.println("Logs and data are kept in " + directory + ".");
        }
        return succeeded;
    }

    private void measure(Stage stage, Settings settings, Path directory, Report report) throws IOException {
        switch (stage) {
            case PEERS -> new PeerStage(settings, pinning, directory).run(report);
            case PAUSES -> PauseStage.run(settings, pinning, directory, report);
            case TRIPS -> new TripStage(settings, pinning, directory).run(report);
            case TRANSFERS, PRODUCTION ->
                new TransferStage(TransferStage.Comparison.valueOf(stage.name()), settings, pinning, directory)
                        .run(report);
            case OVERLOAD -> new OverloadStage(settings, pinning, directory).run(report);
            case FAILOVER -> new FailoverStage(settings, pinning, directory).run(report);
            case STARTUP -> new StartupStage(settings, pinning, directory).run(report);
            case CLIENTS -> new ClientStage(settings, pinning, directory).run(report);
            case CONTENTION -> ContentionStage.run(settings, pinning, directory, report);
            case STATEMENTS -> StatementStage.run(settings, pinning, directory, report);
            case SCALING -> new ScalingStage(stage.word(), settings, pinning, directory).run(report);
            case RESHARDING -> new ScalingStage(stage.word(), settings, pinning, directory).runWithFullStore(report);
        }
    }
}
