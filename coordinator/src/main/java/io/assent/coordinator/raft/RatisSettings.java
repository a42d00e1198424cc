package io.assent.coordinator.raft;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.springframework.util.unit.DataSize;

/**
 * Builds the Ratis configuration from {@link RaftNodeProperties} and from fixed values that must not be configurable.
 */
final class RatisSettings {

    /** Disables the close threshold. Ratis silently closes the server after a JVM pause that exceeds it. */
    private static final TimeDuration NEVER = TimeDuration.valueOf(3_650, TimeUnit.DAYS);

    private static final long MIN_SEGMENT_SHARE = 128 * 1024;
    private static final int PURGE_GAP = 1_024;

    private static final int FRAME_BYTES = 8;

    /**
     * The size of a group's thread pools on a follower. A small pool cannot deadlock, because its tasks never wait for
     * each other: they acknowledge an append to the leader. The only long task is a
     * leadership transfer, which runs one at a time and has its own timeout.
     */
    private static final int THREADS = 4;

    /**
     * The pauses between attempts to reach a follower, each with its number of attempts. By default, Ratis pauses for
     * five seconds, during which a restarted node cannot become ready, and no longer pauses after 1,030 attempts.
     */
    private static final String RECONNECT_PAUSES = "1ms,10, 500ms," + Integer.MAX_VALUE;

    /** The election timeout of a single node at startup. It has no leader to wait for and no rival. */
    private static final Duration SINGLE_NODE_TIMEOUT = Duration.ofMillis(10);

    private RatisSettings() {}

    static RaftProperties of(RaftNodeProperties properties, Topology.Peer localPeer) {
        RaftProperties settings = new RaftProperties();
        GrpcConfigKeys.Server.setHost(settings, localPeer.host());
        GrpcConfigKeys.Server.setPort(settings, localPeer.port());
        configureElection(settings, properties.election());
        configureDurability(settings);
        configureAppend(settings, properties.append());
        configureSegments(settings, properties.segment());
        configureSnapshots(settings, properties.snapshot());
        RaftServerConfigKeys.setStagingTimeout(settings, toTimeDuration(properties.stagingTimeout()));
        RaftServerConfigKeys.setCloseThreshold(settings, NEVER);
        configureThreads(settings);
        return settings;
    }

    /**
     * Sets the storage directories. Separate from the rest because Ratis reads them twice; see {@link
     * RaftServerStarter}.
     */
    static void configureDirectories(RaftProperties settings, Path groups, Path removed) {
        // With a relative path, Ratis would send a snapshot's files under names that the follower cannot resolve.
        RaftServerConfigKeys.setStorageDir(
                settings, List.of(groups.toAbsolutePath().normalize().toFile()));
        RaftServerConfigKeys.setRemovedGroupsDir(settings, removed.toFile());
    }

    private static void configureElection(RaftProperties settings, RaftNodeProperties.Election election) {
        RaftServerConfigKeys.Rpc.setTimeoutMin(settings, toTimeDuration(election.timeoutMin()));
        RaftServerConfigKeys.Rpc.setTimeoutMax(settings, toTimeDuration(election.timeoutMax()));
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
                settings, toTimeDuration(election.stepDownWait()));
        // The sender to a stopped follower loops without waiting until that follower counts as slow.
        RaftServerConfigKeys.Rpc.setSlownessTimeout(settings, toTimeDuration(missedHeartbeat(election)));
    }

    /** Returns the silence that shows a missed heartbeat. Ratis sends one after half of the minimum election timeout. */
    static Duration missedHeartbeat(RaftNodeProperties.Election election) {
        return election.timeoutMin().multipliedBy(6).dividedBy(10);
    }

    /** Sets the timeout of a replica's first election. Ratis reads it when the replica opens. */
    static void configureFirstElection(
            RaftProperties settings, RaftNodeProperties.Election election, boolean singleNode) {
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
                settings, toTimeDuration(singleNode ? SINGLE_NODE_TIMEOUT : election.timeoutMin()));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
                settings, toTimeDuration(singleNode ? SINGLE_NODE_TIMEOUT : election.timeoutMax()));
    }

    /**
     * Configures fixed thread pools. An unbounded pool would create a thread for every concurrent append in a burst. A
     * bounded cached pool would never grow beyond one thread, because it adds threads only when its queue is full,
     * which never happens.
     */
    private static void configureThreads(RaftProperties settings) {
        RaftServerConfigKeys.ThreadPool.setServerCached(settings, false);
        RaftServerConfigKeys.ThreadPool.setServerSize(settings, THREADS);
        // This pool serves network clients. There are none, and the bound limits what an unexpected one can consume.
        RaftServerConfigKeys.ThreadPool.setClientCached(settings, false);
        RaftServerConfigKeys.ThreadPool.setClientSize(settings, THREADS);
    }

    private static void configureDurability(RaftProperties settings) {
        RaftServerConfigKeys.Log.setCorruptionPolicy(settings, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
        RaftServerConfigKeys.Log.setUnsafeFlushEnabled(settings, false);
        RaftServerConfigKeys.Log.setAsyncFlushEnabled(settings, false);
        // Ratis would queue a follower's appends outside its log, where votes miss them. RequestGate queues them
        // instead.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(settings, false);
        // Ratis reads are not linearizable and are not used.
        RaftServerConfigKeys.Read.setOption(settings, RaftServerConfigKeys.Read.Option.DEFAULT);
        RaftServerConfigKeys.Read.setLeaderLeaseEnabled(settings, false);
    }

    private static void configureAppend(RaftProperties settings, RaftNodeProperties.Append append) {
        RaftServerConfigKeys.Log.setLogMetadataEnabled(settings, false);
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(settings, toSizeInBytes(append.bufferSize()));
        RaftServerConfigKeys.Log.Appender.setRetryPolicy(settings, RECONNECT_PAUSES);
        RaftServerConfigKeys.Write.setByteLimit(settings, toSizeInBytes(append.pendingSize()));
        RaftServerConfigKeys.RetryCache.setExpiryTime(settings, toTimeDuration(append.retryCacheExpiry()));
    }

    /**
     * Divides a budget among the open segments of a node's replicas. Ratis keeps every entry of an open segment in the
     * heap, where a heartbeat takes seven times its size on disk. It reads the setting when a replica opens.
     */
    static void configureSegmentSize(RaftProperties settings, RaftNodeProperties.Segment segment, long replicas) {
        long size = Math.min(
                segment.size().toBytes(),
                Math.max(MIN_SEGMENT_SHARE, segment.size().toBytes() / 2 / replicas));
        RaftServerConfigKeys.Log.setSegmentSizeMax(settings, SizeInBytes.valueOf(size));
        RaftServerConfigKeys.Log.setPreallocatedSize(
                settings,
                SizeInBytes.valueOf(Math.min(size, segment.preallocated().toBytes())));
    }

    private static void configureSegments(RaftProperties settings, RaftNodeProperties.Segment segment) {
        // Ratis requires the write buffer to hold a whole message to a follower plus the framing of an entry.
        RaftServerConfigKeys.Log.setWriteBufferSize(
                settings, SizeInBytes.valueOf(segment.writeBuffer().toBytes() + FRAME_BYTES));
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(settings, segment.cachedSegments());
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(settings, toSizeInBytes(segment.cachedSize()));
    }

    private static void configureSnapshots(RaftProperties settings, RaftNodeProperties.Snapshot snapshot) {
        // SnapshotWriter takes the snapshots and purges the log, because Ratis would do so on the applying thread.
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(settings, false);
        // Eight chunks of a transfer are in flight at a time.
        RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(settings, SizeInBytes.ONE_MB);
        // Ratis multiplies this by eight. After a failed transfer, it waits that long before it contacts the follower.
        GrpcConfigKeys.Server.setInstallSnapshotRequestTimeout(settings, TimeDuration.ONE_SECOND);
        RaftServerConfigKeys.Log.setPurgeGap(settings, (int) Math.min(PURGE_GAP, snapshot.threshold()));
    }

    private static TimeDuration toTimeDuration(Duration duration) {
        return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static SizeInBytes toSizeInBytes(DataSize size) {
        return SizeInBytes.valueOf(size.toBytes());
    }
}
