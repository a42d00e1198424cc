package io.assent.coordinator.engine;

import io.assent.coordinator.cluster.failover.FailoverWatch;
import io.assent.coordinator.cluster.membership.ReplicaJoiner;
import io.assent.coordinator.cluster.scaling.CatalogTasks;
import io.assent.coordinator.cluster.version.VersionTask;
import io.assent.coordinator.leader.GroupRuntime;
import io.assent.coordinator.paxos.network.HostedAcceptors;
import io.assent.coordinator.raft.MarkerVersion;
import io.assent.coordinator.raft.RaftNode;
import io.assent.coordinator.routing.HostedGroups;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;

/**
 * Starts the engine before the web server and stops it afterwards, so that no request reaches a node without one.
 *
 * <p>The startup order is the groups' event loops, the logs that they listen to, and then the acceptors, which must
 * match those recorded in the logs. The shutdown order is the event loops, the acceptors, and then the logs.
 *
 * <p>A node that other nodes know to have lost its data fails to start, unless it joins as a new replica or restores
 * the groups. A restore is the exception to the order above: it needs grants, which arrive over HTTP, so the engine
 * starts after the web server. Until then the node has no leader and is not ready.
 */
final class EngineLifecycle implements SmartLifecycle, ApplicationRunner {

    private static final int BEFORE_THE_WEB_SERVER = WebServerApplicationContext.START_STOP_LIFECYCLE_PHASE - 1_024;

    private final RaftNode node;
    private final HostedGroups groups;
    private final HostedAcceptors acceptors;
    private final ReplicaJoiner joining;
    private final MarkerVersion storedVersion;
    private final Tasks tasks;
    private volatile boolean running;
    private volatile boolean awaitsGrants;

    /** The background tasks that need running logs. */
    record Tasks(VersionTask version, CatalogTasks catalog, FailoverWatch failover) {}

    EngineLifecycle(
            RaftNode node,
            HostedGroups groups,
            HostedAcceptors acceptors,
            ReplicaJoiner joining,
            MarkerVersion storedVersion,
            Tasks tasks) {
        this.node = node;
        this.acceptors = acceptors;
        this.joining = joining;
        this.storedVersion = storedVersion;
        this.tasks = tasks;
        this.groups = groups;
    }

    @Override
    public void start() {
        if (node.enters()) {
            joining.leave();
        } else {
            if (node.restores()) {
                node.checkBackups();
                awaitsGrants = !joining.beginRestore();
            } else if (!node.hasData()) {
                joining.failIfDataIsLost();
            }
            acceptors.failIfDataIsLost();
        }
        if (!awaitsGrants) {
            startEngine();
        }
        running = true;
    }

    /** Completes a restore that waits for grants. Unlike {@link #start}, this method does not delay a shutdown. */
    @Override
    public void run(ApplicationArguments arguments) {
        if (awaitsGrants) {
            joining.awaitGrants(this::isRunning);
            synchronized (this) {
                if (running) {
                    startEngine();
                }
            }
        }
    }

    private void startEngine() {
        runtimes().forEach(runtime -> runtime.start(node::fail));
        node.start();
        try {
            storedVersion.open();
            joining.enter(node::outside);
            acceptors.start();
        } catch (RuntimeException e) {
            stop();
            throw e;
        }
        tasks.version().start();
        tasks.catalog().start();
        tasks.failover().start();
    }

    private Stream<GroupRuntime> runtimes() {
        return groups.all().stream().map(GroupRuntime.class::cast);
    }

    /**
     * Drains the groups and transfers their leadership as the first step of a shutdown. The web server still accepts
     * the requests that finish open transactions, and then waits for those that it has forwarded to the new leaders.
     */
    @EventListener(ContextClosedEvent.class)
    void handOver() {
        if (!node.hasFailed()) {
            runtimes().map(GroupRuntime::drain).toList().forEach(CompletableFuture::join);
        }
        node.handOver();
    }

    @Override
    public synchronized void stop() {
        tasks.failover().stop();
        tasks.catalog().close();
        tasks.version().close();
        runtimes().forEach(GroupRuntime::close);
        acceptors.close();
        node.close();
        running = false;
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public int getPhase() {
        return BEFORE_THE_WEB_SERVER;
    }
}
