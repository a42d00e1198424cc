package io.assent.system.failure;

import io.assent.protocol.SystemTest;
import io.assent.system.failure.FaultSchedules.Schedule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.convert.DurationStyle;

/**
 * Tests Raft itself, on real nodes with the default timeouts. Each round overlaps the faults of one of the
 * {@link FaultSchedules} within a few seconds, and then heals all nodes but one. Those must commit again. At the end of
 * the round, every node must confirm each outcome that anyone has been told, and none may have exited by itself.
 *
 * <p>A run begins with each schedule once, and continues with a random choice until its duration has passed.
 */
@SystemTest
class OverlappingFaultsIT {

    private static final long SEED = Long.getLong("assent.faults.seed", 1);
    private static final Duration DURATION =
            DurationStyle.detectAndParse(System.getProperty("assent.faults.duration", "90s"));

    /** Restricts a run to some schedules, separated by commas. */
    private static final List<Schedule> SCHEDULES = Stream.ofNullable(System.getProperty("assent.faults.schedules"))
            .map(names -> Stream.of(names.split(",")).map(Schedule::valueOf).toList())
            .findAny()
            .orElse(List.of(Schedule.values()));

    /** The time within which a healthy majority must commit. It allows for a busy machine. */
    private static final Duration RECOVERY = Duration.ofMinutes(1);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @Timeout(value = 4, unit = TimeUnit.HOURS)
    void outcomesNeverChangeAndAHealthyMajorityCommits() throws IOException {
        FaultyHosts.assumeAvailable();
        RunHistory history = new RunHistory(Path.of("target", "overlapping-faults-" + SEED + ".history"));
        Files.deleteIfExists(history.file());
        history.announce("seed=" + SEED + " duration=" + DURATION + " logs=" + directory);
        try (FaultyHosts hosts = new FaultyHosts(directory);
                ChangingCluster nodes = new ChangingCluster(directory, coordinator(hosts), hosts::host);
                WitnessedCommits commits = new WitnessedCommits(nodes, hosts.network())) {
            hosts.mountDisks();
            List<String> listing = nodes.listing("n1", "n2", "n3");
            List.of("n1", "n2", "n3").forEach(id -> nodes.start(id, listing));
            nodes.awaitReady();
            nodes.join("n4");
            commits.start();
            run(new FaultInjector(hosts, nodes, history), commits, history);
        }
    }

    private static void run(FaultInjector faults, WitnessedCommits commits, RunHistory history) {
        Random random = new Random(new SplittableRandom(SEED).nextLong());
        List<Schedule> first = new ArrayList<>(SCHEDULES);
        long end = System.nanoTime() + DURATION.toNanos();
        while (!first.isEmpty() || System.nanoTime() - end < 0) {
            commits.awaitCommit(RECOVERY);
            Schedule schedule = first.isEmpty() ? choose(random) : first.removeFirst();
            history.announce("round " + schedule);
            String faulty = new FaultSchedules(faults, new Random(random.nextLong())).run(schedule);
            faults.healAllBut(faulty);
            history.announce("committed after " + commits.awaitCommit(RECOVERY).toMillis() + " ms");
            faults.healAll();
            history.announce("confirmed " + commits.verify() + " outcomes");
            faults.assertNoExit();
        }
    }

    /** Chooses the random schedule in about half of the rounds. */
    private static Schedule choose(Random random) {
        return SCHEDULES.contains(Schedule.RANDOM) && random.nextBoolean()
                ? Schedule.RANDOM
                : SCHEDULES.get(random.nextInt(SCHEDULES.size()));
    }

    /** A snapshot follows every second or two, so that a replica that misses that long needs one. */
    private static List<String> coordinator(FaultyHosts hosts) {
        return hosts.coordinator(
                "-Dassent.raft.snapshot.threshold=100",
                "-Dassent.raft.segment.size=16KB",
                "-Dassent.raft.segment.preallocated=16KB");
    }
}
