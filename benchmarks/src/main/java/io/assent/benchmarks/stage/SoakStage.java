package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Tally;
import io.assent.benchmarks.process.Footprint;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import io.assent.launcher.Polling;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Runs many initiators without injected faults. The run fails if any transaction fails or if a process leaks threads,
 * heap or file descriptors.
 */
public final class SoakStage implements Stage {

    private static final int PARTS = 4;
    private static final long MIB = 1024L * 1024;
    private static final long THREADS = 16;
    private static final long FILES = 16;

    /** The log caches its last three 8 MB segments, which fill up during the run. */
    private static final long HEAP_MIB = 40;

    private static final Duration TO_SETTLE = Duration.ofMinutes(1);
    private static final Duration PAUSE = Duration.ofSeconds(2);

    @Override
    public void run(BenchmarkFixture fixture, Report report) {
        int initiators = fixture.settings().initiators();
        Duration part = fixture.settings().soak().dividedBy(PARTS);
        // Pools grow to their full size under the first load. That growth is not a leak.
        report.progress(initiators + " initiators, to fill the pools");
        try (ClosedLoop loop = fixture.callers(initiators)) {
            loop.runFor(part.dividedBy(2));
        }
        Map<String, Footprint> before = settled(fixture);
        Tally statuses = new Tally();
        List<Measured> parts = new ArrayList<>();
        List<Map<String, Footprint>> loaded = new ArrayList<>();
        String leader = fixture.cluster().leader().id();
        report.progress(
                initiators + " initiators for " + fixture.settings().soak().toSeconds() + " s");
        try (ClosedLoop loop = new ClosedLoop(
                fixture.transactions(), initiators, (attempt, ended) -> statuses.increment(attempt.status()))) {
            loop.runFor(fixture.settings().ramp());
            for (int i = 0; i < PARTS; i++) {
                parts.add(loop.window(part, fixture.probe()));
                loaded.add(footprints(fixture));
            }
        }
        addToReport(fixture, report, statuses, parts, holdings(before, loaded, settled(fixture)));
        report.paragraph(leadership(leader, fixture.cluster().leader().id()));
    }

    private static String leadership(String before, String after) {
        return before.equals(after)
                ? before + " was the leader at the start and at the end."
                : "The leader was " + before + ", and " + after
                        + " at the end. A CPU shortage or a garbage collection pause can trigger an"
                        + " election.";
    }

    private static void addToReport(
            BenchmarkFixture fixture,
            Report report,
            Tally statuses,
            List<Measured> parts,
            Map<String, List<ResourceUsage>> holdings) {
        Table held = new Table("process", "holds", "idle before", "under load", "idle after", "flat");
        holdings.forEach((process, all) -> all.forEach(holding ->
                held.row(Stream.concat(Stream.of(process), holding.cells()).toArray())));
        long failed =
                statuses.failures().values().stream().mapToLong(Long::longValue).sum();
        long grown = holdings.values().stream()
                .flatMap(List::stream)
                .filter(holding -> !holding.isFlat())
                .count();
        int initiators = fixture.settings().initiators();
        report.requireZero("soak", initiators + " initiators, no fault: attempts that failed", failed);
        report.requireZero("soak", "figures of processes that are not flat", grown);
        report.section(
                initiators + " initiators, no fault",
                statuses.committed() + " transactions committed; failed: "
                        + (failed == 0 ? "none" : statuses.failures())
                        + ". Each part ends with a full collection in every process,"
                        + " under load; idle means that the initiators have closed their connections.",
                parts(parts),
                held);
    }

    private static Table parts(List<Measured> parts) {
        Table table = new Table("part", "tx/s", "p50 / p99 / p99.9 ms", "core-us/tx");
        for (int i = 0; i < parts.size(); i++) {
            Measured part = parts.get(i);
            table.row(
                    i + 1,
                    part.rate(),
                    ClosedStage.latency(part.tally().latency()),
                    part.perTransaction(part.changeOfAll(CostProbe.CPU)));
        }
        return table;
    }

    /** Returns the footprints of the idle processes once connections have finished closing. */
    private static Map<String, Footprint> settled(BenchmarkFixture fixture) {
        fixture.http().closeIdle();
        AtomicLong last = new AtomicLong(Long.MAX_VALUE);
        Polling.untilPresent("The end of idle connections", TO_SETTLE, PAUSE, () -> {
            long now = processes(fixture).values().stream()
                    .mapToLong(Footprint::openFiles)
                    .sum();
            return now < last.getAndSet(now) ? Optional.empty() : Optional.of(now);
        });
        return footprints(fixture);
    }

    private static Map<String, Long> processes(BenchmarkFixture fixture) {
        Map<String, Long> pids = new TreeMap<>();
        fixture.cluster().nodes().forEach(node -> pids.put(node.id(), node.pid()));
        pids.put("participants", fixture.participantsPid());
        return pids;
    }

    private static Map<String, Footprint> footprints(BenchmarkFixture fixture) {
        Map<String, Footprint> footprints = new TreeMap<>();
        processes(fixture).forEach((process, pid) -> footprints.put(process, Footprint.of(pid)));
        return footprints;
    }

    private static Map<String, List<ResourceUsage>> holdings(
            Map<String, Footprint> before, List<Map<String, Footprint>> loaded, Map<String, Footprint> after) {
        Map<String, List<ResourceUsage>> holdings = new TreeMap<>();
        before.forEach((process, first) -> {
            List<Footprint> meanwhile = loaded.stream()
                    .flatMap(each -> Stream.ofNullable(each.get(process)))
                    .toList();
            Footprint last = Objects.requireNonNull(after.get(process), process);
            Series series = (what, slack, figure) -> new ResourceUsage(
                    what,
                    figure.applyAsLong(first),
                    meanwhile.stream().map(figure::applyAsLong).toList(),
                    figure.applyAsLong(last),
                    slack);
            holdings.put(
                    process,
                    List.of(
                            series.of("threads", THREADS, Footprint::threads),
                            series.of("file handles", FILES, Footprint::files),
                            series.of("live heap, MiB", HEAP_MIB, footprint -> footprint.liveBytes() / MIB)));
        });
        return holdings;
    }

    private interface Series {
        ResourceUsage of(String what, long slack, ToLongFunction<Footprint> figure);
    }
}
