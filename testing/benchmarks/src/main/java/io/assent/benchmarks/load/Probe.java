package io.assent.benchmarks.load;

import java.util.Map;

/** Reads monotonic counters at the start and end of a measurement window. */
public interface Probe {

    /** A probe that reads nothing. */
    Probe NONE = Map::of;

    /** Reads all counters. */
    Map<String, Double> read();
}
