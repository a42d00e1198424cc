package io.assent.benchmarks.stage;

import io.assent.benchmarks.peer.RestAtServer;
import io.assent.benchmarks.process.ClusterSettings;
import io.assent.benchmarks.process.Control;
import io.assent.benchmarks.process.CoordinatorCluster;
import io.assent.benchmarks.process.PeerProgram;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.stage.PeerFigures.Cell;
import io.assent.benchmarks.stage.PeerFixture.Approach;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Compares Assent with Narayana REST-AT in alternating windows of the same run (S1 to S5). */
public final class PeerStage {

    /** The numbers of concurrent callers. */
    static final int FEW = 64;

    static final int MANY = 256;

    /** In execution order. Combinations that are compared are adjacent. */
    private static final List<Cell> CELLS = List.of(
            new Cell(Approach.BASELINE_SDK, FEW),
            new Cell(Approach.SDK, FEW),
            new Cell(Approach.REST_AT, FEW),
            new Cell(Approach.REST, FEW),
            new Cell(Approach.BASELINE_REST, FEW),
            new Cell(Approach.BASELINE_SDK, MANY),
            new Cell(Approach.SDK, MANY),
            new Cell(Approach.REST_AT, MANY),
            new Cell(Approach.REST, MANY),
            new Cell(Approach.BASELINE_REST, MANY),
            new Cell(Approach.REST, 1),
            new Cell(Approach.REST_AT, 1));

    /** The warm-ups after the cluster's first load, which uses the SDK and lasts twice as long as each of them. */
    private static final List<Approach> WARM_UP =
            List.of(Approach.BASELINE_REST, Approach.REST, Approach.REST_AT, Approach.REST_AT);

    private static final int FIRST_WINDOWS = 10;

    private final Settings settings;
    private final Pinning pinning;
    private final Path directory;

    public PeerStage(Settings settings, Pinning pinning, Path directory) {
        this.settings = settings;
        this.pinning = pinning;
        this.directory = directory;
    }

    /** Runs the measurements and adds them to the report. */
    public void run(Report report) throws IOException {
        PeerProgram program = new PeerProgram(settings.peers());
        if (!program.exists()) {
            throw new IllegalStateException("Narayana's coordinator was not found in " + settings.peers()
                    + ". Run 'benchmarks/run peers' to build it, which requires access to Maven Central.");
        }
        report.progress("starting " + settings.nodes() + " coordinators, and Narayana's");
        try (CoordinatorCluster ours = CoordinatorCluster.start(settings.cluster(pinning), new Control(), directory);
                CoordinatorCluster baseline = startBaseline();
                RestAtServer theirs = RestAtServer.start(program, pinning, directory);
                PeerFixture fixture = new PeerFixture(ours, baseline, theirs)) {
            PeerFigures figures = new PeerFigures();
            report.progress("the first load of the cluster");
            figures.first(fixture.windows(
                    new Cell(Approach.SDK, MANY),
                    FIRST_WINDOWS,
                    settings.warmUp().multipliedBy(2)));
            if (baseline != null) {
                fixture.warmUp(Approach.BASELINE_SDK, MANY, settings.warmUp().multipliedBy(2));
            }
            for (Approach approach : WARM_UP.stream().filter(fixture::has).toList()) {
                report.progress("warm-up, " + settings.warmUp().toSeconds() + " s, " + approach.title());
                fixture.warmUp(approach, FEW, settings.warmUp());
            }

            for (int round = 1; round <= settings.rounds(); round++) {
                for (Cell cell : CELLS.stream()
                        .filter(each -> fixture.has(each.approach()))
                        .toList()) {
                    report.progress("round " + round + ", " + cell.approach().title() + ", callers: " + cell.callers());
                    figures.add(cell, fixture.window(cell, settings.ramp(), settings.window()));
                }
            }
            report.section(
                    "Beside Narayana REST-AT", explanation(theirs.journal()), figures.table(), figures.firstRates());
            figures.targets(report);
        }
    }

    private @Nullable CoordinatorCluster startBaseline() throws IOException {
        Path jar = settings.baseline();
        return jar == null
                ? null
                : CoordinatorCluster.start(
                        new ClusterSettings(jar, settings.nodes(), settings.jvm(), settings.argument(), pinning),
                        new Control(),
                        Files.createDirectory(directory.resolve("baseline")));
    }

    private String explanation(String journal) {
        return "One transaction: begin, two participants that prepare and commit without doing any work, and the response. Participants"
                + " and callers are in one process. Coordinators of Assent: " + settings.nodes()
                + ", each with its log on the disk. Of Narayana: one, with its log in the Artemis journal"
                + " (" + journal + "). Warmed by " + 2 * settings.warmUp().toSeconds()
                + " s of load; Assent, which is measured with two clients, for 50% longer. Medians of "
                + settings.rounds()
                + " alternating rounds, with the minimum and maximum in parentheses.";
    }
}
