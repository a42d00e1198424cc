package io.assent.coordinator.leader;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tests whether this node could request the votes of its peers. Followers connect to each other only in an election, and
 * an open connection outlives the firewall rule or the certificate that allowed it, so every probe opens a new one.
 */
public interface PeerProbes {

    /** The reason why a probe has failed. */
    enum Cause {
        UNRESOLVED,
        UNREACHABLE,
        TIMEOUT,
        TLS,
        REJECTED
    }

    /**
     * The result of a probe.
     *
     * @param cause the name of a {@link Cause}, possibly of a later release, or null if the probe has succeeded
     * @param detail one line that describes the failure, or null if the probe has succeeded
     */
    record Result(@Nullable String cause, @Nullable String detail) {
        public static final Result SUCCESS = new Result(null, null);
    }

    /** Starts the probes that are due, without waiting for them. One thread at a time may call this method. */
    void startDue();

    /** Returns the recent result for each peer that has one, by node ID. */
    Map<String, Result> results();
}
