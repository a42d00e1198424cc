package io.assent.coordinator.history;

import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Configuration properties for the history, in which a node stores the transactions that finished under its leadership.
 *
 * @param record Finished transactions to store: ALL, NOTABLE or NONE. A transaction is notable if it was aborted other
 *     than by its initiator, was slow, was adopted by a new leader, or had a heuristic outcome.
 * @param retention How long finished transactions are stored. Must be between 1m and 3650d.
 * @param maxSize Maximum total size of the stored transactions, beyond which the oldest are deleted. Must be at least
 *     1MB. The file can be about a third larger.
 * @param minFree Free space on the volume of assent.node.data-dir below which finished transactions are not stored. Set
 *     it above assent.raft.space.low, because the log uses the same volume.
 */
@ConfigurationProperties("assent.history")
record HistoryProperties(
        @DefaultValue("ALL") Selection record,
        @DefaultValue("7d") Duration retention,
        @DefaultValue("1GB") DataSize maxSize,
        @DefaultValue("1GB") DataSize minFree) {

    /** Which transactions are kept. */
    enum Selection {
        ALL,
        NOTABLE,
        NONE
    }

    HistoryProperties {
        if (retention.toMinutes() < 1 || retention.toDays() > 3_650) {
            throw new IllegalArgumentException("assent.history.retention must be between 1m and 3650d.");
        }
        if (maxSize.toMegabytes() < 1) {
            throw new IllegalArgumentException("assent.history.max-size must be at least 1MB.");
        }
    }
}
