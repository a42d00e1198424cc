package io.assent.benchmarks.report;

import io.assent.launcher.Command;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;

/** Describes the environment of a benchmark run. */
public final class Machine {

    private static final int FORCED_APPENDS = 200;
    private static final int BLOCK = 4 * 1024;
    private static final Duration TICK = Duration.ofMillis(10);
    private static final int STEAL_COLUMN = 8;

    /** Is read before the generator is pinned to one core. */
    private final int cores = Runtime.getRuntime().availableProcessors();

    /**
     * Returns a phrase that names the commit, the hardware and the JDK.
     *
     * @param data the data directory of the processes, in which the latency of the disk is measured
     */
    public String describe(Path data) throws IOException {
        boolean baselineCompiler =
                ManagementFactory.getRuntimeMXBean().getInputArguments().contains("-XX:TieredStopAtLevel=1");
        return "at commit " + commit() + ", on " + cores + " cores (" + field("/proc/cpuinfo", "model name")
                + ") with JDK " + Runtime.version().feature()
                + (baselineCompiler ? " without its optimizing compiler" : "") + " and a median `fsync` of "
                + fsync(data);
    }

    /** Returns the time per core for which a hypervisor has withheld the CPU since boot, or zero if it is unknown. */
    public Duration stealTime() {
        try {
            String[] ticks =
                    Files.readAllLines(Path.of("/proc/stat")).getFirst().split("\\s+", -1);
            return TICK.multipliedBy(Long.parseLong(ticks[STEAL_COLUMN])).dividedBy(cores);
        } catch (IOException e) {
            return Duration.ZERO;
        }
    }

    private static String commit() {
        String head = Command.of("git", "rev-parse", "--short=8", "HEAD")
                .outputIfSuccessful()
                .map(String::trim)
                .orElse("unknown");
        boolean changed = Command.of("git", "status", "--porcelain", "--untracked-files=no", "--", ":!docs")
                .outputIfSuccessful()
                .filter(text -> !text.isBlank())
                .isPresent();
        return head + (changed ? " with uncommitted changes" : "");
    }

    private static String field(String file, String name) {
        try (var lines = Files.lines(Path.of(file))) {
            Optional<String> line = lines.filter(text -> text.startsWith(name)).findFirst();
            return line.map(text -> text.substring(text.indexOf(':') + 1).trim())
                    .orElse("unknown");
        } catch (IOException e) {
            return "unknown";
        }
    }

    /** Measures the latency of sequential appends that are each synced to disk, like those of the log. */
    private static String fsync(Path data) throws IOException {
        Path file = Files.createTempFile(data, "fsync", ".tmp");
        long[] nanos = new long[FORCED_APPENDS];
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            for (int i = 0; i < FORCED_APPENDS; i++) {
                long begin = System.nanoTime();
                channel.write(ByteBuffer.allocate(BLOCK));
                channel.force(false);
                nanos[i] = System.nanoTime() - begin;
            }
        } finally {
            Files.delete(file);
        }
        Arrays.sort(nanos);
        return Table.number(nanos[FORCED_APPENDS / 2] / 1e6) + " ms";
    }
}
