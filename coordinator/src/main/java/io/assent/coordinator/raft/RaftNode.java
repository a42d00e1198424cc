package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Backups;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.leader.ReplicaSets;
import io.assent.coordinator.node.OpenFiles;
import io.assent.coordinator.node.ProcessEnd;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.cluster.ReplicaChange;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.springframework.util.FileSystemUtils;

/**
 * The Raft engine of this node: one Ratis server with a replica of each hosted group. It must be started after the
 * groups' listeners are set, and closed before the process exits.
 */
public final class RaftNode implements Logs, Backups, ReplicaSets, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);
    private static final long CLEANUP_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private volatile Topology topology;
    private final RaftNodeProperties properties;
    private final ProcessEnd processEnd;
    private final PeerCredentials credentials;
    private final LeaderCrashDetector crashDetector;
    private final IncomingRaftCalls incoming;
    private final StoreSettings storeSettings;
    private final NavigableMap<Integer, GroupLog> groups = new ConcurrentSkipListMap<>();
    private final Function<Topology.Group, GroupLog> logFactory;
    private final LocalReplica localReplica;
    private final Membership membership;
    private final DiskSpace space;
    /** Has one thread per periodic task, so that a task that blocks on Ratis does not delay the others. */
    private final ScheduledExecutorService scheduler = Executors.newScheduledThreadPool(
            4, Thread.ofPlatform().name("assent-log-watch-", 0).daemon().factory());

    private final AtomicBoolean failed = new AtomicBoolean();
    private final AtomicBoolean closing = new AtomicBoolean();
    private @Nullable DataDirectory directory;
    private volatile @Nullable RaftServer server;
    private volatile Runnable newLeaderListener = () -> {};

    // The reaction to low disk space, with times from System.nanoTime. Used only by checkNode.
    private boolean wasLow;
    private long nextCleanupAt;

    /** Creates a node without starting it. */
    public RaftNode(
            Topology topology,
            RaftNodeProperties properties,
            ProcessEnd processEnd,
            MeterRegistry meters,
            PeerCredentials credentials) {
        this.topology = topology;
        this.properties = properties;
        this.processEnd = processEnd;
        this.credentials = credentials;
        this.crashDetector = new LeaderCrashDetector(this::topology, properties.election());
        this.incoming = new IncomingRaftCalls(this, groups, credentials, crashDetector, meters);
        this.storeSettings = StoreSettings.of(topology, properties, groups::size);
        this.localReplica = LocalReplica.of(topology, properties.marker());
        this.membership = new Membership(this::topology, properties);
        this.space = new DiskSpace(topology.dataDir(), properties.space());
        Gauge.builder("assent.disk.reserve", space, DiskSpace::reserveBytes)
                .description("Free disk space below which new transactions are rejected")
                .baseUnit("bytes")
                .register(meters);
        LogEntry.Origin origin = new LogEntry.Origin(localReplica.id(), new SecureRandom().nextLong());
        this.logFactory = group -> new GroupLog(group, origin, properties.append(), this, membership, meters);
        topology.hosted().forEach(group -> groups.put(group.number(), logFactory.apply(group)));
    }

    /** Returns whether a data directory contains the log of any group. */
    public static boolean hasLogs(Path dataDir) throws IOException {
        return LocalReplica.hasFiles(DataDirectory.groupsDirectoryOf(dataDir));
    }

    Topology topology() {
        return topology;
    }

    PeerCredentials credentials() {
        return credentials;
    }

    /** Returns the id of this node's replicas. */
    public String replica() {
        return localReplica.id();
    }

    /** Sets a task that runs when a group's new leader is known, or is ready if it is this node. It must not block. */
    public void onNewLeader(Runnable listener) {
        newLeaderListener = listener;
    }

    void reportNewLeader() {
        newLeaderListener.run();
    }

    StoreSettings storeSettings() {
        return storeSettings;
    }

    @Override
    public List<Log> hosted() {
        return List.copyOf(groups.values());
    }

    @Override
    public List<Log> established() {
        return groups.values().stream()
                .filter(log -> topology.isEstablished(log.group()))
                .map(Log.class::cast)
                .toList();
    }

    @Override
    public boolean awaitsAdmission() {
        return topology.catalog().node(topology.self()).isEmpty();
    }

    /**
     * Returns whether this node has no data and joins its groups as a new replica. If so, its previous replica must be
     * removed from them before {@link #start}.
     */
    public boolean enters() {
        return localReplica.joins();
    }

    /**
     * Returns whether this node has no data and restores its groups from backups. If so, no other node may be running.
     */
    public boolean restores() {
        return localReplica.restores();
    }

    /** Rejects missing or unreadable backups, so that a node that {@link #restores} does not wait for grants in vain. */
    public void checkBackups() {
        Topology restored = topology();
        new ClusterRestore(restored, localReplica.id(), Objects.requireNonNull(restored.backups())).checkFiles();
    }

    /** Returns whether logs existed before {@link #start}. A node without them is new or has lost its data. */
    public boolean hasData() {
        return localReplica.hasData();
    }

    /** Returns the started groups of which this replica should be a member but is not, according to its local state. */
    public List<Log> outside() {
        return groups.values().stream()
                .filter(group ->
                        !group.isMember() && !topology.placement(group.group()).isChanging(topology.self()))
                .map(Log.class::cast)
                .toList();
    }

    /**
     * Opens the data directory and starts replication.
     *
     * @throws StartupRefusedException if starting is impossible or unsafe, in which case nothing is left open
     */
    public void start() {
        boolean started = false;
        try {
            directory = DataDirectory.open(topology, localReplica, properties.marker());
            checkSpace();
            server = starter().run(directory, groups, incoming);
            directory.updateMarker(topology);
            schedule(this::checkGroups, Duration.ofMillis(CommitWatch.SAMPLE_INTERVAL_MILLIS));
            schedule(this::checkNode, properties.space().checkInterval());
            schedule(() -> groups.values().forEach(GroupLog::syncCommitRecord), Duration.ofSeconds(1));
            schedule(() -> crashDetector.checkWhenDue(groups.values()), Duration.ofMillis(1));
            started = true;
        } finally {
            if (!started) {
                close();
            }
        }
    }

    private RaftServerStarter starter() {
        return new RaftServerStarter(topology, localReplica, properties, credentials, this::onEngineCrash);
    }

    // Changes of the hosted groups. One thread at a time may call these methods, after start.

    /** Adopts the peers and groups of a catalog, without opening or closing a replica. */
    public void follow(Catalog catalog) {
        topology = topology.following(catalog);
        groups.values().forEach(log -> log.place(topology.group(log.group().number())));
        starter().introducePeers(Objects.requireNonNull(server));
    }

    /** Opens this node's replica of a group, and creates its directory if there is none. */
    public void open(int group) throws IOException {
        GroupLog log = logFactory.apply(topology.group(group));
        groups.put(group, log);
        starter().openGroup(Objects.requireNonNull(server), log, Objects.requireNonNull(directory), false);
    }

    /** Returns whether Ratis has closed this node's replica of a group, because it is not among the voters. */
    public boolean isClosed(int group) {
        return Optional.ofNullable(groups.get(group)).filter(GroupLog::isClosed).isPresent();
    }

    /** Closes this node's replica of a group, and deletes its data unless the catalog still places it here. */
    public void remove(int group) throws IOException {
        GroupLog log = Objects.requireNonNull(groups.remove(group));
        log.remove(
                Objects.requireNonNull(server),
                !log.group().nodes().contains(topology.self()),
                properties.closeTimeout());
        FileSystemUtils.deleteRecursively(storeSettings().directory().resolve(Integer.toString(group)));
    }

    /** Records in the marker that the replicas of the catalog have been opened and the others deleted. */
    public void updateMarker() {
        Objects.requireNonNull(directory).updateMarker(topology);
    }

    @Override
    public Optional<ReplicaChange.Voters> voters(int group) {
        return Optional.ofNullable(groups.get(group)).flatMap(membership::voters);
    }

    @Override
    public void reconfigure(int group, ClusterNode node, boolean adds) {
        Optional.ofNullable(groups.get(group)).ifPresent(log -> membership.reconfigure(log, node, adds));
    }

    @Override
    public boolean needsNewTerm(int group) {
        return Optional.ofNullable(groups.get(group))
                .filter(membership::needsNewTerm)
                .isPresent();
    }

    @Override
    public long storeBytes(int group) {
        return Optional.ofNullable(groups.get(group))
                .map(log -> log.machine().storeSize())
                .orElse(0L);
    }

    @Override
    public long roomBytes() {
        return space.roomBytes();
    }

    // Periodic checks

    private void checkSpace() {
        DiskSpace.Level level;
        try {
            level = space.check(0);
        } catch (IOException e) {
            throw new StartupRefusedException(
                    "Failed to determine the free space of " + topology.dataDir() + ".", "Check the volume.", e);
        }
        if (level == DiskSpace.Level.FULL) {
            throw new StartupRefusedException(
                    "The disk of " + topology.dataDir() + " is full.",
                    "Free disk space until at least " + properties.space().low().toBytes()
                            + " bytes are available. Do not delete anything in the data directory.");
        }
    }

    private void schedule(Runnable task, Duration interval) {
        long nanos = interval.toNanos();
        var _ = scheduler.scheduleWithFixedDelay(
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException e) {
                        LOG.atLevel(failed.get() ? Level.DEBUG : Level.ERROR)
                                .log(
                                        "A periodic check of the replicated log failed and will be retried in {}",
                                        interval,
                                        e);
                    }
                },
                nanos,
                nanos,
                TimeUnit.NANOSECONDS);
    }

    private void checkGroups() {
        long timeout = properties.append().timeout().toNanos();
        groups.values().forEach(group -> group.runChecks(timeout));
    }

    private void checkNode() {
        RaftServer current = server;
        if (current != null && current.getLifeCycleState().isClosingOrClosed()) {
            fail("The Raft server closed unexpectedly.", null);
        }
        if (!failed.get()) {
            groups.values()
                    .forEach(log ->
                            DeletedFileDetector.check(log, topology.dataDir()).ifPresent(reason -> fail(reason, null)));
        }
        groups.values().stream().filter(GroupLog::isClosed).forEach(log -> failOnClosedGroup(log.group()));
        try {
            handleDiskSpace(space.check(groups.values().stream()
                    .mapToLong(group -> group.machine().storeSize())
                    .sum()));
        } catch (IOException e) {
            LOG.error("Failed to determine the free space of {}", topology.dataDir(), e);
        }
    }

    private void handleDiskSpace(DiskSpace.Level level) {
        if (failed.get()) {
            return;
        }
        if (level == DiskSpace.Level.FULL) {
            fail("The disk of " + topology.dataDir() + " is full.", null);
            return;
        }
        boolean low = level == DiskSpace.Level.LOW;
        long now = System.nanoTime();
        if (low != wasLow) {
            wasLow = low;
            nextCleanupAt = now;
            LOG.warn(
                    low
                            ? "Disk space is low, rejecting new transactions: directory={} reserve={}"
                            : "Disk space has recovered, accepting new transactions: directory={} reserve={}",
                    topology.dataDir(),
                    space.reserveBytes());
        }
        if (low && now - nextCleanupAt >= 0) {
            nextCleanupAt = now + CLEANUP_PAUSE_NANOS;
            // Only a checkpoint frees log segments and expired data, and a log without new transactions triggers none.
            groups.values().forEach(group -> group.machine().requestCheckpoint());
        }
    }

    /** Returns whether this node has the disk space for new transactions. Its logs accept batches either way. */
    public boolean hasDiskRoom() {
        return !space.isLow();
    }

    @Override
    public Backup take(int group, long index) throws IOException {
        GroupLog hosted = Optional.ofNullable(groups.get(group))
                .orElseThrow(() -> new IOException("This node does not host group " + group));
        return hosted.machine().backUp(index);
    }

    /**
     * Transfers the leadership of every led group to another node, if there is one. Waits up to the transfer timeout.
     */
    public void handOver() {
        transferAll()
                .completeOnTimeout(null, properties.transferTimeout().toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    private CompletableFuture<Void> transferAll() {
        return CompletableFuture.allOf(groups.values().stream()
                .map(group -> membership.transferLeadership(group, any -> true))
                .toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Transfers leadership, then closes the server within the close timeout. Pending appends are reported as rejected
     * or as having an unknown result.
     */
    @Override
    public void close() {
        if (!failed.get() && !closing.get()) {
            handOver();
        }
        closeAbruptly();
    }

    /** Closes the server without transferring leadership. */
    void closeAbruptly() {
        if (!closing.compareAndSet(false, true)) {
            return;
        }
        scheduler.shutdownNow();
        groups.values().forEach(GroupLog::close);
        closeEngine();
        groups.values().forEach(group -> group.machine().closeStore());
        groups.values().forEach(GroupLog::closeFiles);
        if (directory != null) {
            directory.close();
        }
    }

    /** Closes the server on a separate thread, because Ratis can wait forever for one of its own threads. */
    private void closeEngine() {
        RaftServer current = server;
        if (current == null) {
            return;
        }
        Thread closer = Thread.ofPlatform().name("assent-log-close").daemon().start(() -> {
            try {
                groups.values().forEach(GroupLog::stopCacheEviction);
                current.close();
            } catch (IOException e) {
                LOG.warn("Failed to close the Raft server", e);
            }
        });
        try {
            closer.join(properties.closeTimeout());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (closer.isAlive()) {
            LOG.warn(
                    "The Raft server did not close within {}. All acknowledged entries are on disk",
                    properties.closeTimeout());
        }
    }

    /**
     * Fails the node when a Ratis thread dies. No other thread takes over its work, so the node would otherwise keep
     * running in a degraded state without noticing.
     */
    private void onEngineCrash(Thread thread, Throwable failure) {
        if (closing.get()) {
            LOG.debug("Raft thread {} failed during shutdown", thread.getName(), failure);
        } else {
            fail("Raft thread " + thread.getName() + " terminated with an exception.", failure);
        }
    }

    /**
     * Fails the node because Ratis has closed a group. Has no effect when that is expected: while the node is closing,
     * after a failed start, and while a change of the cluster adds or removes the replica.
     */
    void failOnClosedGroup(Topology.Group group) {
        if (server == null || !topology.placement(group).nodes().contains(topology.self())) {
            return;
        }
        fail(
                "The Raft server closed group " + group.number()
                        + ". Either the other nodes have removed replica " + localReplica.id()
                        + " from the group, or its files can no longer be written and an earlier error names the cause.",
                null);
    }

    /** Returns whether the node is terminating after a fatal failure, so that no transaction can finish here. */
    public boolean hasFailed() {
        return failed.get();
    }

    /** Terminates the node after a fatal failure of the log or a group's runtime, so that another node can lead. */
    public void fail(String reason, @Nullable Throwable cause) {
        if (closing.get() || !failed.compareAndSet(false, true)) {
            return;
        }
        if (space.releaseBallast()) {
            LOG.error("Deleted the ballast file so that the Raft vote can still be persisted");
        }
        groups.values().forEach(group -> group.setAccepting(false));
        processEnd.because(OpenFiles.isExhausted(cause) ? OpenFiles.EXHAUSTED : reason, cause);
    }

    /** A node that has never had peers hears from another leader only if it has lost the data of a larger cluster. */
    void failIfStandalone() {
        if (topology.epoch() == 0 && topology.peers().size() == 1) {
            StartupRefusedException refusal = StartupRefusedException.secondCluster();
            fail(
                    refusal.getMessage() + " " + refusal.action()
                            + " If this node was never a member of that cluster, keep its data and give it"
                            + " another Raft address.",
                    null);
        }
    }
}
