package io.assent.coordinator.raft;

import static org.springframework.util.Assert.isTrue;

import io.assent.coordinator.leader.Log;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.util.unit.DataSize;

/**
 * Configuration properties for the replicated log. The defaults suit a LAN. Durability is not configurable.
 *
 * @param election Leader election.
 * @param append Submission of batches to the log.
 * @param segment Storage and caching of each group's log segments.
 * @param snapshot Snapshots, which allow earlier log entries to be purged.
 * @param store Storage of the retained outcomes and idempotency keys.
 * @param space Handling of low disk space.
 * @param stagingTimeout Maximum time that a new replica may go without responding while it catches up. The catch-up
 *     itself may take longer.
 * @param transferTimeout Maximum time to wait for a leadership transfer, for example during shutdown.
 * @param closeTimeout Maximum time to wait for the log to close during shutdown.
 * @param marker File that records the node and groups to which the data belongs. Defaults to a file in the data
 *     directory. Place it on another volume to also detect the loss of the whole data directory.
 * @param sslBundle Name of the SSL bundle (spring.ssl.bundle) that contains this node's certificate and the cluster's
 *     certificate authority. When set, nodes require mutual TLS for replication.
 * @param open Whether the network is private, so that the replicated log and the credentials in HTTP requests may cross
 *     it without TLS. Anyone who can read that traffic can then modify the log.
 */
@ConfigurationProperties("assent.raft")
public record RaftNodeProperties(
        @DefaultValue Election election,
        @DefaultValue Append append,
        @DefaultValue Segment segment,
        @DefaultValue Snapshot snapshot,
        @DefaultValue Store store,
        @DefaultValue Space space,
        @DefaultValue("30s") Duration stagingTimeout,
        @DefaultValue("2s") Duration transferTimeout,
        @DefaultValue("10s") Duration closeTimeout,
        @Nullable Path marker,
        @Nullable String sslBundle,
        @DefaultValue("false") boolean open) {

    /**
     * Leader election. Shorter timeouts detect a failed leader sooner, but depose a busy leader more often.
     *
     * @param timeoutMin Lower bound of the random election timeout. A follower starts an election if it receives
     *     nothing from the leader within that timeout, or sooner if the leader's address refuses connections.
     * @param timeoutMax Upper bound of the random election timeout.
     * @param stepDownWait Time that a leader waits after losing its majority before it starts another election. A
     *     leader also steps down after a JVM pause that is longer than this.
     */
    public record Election(
            @DefaultValue("500ms") Duration timeoutMin,
            @DefaultValue("1000ms") Duration timeoutMax,
            @DefaultValue("2s") Duration stepDownWait) {

        public Election {
            isTrue(timeoutMin.toMillis() >= 50, "assent.raft.election.timeout-min must be at least 50ms");
            isTrue(
                    timeoutMax.compareTo(timeoutMin) > 0 && timeoutMax.compareTo(Duration.ofHours(1)) <= 0,
                    "assent.raft.election.timeout-max must be greater than assent.raft.election.timeout-min and at"
                            + " most 1h");
            requireBetween("election.step-down-wait", stepDownWait, "1ms", "1h");
        }
    }

    /**
     * Submission of batches to the log.
     *
     * @param timeout Maximum time to wait for a batch to be applied. After that, its result is treated as unknown.
     * @param pendingBatches Maximum number of batches in flight per group. Further batches are rejected.
     * @param pendingSize Maximum total size of the batches in flight per group. Further batches are rejected.
     * @param bufferSize Maximum size of one replication message to a follower.
     * @param retryCacheExpiry How long Ratis caches responses for retried requests. Assent submits each batch only once
     *     and does not rely on this cache.
     */
    public record Append(
            @DefaultValue("10s") Duration timeout,
            @DefaultValue("64") int pendingBatches,
            @DefaultValue("16MB") DataSize pendingSize,
            @DefaultValue("1MB") DataSize bufferSize,
            @DefaultValue("10s") Duration retryCacheExpiry) {

        public Append {
            requireBetween("append.timeout", timeout, "100ms", "1h");
            isTrue(
                    pendingBatches >= 1 && pendingBatches <= 4_096,
                    "assent.raft.append.pending-batches must be between 1 and 4096");
            requireBetween("append.pending-size", pendingSize, TWO_ENTRIES_SIZE, "1GB");
            requireBetween("append.buffer-size", bufferSize, TWO_ENTRIES_SIZE, MAX_MESSAGE_SIZE);
            requireBetween("append.retry-cache-expiry", retryCacheExpiry, "1ms", "1h");
        }
    }

    /**
     * Storage and caching of each group's log segments.
     *
     * @param size Maximum size of a log segment file. A segment is also limited to half of it divided by the node's
     *     replicas, or 128KB if that is more.
     * @param preallocated Amount of disk space that is preallocated at a time for a segment.
     * @param writeBuffer Size of a segment's write buffer. Must be at least assent.raft.append.buffer-size.
     * @param cachedSegments Maximum number of segments cached in memory per group, in addition to the open segment.
     * @param cachedSize Maximum total size of the segments cached in memory per group.
     */
    public record Segment(
            @DefaultValue("8MB") DataSize size,
            @DefaultValue("1MB") DataSize preallocated,
            @DefaultValue("2MB") DataSize writeBuffer,
            @DefaultValue("2") int cachedSegments,
            @DefaultValue("32MB") DataSize cachedSize) {

        public Segment {
            requireBetween("segment.size", size, "4KB", "1GB");
            isTrue(
                    preallocated.toBytes() >= 1024 && preallocated.compareTo(size) <= 0,
                    "assent.raft.segment.preallocated must be between 1KB and assent.raft.segment.size");
            requireBetween("segment.write-buffer", writeBuffer, TWO_ENTRIES_SIZE, MAX_MESSAGE_SIZE);
            isTrue(cachedSegments >= 2, "assent.raft.segment.cached-segments must be at least 2");
            isTrue(cachedSize.toBytes() > 0, "assent.raft.segment.cached-size must be positive");
        }
    }

    /**
     * Snapshots, which allow earlier log entries to be purged.
     *
     * @param threshold Number of log entries after which a snapshot is taken.
     * @param interval Interval at which a snapshot is taken if there are new log entries. Set to 0 to disable.
     * @param retained Number of snapshots to retain. Must be at least 2. A snapshot is also retained while a follower
     *     fetches it.
     * @param onStop Whether to take a snapshot during shutdown, which slows the shutdown and speeds up the next start.
     */
    public record Snapshot(
            @DefaultValue("20000") long threshold,
            @DefaultValue("1h") Duration interval,
            @DefaultValue("2") int retained,
            @DefaultValue("false") boolean onStop) {

        public Snapshot {
            isTrue(threshold >= 1, "assent.raft.snapshot.threshold must be at least 1");
            isTrue(!interval.isNegative(), "assent.raft.snapshot.interval must not be negative");
            isTrue(retained >= 2, "assent.raft.snapshot.retained must be at least 2");
        }
    }

    /**
     * Storage of the retained outcomes and idempotency keys. The node's groups share both sizes.
     *
     * @param cacheSize Size of the cache for the store's files. It is allocated outside the heap.
     * @param bufferSize Maximum heap for outcomes and keys that have not been written to the store yet. They are
     *     written
     *     in the background when half of it is used.
     */
    public record Store(
            @DefaultValue("128MB") DataSize cacheSize,
            @DefaultValue("32MB") DataSize bufferSize) {

        public Store {
            requireBetween("store.cache-size", cacheSize, "1MB", "1024GB");
            requireBetween("store.buffer-size", bufferSize, "4KB", "1GB");
        }
    }

    /**
     * Handling of low disk space.
     *
     * @param low Free disk space below which the node rejects new transactions and transfers the leadership of its
     *     groups to nodes that have room. The node adds the size of its store, up to 512MB, as room for compaction.
     * @param ballast Size of a file that reserves disk space. When the disk is full, the node deletes the file so that
     *     it can still persist its Raft vote, and then shuts down. Set to 0 to disable.
     * @param checkInterval Interval at which the free disk space is checked.
     */
    public record Space(
            @DefaultValue("256MB") DataSize low,
            @DefaultValue("16MB") DataSize ballast,
            @DefaultValue("1s") Duration checkInterval) {

        public Space {
            isTrue(!low.isNegative(), "assent.raft.space.low must not be negative");
            isTrue(!ballast.isNegative(), "assent.raft.space.ballast must not be negative");
            isTrue(checkInterval.toMillis() >= 10, "assent.raft.space.check-interval must be at least 10ms");
        }
    }

    /** Two entries of {@link Log#MAX_ENTRY_BYTES}. */
    private static final String TWO_ENTRIES_SIZE = 2 * Log.MAX_ENTRY_BYTES / (1024 * 1024) + "MB";

    /** Ratis limits a message to 64 MB, of which it reserves 1 MB for its own use. */
    private static final String MAX_MESSAGE_SIZE = "63MB";

    public RaftNodeProperties {
        isTrue(
                segment.writeBuffer().compareTo(append.bufferSize()) >= 0,
                "assent.raft.segment.write-buffer (" + segment.writeBuffer().toBytes()
                        + "B) must not be less than assent.raft.append.buffer-size ("
                        + append.bufferSize().toBytes() + "B)");
        requireBetween("staging-timeout", stagingTimeout, "1ms", "1h");
        requireBetween("transfer-timeout", transferTimeout, "0", "1h");
        requireBetween("close-timeout", closeTimeout, "1ms", "1h");
    }

    private static void requireBetween(String name, Duration time, String min, String max) {
        isTrue(
                time.compareTo(DurationStyle.SIMPLE.parse(min)) >= 0
                        && time.compareTo(DurationStyle.SIMPLE.parse(max)) <= 0,
                "assent.raft." + name + " must be between " + min + " and " + max);
    }

    private static void requireBetween(String name, DataSize size, String min, String max) {
        isTrue(
                size.compareTo(DataSize.parse(min)) >= 0 && size.compareTo(DataSize.parse(max)) <= 0,
                "assent.raft." + name + " must be between " + min + " and " + max);
    }
}
