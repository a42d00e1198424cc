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
 * The engine of this node: one server with a replica of each hosted group. It is started after its groups have their
 * listeners, and closed before the process ends.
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
    /** A thread for each task, so that none waits for another one that waits for the engine. */
    private final ScheduledExecutorService watch = Executors.newScheduledThreadPool(
            3, Thread.ofPlatform().name("assent-log-watch-", 0).daemon().factory());

    private final AtomicBoolean dead = new AtomicBoolean();
    private final AtomicBoolean closing = new AtomicBoolean();
    private @Nullable DataDirectory directory;
    private volatile @Nullable RaftServer server;
    /** Of {@link #watchNode} only: {@link System#nanoTime} of the last attempt to lead no more, 0 for never. */
    private long transferredAt;

    /**
     * A node that is not started.
     *
     * @param tls certificate of this node and authority of all, or null to replicate without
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
     * Whether this node has no data and is to come into its groups as a new replica: then whatever it was there before
     * has to leave them before {@link #start}.
     */
    public boolean enters() {
        return own.enters();
    }

    /** Whether this node has no data and is to found its groups anew from backups: then no other node may run. */
    public boolean restores() {
        return own.restores();
    }

    /** Whether there were logs here before {@link #start}; a node without has never started, or has lost them. */
    public boolean hasData() {
        return own.hasData();
    }

    /** The started groups of which this replica is not a member, as far as it knows. */
    public List<Log> outside() {
        return groups.stream()
                .filter(group -> !group.isMember())
                .map(Log.class::cast)
                .toList();
    }

    /**
     * Opens the data and joins the cluster.
     *
     * @throws StartupRefusedException when that cannot or must not be; nothing is left open then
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
                    "The free space of " + topology.dataDir() + " cannot be read.", "Check the volume.", e);
        }
        if (level == DiskSpace.Level.FULL) {
            throw new StartupRefusedException(
                    "The disk of " + topology.dataDir() + " is full.",
                    "Make room on it: at least " + properties.space().low() + " bytes. Do not delete anything in the"
                            + " directory itself.");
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
                        LOG.error("Watching the log failed, tries again in {}", interval, e);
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
            fail("The engine of the replicated log closed itself.", null);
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
            LOG.error("The free space of {} cannot be read", topology.dataDir(), e);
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
                            ? "group={} takes batches: the disk of {} has enough room"
                            : "group={} refuses batches: the disk of {} has little room",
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
                .orElseThrow(() -> new IOException("The log of group " + group + " does not run here"));
        return Snapshots.backUp(hosted, index);
    }

    /** Hands the leadership of every led group to another node, within the transfer timeout; where there is one. */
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

    /** Hands over, then closes the engine, within the close timeout; what is under way is refused or unknown. */
    @Override
    public void close() {
        if (!dead.get() && !closing.get()) {
            handOver();
        }
        closeAbruptly();
    }

    /** Closes the engine without a word to the other nodes. */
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

    /** On a thread of its own: closing the engine can wait for ever for one of its threads. */
    private void closeEngine() {
        RaftServer present = server;
        if (present == null) {
            return;
        }
        Thread closer = Thread.ofPlatform().name("assent-log-close").daemon().start(() -> {
            try {
                present.close();
            } catch (IOException e) {
                LOG.warn("The engine did not close well", e);
            }
        });
        try {
            closer.join(properties.closeTimeout());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (closer.isAlive()) {
            LOG.warn(
                    "The engine did not close within {}; what it had acknowledged is on the disk",
                    properties.closeTimeout());
        }
    }

    /** Such a thread does something that nobody else does: without it the node is half dead and does not know it. */
    private void engineCrashed(Thread thread, Throwable failure) {
        if (closing.get()) {
            LOG.debug("Thread {} of the engine ended while it was closed", thread.getName(), failure);
        } else {
            fail("Thread " + thread.getName() + " of the engine ended with an exception.", failure);
        }
    }

    /** The engine closed a group; on purpose when the node is closing. */
    void failClosed(int group) {
        fail(
                "The engine closed group " + group + ", as it does when the other nodes have taken this replica, "
                        + own.id() + ", out of it.",
                null);
    }

    /** The log, or whoever leads with it, cannot go on: the node ends, so that another one leads. */
    public void fail(String reason, @Nullable Throwable cause) {
        if (closing.get() || !dead.compareAndSet(false, true)) {
            return;
        }
        if (space.release()) {
            LOG.error("The ballast is released, so that the vote can still be written");
        }
        groups.forEach(group -> group.accept(false));
        end.because(reason, cause);
    }
}
