package io.assent.coordinator.node;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/** The process's limit on open files, which its connections share with its log and its store. */
public final class OpenFiles {

    /** The reason for a failure that {@link #isExhausted} recognizes. */
    public static final String EXHAUSTED = "The process has reached its limit on open files. Its data is intact."
            + " Raise the limit (ulimit -n, or LimitNOFILE for systemd) to 65536, and restart the node.";

    private static final int MAX_CONNECTIONS = 8_192;

    private OpenFiles() {}

    /** Returns the default limit on HTTP connections, which leaves at least half of the files to the node itself. */
    public static long maxConnections() {
        long limit = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : -1;
        return limit > 0 ? Math.min(MAX_CONNECTIONS, limit / 2) : MAX_CONNECTIONS;
    }

    /** Returns whether the limit has caused a failure. Neither Java nor RocksDB has an exception for that. */
    public static boolean isExhausted(@Nullable Throwable failure) {
        return failure != null
                && String.valueOf(NestedExceptionUtils.getMostSpecificCause(failure)
                                .getMessage())
                        .contains("Too many open files");
    }
}
