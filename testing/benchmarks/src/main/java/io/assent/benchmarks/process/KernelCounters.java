package io.assent.benchmarks.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Reads counters of the whole machine, which vary far less between runs than CPU time does. */
public final class KernelCounters {

    private KernelCounters() {}

    /** Returns the number of context switches since the machine started, or NaN on a system other than Linux. */
    public static double contextSwitches() {
        try (Stream<String> lines = Files.lines(Path.of("/proc/stat"))) {
            return lines.filter(line -> line.startsWith("ctxt "))
                    .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
                    .sum();
        } catch (IOException e) {
            return Double.NaN;
        }
    }
}
