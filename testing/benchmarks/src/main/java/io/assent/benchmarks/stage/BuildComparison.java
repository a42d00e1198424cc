package io.assent.benchmarks.stage;

import io.assent.benchmarks.process.DelayedNetwork;
import io.assent.benchmarks.process.Pinning;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import io.assent.launcher.Engine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Compares the transfers or orders of this build with those of its baselines.
 *
 * <p>Two kinds of noise exceed the differences of interest. A machine's speed drifts within seconds, so all builds run at
 * once and take short turns in a random order. Two processes of the same program differ for as long as they run, so each
 * round starts new ones, and counts as a single observation.
 *
 * @param network the network that delays the packets, or null
 */
record BuildComparison(
        String stage,
        Engine engine,
        Settings settings,
        @Nullable DelayedNetwork network,
        Report report) {

    private static final long MIN_TURN_MILLIS = 500;

    /** Lets each of many callers make several transfers in a turn. */
    private static final long TURN_MILLIS_PER_CALLER = 10;

    private static final Duration COUNTING = Duration.ofSeconds(3);

    /** Runs all rounds, with their data and logs in an existing directory. */
    void run(Pinning pinning, Path directory) throws IOException {
        List<Build> builds = new ArrayList<>(Build.all(settings, pinning, directory));
        BuildFigures figures = new BuildFigures();
        NetworkAudit audit = new NetworkAudit(settings.roundTrip());
        long failedAudits = 0;
        for (int round = 1; round <= settings.rounds(); round++) {
            report.progress("round " + round + ": starting " + builds.size() + " builds on " + engine.title());
            List<RunningBuild> running = new ArrayList<>();
            try {
                for (Build build : builds) {
                    running.add(RunningBuild.start(
                            build, engine, network, directory.resolve(round + "-" + running.size())));
                }
                measureRound(round, running, figures);
                if (network != null) {
                    audit.add(network.delayedSockets());
                }
                failedAudits += running.stream()
                        .filter(build -> !build.banks().passesAudit())
                        .count();
            } finally {
                for (RunningBuild build : running) {
                    build.banks()
                            .describeFailures()
                            .forEach(failure -> report.failedRequests(build.name() + ": " + failure));
                    build.close();
                }
            }
            Collections.rotate(builds, 1);
        }
        figures.report(stage, engine.title(), report);
        if (network != null) {
            audit.report(stage, network.sampledRoundTrips(), report);
        }
        report.requireZero(stage, engine.title() + ": " + BankPair.FAILED_AUDITS, failedAudits);
    }

    private List<TransferLoad> loads() {
        return TransferLoad.all(settings.operations(), settings.callers(), settings.contended());
    }

    private void measureRound(int round, List<RunningBuild> builds, BuildFigures figures) throws IOException {
        Random order = new Random(round);
        for (TransferLoad load : loads()) {
            takeTurns(builds, load, settings.warmUp().dividedBy(loads().size()), order);
        }
        for (TransferLoad load : loads()) {
            takeTurns(builds, load, settings.window(), order).forEach((name, slice) -> {
                report.progress(name + ", " + load.title() + ": " + Table.number(slice.rate()) + " "
                        + load.operation().plural() + "/s, " + Table.number(slice.cost()) + " core-us");
                figures.add(load, name, slice);
            });
        }
        if (round == settings.rounds()) {
            for (TransferLoad load : loads()) {
                for (RunningBuild build : builds) {
                    figures.add(load, build.name(), build.count(load, COUNTING));
                }
            }
        }
    }

    /** Runs the load on each build for the given time in all, and returns the results by name. */
    private static Map<String, TransferSlice> takeTurns(
            List<RunningBuild> builds, TransferLoad load, Duration time, Random order) {
        Duration turn = Duration.ofMillis(Math.max(MIN_TURN_MILLIS, TURN_MILLIS_PER_CALLER * load.callers()));
        Map<String, RunningBuild.Measurement> measurements = new LinkedHashMap<>();
        builds.forEach(build -> measurements.put(build.name(), build.measure(load)));
        List<RunningBuild.Measurement> queue = new ArrayList<>(measurements.values());
        for (Duration left = time; left.isPositive(); left = left.minus(turn)) {
            Collections.shuffle(queue, order);
            queue.forEach(measurement -> measurement.takeTurn(turn));
        }
        Map<String, TransferSlice> results = new LinkedHashMap<>();
        measurements.forEach((name, measurement) -> results.put(name, measurement.finish()));
        return results;
    }
}
