package io.assent.coordinator.history;

import com.sun.management.OperatingSystemMXBean;
import io.assent.coordinator.history.HistoryProperties.Selection;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Timeline.Event;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.routing.NodeProperties;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Outcome;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;
import org.springframework.util.unit.DataSize;

/**
 * Measures the cost of recording finished transactions: {@code HistoryCost <transactions a second> <seconds>}. The
 * processor time covers the whole process, so the run with NONE is the baseline.
 */
final class HistoryCost {

    private static final IncarnationKey KEY = new IncarnationKey(new byte[IncarnationKey.LENGTH]);

    private HistoryCost() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        int rate = Integer.parseInt(arguments[0]);
        int seconds = Integer.parseInt(arguments[1]);
        for (Selection selection : new Selection[] {Selection.NONE, Selection.ALL}) {
            Path directory = Files.createTempDirectory(Path.of("").toAbsolutePath(), "history");
            try {
                run(selection, directory, rate, seconds);
            } finally {
                FileSystemUtils.deleteRecursively(directory);
            }
        }
    }

    private static void run(Selection selection, Path directory, int rate, int seconds)
            throws IOException, InterruptedException {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        History history = new History(
                new HistoryProperties(selection, Duration.ofDays(7), DataSize.ofMegabytes(1_000), DataSize.ofBytes(0)),
                new NodeProperties("n1", directory),
                new SteadyClock(),
                meters);
        long number = 0;
        for (int part = 0; part < 4; part++) {
            long before = processorNanos();
            long first = number;
            for (int second = 0; second < seconds; second++) {
                for (int i = 0; i < rate; i++) {
                    history.add(ended(number), HistoryCost::timeline);
                    if (++number % 100 == 0) {
                        LockSupport.parkNanos(100_000_000_000L / rate);
                    }
                }
            }
            System.out.printf(
                    "%s: %.1f core-us a transaction, %.0f dropped, files of %d kB%n",
                    selection,
                    (processorNanos() - before) / 1_000.0 / (number - first),
                    meters.get("assent.history.dropped").counters().stream()
                            .mapToDouble(counter -> counter.count())
                            .sum(),
                    sizeOf(directory) / 1_000);
        }
        history.destroy();
    }

    private static long processorNanos() {
        return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
    }

    private static long sizeOf(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.mapToLong(file -> file.toFile().length()).sum();
        }
    }

    private static Transaction.Branch branch(String name) {
        return new Transaction.Branch(
                name, "http://" + name + ":8080/a", null, Transaction.BranchState.COMMITTED, Vote.YES, 1, null);
    }

    private static Transaction ended(long number) {
        long now = System.currentTimeMillis();
        return new Transaction(
                TransactionId.issue(
                        new TransactionId.Birth(0, 1, 1, number), Protocol.TWO_PHASE, (int) (number * 7_919), KEY),
                Transaction.State.COMMITTED,
                Outcome.COMMITTED,
                null,
                List.of(),
                List.of(branch("bank-a"), branch("bank-b")),
                new Transaction.Description("transfer", "shop", Map.of("order", Long.toString(number))),
                1,
                now - 20,
                now + 30_000,
                now - 10,
                now);
    }

    private static Timeline timeline() {
        long now = System.currentTimeMillis();
        return new Timeline(
                List.of(
                        new Event(now - 20, Timeline.Type.BEGUN, null, null),
                        new Event(now - 15, Timeline.Type.ENLISTED, "bank-a", null),
                        new Event(now - 15, Timeline.Type.ENLISTED, "bank-b", null),
                        new Event(now - 15, Timeline.Type.COMMIT_ASKED, null, null),
                        new Event(now - 15, Timeline.Type.VOTED, "bank-a", "YES"),
                        new Event(now - 15, Timeline.Type.VOTED, "bank-b", "YES"),
                        new Event(now - 10, Timeline.Type.DECIDED, null, "COMMITTED"),
                        new Event(now - 1, Timeline.Type.ACKNOWLEDGED, "bank-a", null),
                        new Event(now, Timeline.Type.ACKNOWLEDGED, "bank-b", null)),
                true);
    }
}
