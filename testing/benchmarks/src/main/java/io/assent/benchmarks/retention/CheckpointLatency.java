package io.assent.benchmarks.retention;

import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.Tally;
import io.assent.benchmarks.load.Workload;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Records the latency of commit requests, and separates those that overlapped a checkpoint from the others. */
final class CheckpointLatency implements Workload {

    /** The argument that makes a coordinator log its snapshots. */
    static final String LOGGING = "--logging.level.io.assent.coordinator.raft.SnapshotWriter=DEBUG";

    private static final Pattern SNAPSHOT = Pattern.compile("(\\S+) .*Took a snapshot.* millis=(\\d+)");

    private final Workload workload;
    private final Queue<Commit> commits = new ConcurrentLinkedQueue<>();

    private record Commit(Attempt attempt, Interval time) {}

    /** A period in epoch milliseconds. */
    private record Interval(long from, long to) {
        boolean overlaps(Interval other) {
            return from <= other.to && other.from <= to;
        }
    }

    /** The commits during checkpoints and between them, and the number and total duration of the checkpoints. */
    record Split(Tally during, Tally between, int checkpoints, long millis) {}

    CheckpointLatency(Workload workload) {
        this.workload = workload;
    }

    @Override
    public Attempt attempt(long number) {
        Attempt attempt = workload.attempt(number);
        long now = System.currentTimeMillis();
        commits.add(
                new Commit(attempt, new Interval(now - TimeUnit.NANOSECONDS.toMillis(attempt.lastStepNanos()), now)));
        return attempt;
    }

    /** Splits the recorded commits by the checkpoints in the coordinator's log. */
    Split split(List<String> log) {
        LongSummaryStatistics ends =
                commits.stream().mapToLong(commit -> commit.time().to()).summaryStatistics();
        List<Interval> checkpoints = log.stream()
                .map(SNAPSHOT::matcher)
                .filter(Matcher::matches)
                .map(line -> {
                    long end = OffsetDateTime.parse(line.group(1)).toInstant().toEpochMilli();
                    return new Interval(end - Long.parseLong(line.group(2)), end);
                })
                .filter(new Interval(ends.getMin(), ends.getMax())::overlaps)
                .toList();
        Tally during = new Tally();
        Tally between = new Tally();
        for (Commit commit : commits) {
            Tally tally = checkpoints.stream().anyMatch(commit.time()::overlaps) ? during : between;
            tally.add(commit.attempt(), commit.attempt().lastStepNanos());
        }
        return new Split(
                during,
                between,
                checkpoints.size(),
                checkpoints.stream().mapToLong(time -> time.to() - time.from()).sum());
    }
}
