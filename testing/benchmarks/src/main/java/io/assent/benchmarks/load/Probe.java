package io.assent.benchmarks.load;

import java.util.Map;

/** Reads monotonic counters at the start and end of a measurement window. */
public interface Probe {

    /** A probe that reads nothing. */
    Probe NONE = beginning -> Map.of();

    /**
     * Reads all counters.
     *
     * @param beginning true at the start of a window. CPU times are read last at the start and first at the end, to
     *     exclude the cost of the other readings
     */
    Map<String, Double> read(boolean beginning);
}
