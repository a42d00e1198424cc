package io.assent.benchmarks.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The JIT compiler threads of some JVMs. Their CPU time shows whether a warm-up was long enough.
 *
 * @param threads the directory of each thread in {@code /proc}
 */
public record CompilerThreads(List<Path> threads) {

    /** Finds the compiler threads that currently exist in the children of this process. */
    public static CompilerThreads ofChildren() {
        return new CompilerThreads(ProcessHandle.current()
                .children()
                .flatMap(child -> threadsOf(child).stream())
                .filter(thread -> read(thread.resolve("comm")).contains("CompilerThre"))
                .toList());
    }

    private static List<Path> threadsOf(ProcessHandle process) {
        try (Stream<Path> threads = Files.list(Path.of("/proc/" + process.pid() + "/task"))) {
            return threads.toList();
        } catch (IOException | UncheckedIOException e) {
            return List.of(); // The process has exited.
        }
    }

    /** Returns the CPU time of the threads that are still alive. */
    public Duration cpu() {
        return threads.stream()
                .map(thread -> read(thread.resolve("stat")))
                .filter(stat -> !stat.isEmpty())
                .map(stat -> Duration.ofMillis(ProcessTree.ticks(stat) * ProcessTree.MILLIS_IN_A_TICK))
                .reduce(Duration.ZERO, Duration::plus);
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return ""; // The thread has exited.
        }
    }
}
