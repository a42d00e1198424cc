package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Backups;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.node.ProcessEnd;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.transport.Tls;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft engine of this node: one Ratis server with a replica of each hosted group. It must be started after the
 * groups' listeners are set, and closed before the process exits.
 */
public final class RaftNode implements Logs, Backups, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);
    private static final long WATCH_MILLIS = 100;
    private static final long TRANSFER_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Topology topology;
    private final LogProperties properties;
    private final ProcessEnd end;
    private final @Nullable Tls tls;
    private final List<GroupLog> groups;
    private final OwnReplica own;
    private final Membership membership;
    private final DiskSpace space;
    /** Has one thread per periodic task, so that a task that blocks on Ratis does not delay the others. */
    private final ScheduledExecutorService watch = Executors.newScheduledThreadPool(
            3, Thread.ofPlatform().name("assent-log-watch-", 0).daemon().factory());

    private final AtomicBoolean dead = new AtomicBoolean();
    private final AtomicBoolean closing = new AtomicBoolean();
    private @Nullable DataDirectory directory;
    private volatile @Nullable RaftServer server;
    /**
     * The {@link System#nanoTime} of the last attempt to transfer leadership, or 0. Used only by {@link #watchNode}.
     */
    private long transferredAt;

    /**
     * Creates a node without starting it.
     *
     * @param tls this node's certificate and the cluster's authority, or {@code null} to replicate without TLS
     */
    public RaftNode(
            Topology topology, LogProperties properties, ProcessEnd end, MeterRegistry meters, @Nullable Tls tls) {
        this.topology = topology;
        this.properties = properties;
        this.end = end;
        this.tls = tls;
        this.own = OwnReplica.of(topology, properties.marker());
        this.membership = new Membership(topology, properties);
        this.space = new DiskSpace(topology.dataDir(), properties.space());
        LogEntry.Origin origin = new LogEntry.Origin(own.id(), new SecureRandom().nextLong());
        this.groups = topology.hosted()
                .sorted(Comparator.comparingInt(Topology.Group::number))
                .map(group -> new GroupLog(group, origin, properties.append(), this, membership, meters))
                .toList();
    }

    @Override
    public List<Log> hosted() {
        return List.copyOf(groups);
    }

    /**
     * Returns whether this node has no data and joins its groups as a new replica. If so, its previous replica must be
     * removed from them before {@link #start}.
     */
    public boolean enters() {
        return own.enters();
    }

    /**
     * Returns whether this node has no data and restores its groups from backups. If so, no other node may be running.
     */
    public boolean restores() {
        return own.restores();
    }

    /** Returns whether logs existed before {@link #start}. A node without them is new or has lost its data. */
    public boolean hasData() {
        return own.hasData();
    }

    /** Returns the started groups of which this replica is not a member, according to its local state. */
    public List<Log> outside() {
        return groups.stream()
                .filter(group -> !group.isMember())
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
            directory = DataDirectory.open(topology, own, properties.marker());
            checkSpace();
            EngineStart start = new EngineStart(topology, own, properties, tls, this::engineCrashed);
            server = start.run(directory, groups);
            directory.mark();
            watch(this::watchGroups, Duration.ofMillis(WATCH_MILLIS));
            watch(this::watchNode, properties.space().checkInterval());
            if (properties.snapshot().interval().isPositive()) {
                watch(
                        () -> groups.forEach(Snapshots::takeInTime),
                        properties.snapshot().interval());
            }
            started = true;
        } finally {
            if (!started) {
                close();
            }
        }
    }

    private void checkSpace() {
        DiskSpace.Level level;
        try {
            level = space.look();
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
        groups.forEach(group -> group.accept(level == DiskSpace.Level.AMPLE));
    }

    private void watch(Runnable task, Duration interval) {
        long nanos = interval.toNanos();
        var unused = watch.scheduleWithFixedDelay(
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException e) {
                        LOG.error(
                                "A periodic check of the replicated log failed and will be retried in {}", interval, e);
                    }
                },
                nanos,
                nanos,
                TimeUnit.NANOSECONDS);
    }

    private void watchGroups() {
        long timeout = properties.append().timeout().toNanos();
        groups.forEach(group -> group.watch(timeout));
    }

    private void watchNode() {
        RaftServer present = server;
        if (present != null && present.getLifeCycleState().isClosingOrClosed()) {
            fail("The Raft server closed unexpectedly.", null);
        }
        for (GroupLog group : groups) {
            RaftServer.Division division = group.division();
            if (division != null && !division.getInfo().isAlive()) {
                failClosed(group.group().number());
            }
        }
        try {
            act(space.look());
        } catch (IOException e) {
            LOG.error("Failed to determine the free space of {}", topology.dataDir(), e);
        }
    }

    private void act(DiskSpace.Level level) {
        if (dead.get()) {
            return;
        }
        boolean ample = level == DiskSpace.Level.AMPLE;
        groups.stream().filter(group -> group.status().accepting() != ample).forEach(group -> {
            LOG.warn(
                    ample
                            ? "Disk space has recovered, accepting writes: group={} directory={}"
                            : "Disk space is low, rejecting writes: group={} directory={}",
                    group.group().number(),
                    topology.dataDir());
            group.accept(ample);
        });
        if (level == DiskSpace.Level.FULL) {
            fail("The disk of " + topology.dataDir() + " is full.", null);
        } else if (!ample && (transferredAt == 0 || System.nanoTime() - transferredAt > TRANSFER_PAUSE_NANOS)) {
            transferredAt = System.nanoTime();
            var unused = transferAll();
        }
    }

    @Override
    public Backup take(int group, long index) throws IOException {
        GroupLog hosted = groups.stream()
                .filter(log -> log.group().number() == group)
                .findFirst()
                .orElseThrow(() -> new IOException("This node does not host group " + group));
        return Snapshots.backUp(hosted, index);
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
        return CompletableFuture.allOf(groups.stream()
                .map(group -> membership.transfer(group, any -> true))
                .toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Transfers leadership, then closes the server within the close timeout. Pending appends are reported as rejected
     * or as having an unknown result.
     */
    @Override
    public void close() {
        if (!dead.get() && !closing.get()) {
            handOver();
        }
        closeAbruptly();
    }

    /** Closes the server without transferring leadership. */
    void closeAbruptly() {
        if (!closing.compareAndSet(false, true)) {
            return;
        }
        watch.shutdownNow();
        groups.forEach(GroupLog::close);
        closeEngine();
        if (directory != null) {
            directory.close();
        }
    }

    /** Closes the server on a separate thread, because Ratis can wait forever for one of its own threads. */
    private void closeEngine() {
        RaftServer present = server;
        if (present == null) {
            return;
        }
        Thread closer = Thread.ofPlatform().name("assent-log-close").daemon().start(() -> {
            try {
                present.close();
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
    private void engineCrashed(Thread thread, Throwable failure) {
        if (closing.get()) {
            LOG.debug("Raft thread {} failed during shutdown", thread.getName(), failure);
        } else {
            fail("Raft thread " + thread.getName() + " terminated with an exception.", failure);
        }
    }

    /**
     * Fails the node because Ratis has closed a group. Has no effect while the node is closing, when that is expected.
     */
    void failClosed(int group) {
        fail(
                "The Raft server closed group " + group + ". This happens when the other nodes have removed replica "
                        + own.id() + " from the group.",
                null);
    }

    /** Terminates the node after a fatal failure of the log or a group's runtime, so that another node can lead. */
    public void fail(String reason, @Nullable Throwable cause) {
        if (closing.get() || !dead.compareAndSet(false, true)) {
            return;
        }
        if (space.release()) {
            LOG.error("Deleted the ballast file so that the Raft vote can still be persisted");
        }
        groups.forEach(group -> group.accept(false));
        end.because(reason, cause);
    }
}
