package io.assent.benchmarks.stage;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A process's use of one resource before, during and after a load.
 *
 * @param what the resource and its unit
 * @param slack the growth that does not count as a leak; 10% is allowed if that is more
 */
record ResourceUsage(String what, long before, List<Long> loaded, long after, long slack) {

    private static final int SHARE = 10;

    ResourceUsage {
        loaded = List.copyOf(loaded);
    }

    /** Returns whether usage neither grew during the load nor stayed elevated after it. */
    boolean isFlat() {
        return isFlat(loaded.getFirst(), loaded.getLast()) && isFlat(before, after);
    }

    private boolean isFlat(long from, long to) {
        return to <= from + Math.max(slack, from / SHARE);
    }

    /** Returns the table cells: resource, before, during, after and verdict. */
    Stream<Object> cells() {
        String whileLoaded = loaded.stream().map(String::valueOf).collect(Collectors.joining(", "));
        return Stream.of(what, before, whileLoaded, after, isFlat() ? "yes" : "**no**");
    }
}
