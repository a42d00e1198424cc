package io.assent.benchmarks.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Measures a process and its descendants, such as a server that forks for each connection. */
public final class ProcessTree {

    /** The kernel reports times in hundredths of a second, regardless of its tick rate. */
    static final long MILLIS_IN_A_TICK = 10;

    /** The index, after the name, of the first time field: user and system time, then those of exited children. */
    private static final int FIRST_TIME = 11;

    private static final int TIMES = 4;

    private ProcessTree() {}

    /**
     * Returns the CPU time of the process tree, including exited descendants.
     *
     * @throws IllegalStateException if {@code /proc} does not exist
     */
    public static Duration cpu(long pid) {
        if (!Files.exists(Path.of("/proc/self/stat"))) {
            throw new IllegalStateException("The processor time of a server with its children is read from /proc, which"
                    + " this system does not have");
        }
        Stream<ProcessHandle> children = ProcessHandle.of(pid).stream().flatMap(ProcessHandle::descendants);
        long ticks = LongStream.concat(children.mapToLong(ProcessHandle::pid), LongStream.of(pid))
                .map(ProcessTree::ticks)
                .sum();
        return Duration.ofMillis(ticks * MILLIS_IN_A_TICK);
    }

    private static long ticks(long pid) {
        try {
            return ticks(Files.readString(Path.of("/proc", Long.toString(pid), "stat")));
        } catch (IOException e) {
            // The process exited after it was listed. Its time is now included in its parent's.
            return 0;
        }
    }

    /** Sums the times in a {@code stat} line. The name in parentheses may contain any character. */
    static long ticks(String stat) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return Stream.of(fields)
                .skip(FIRST_TIME)
                .limit(TIMES)
                .mapToLong(Long::parseLong)
                .sum();
    }
}
