package io.assent.coordinator.config;

import io.assent.coordinator.node.StartupRefusedException;
import java.util.Map;

/** Checks the size of the heap, and derives the sizes of the log's buffers from it. */
final class HeapSettings {

    private static final long MB = 1024 * 1024;

    /** The smallest heap that holds an idle node, a request body of the default maximum size and some transactions. */
    private static final long MIN_MEGABYTES = 128;

    /** The size for which the defaults of the properties are chosen. */
    private static final long RECOMMENDED_MEGABYTES = 512;

    /** The part of the heap that a JVM reports at least. Some collectors omit a survivor space. */
    private static final double REPORTED = 0.875;

    private final long maxMemory;

    HeapSettings(long maxMemory) {
        this.maxMemory = maxMemory;
    }

    /**
     * Checks that the node can serve requests with this heap.
     *
     * @throws StartupRefusedException if the heap is too small
     */
    void requireMinimum() {
        if (!isAtLeast(MIN_MEGABYTES)) {
            throw new StartupRefusedException(
                    "The heap is limited to " + maxMemory / MB + " MB, but a coordinator needs at least "
                            + MIN_MEGABYTES + " MB to reject excess work before it runs out of memory.",
                    "Start the JVM with -Xmx" + RECOMMENDED_MEGABYTES + "m. In a container, raise the memory limit."
                            + " See docs/operating/cluster.md.");
        }
    }

    /** Returns the defaults that a heap below the recommended size reduces in proportion. */
    Map<String, Object> defaults() {
        return isAtLeast(RECOMMENDED_MEGABYTES)
                ? Map.of()
                : Map.of("assent.raft.segment.size", scaled(8), "assent.raft.store.buffer-size", scaled(32));
    }

    private boolean isAtLeast(long megabytes) {
        return maxMemory >= REPORTED * megabytes * MB;
    }

    private String scaled(long defaultMegabytes) {
        return defaultMegabytes * 1024 * Math.max(maxMemory / MB, MIN_MEGABYTES) / RECOMMENDED_MEGABYTES + "KB";
    }
}
