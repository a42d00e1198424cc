package io.assent.coordinator.capacity;

import io.assent.coordinator.leader.LeaderResponse.Shortage;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.raft.RaftNode;
import io.assent.coordinator.routing.HostedGroups;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** Periodically checks this node's heap and the disk space of its groups, and updates the {@link Shortages}. */
@Component
final class CapacityMonitor implements DisposableBean {

    private static final Logger LOG = LoggerFactory.getLogger(CapacityMonitor.class);
    private static final long CHECK_MILLIS = 100;
    private static final long PEER_MILLIS = 2_000;
    private static final long HANDOVER_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final String self;
    private final HostedGroups groups;
    private final RaftNode node;
    private final PeerDisks peers;
    private final Shortages shortages;
    private final HeapMonitor heap;

    /** Has a second thread, so that a concurrent collection does not delay the disk checks. */
    private final ScheduledExecutorService scheduler = Executors.newScheduledThreadPool(
            2, Thread.ofPlatform().name("assent-capacity-", 0).daemon().factory());

    private long nextHandoverAt = System.nanoTime();
    private Set<String> lowAtLastHandover = Set.of();

    CapacityMonitor(HostedGroups groups, RaftNode node, PeerDisks peers, Shortages shortages, HeapMonitor heap) {
        this.self = peers.self();
        this.groups = groups;
        this.node = node;
        this.peers = peers;
        this.shortages = shortages;
        this.heap = heap;
    }

    @EventListener(ApplicationStartedEvent.class)
    void start() {
        schedule(heap::check, CHECK_MILLIS);
        schedule(this::checkDisks, CHECK_MILLIS);
        schedule(peers::refresh, PEER_MILLIS);
    }

    private void schedule(Runnable check, long intervalMillis) {
        Runnable guarded = () -> {
            try {
                check.run();
            } catch (RuntimeException | OutOfMemoryError e) {
                // An exception would cancel the task, and a shortage would then never end.
                LOG.error("A check of the heap or the disk space failed and will be retried", e);
            }
        };
        var _ = scheduler.scheduleWithFixedDelay(guarded, 0, intervalMillis, TimeUnit.MILLISECONDS);
    }

    private void checkDisks() {
        Set<String> low = new HashSet<>(peers.low());
        if (!node.hasDiskRoom()) {
            low.add(self);
            handOver(low);
        }
        Map<Integer, Shortage> byGroup = new HashMap<>();
        for (Log log : low.isEmpty() ? List.<Log>of() : node.hosted()) {
            List<String> blockers = blockers(log, low);
            if (!blockers.isEmpty()) {
                String nodes = (blockers.size() == 1 ? "node " : "nodes ") + String.join(", ", blockers);
                byGroup.put(
                        log.state().group(),
                        new Shortage("disk space", "the free space on " + nodes + " is below the reserve"));
            }
        }
        shortages.setDisk(byGroup);
    }

    /** Transfers leadership to nodes that have room. A node that is low too would only transfer it again. */
    private void handOver(Set<String> low) {
        long now = System.nanoTime();
        if (now - nextHandoverAt < 0 && low.equals(lowAtLastHandover)) {
            return;
        }
        lowAtLastHandover = low;
        nextHandoverAt = now + HANDOVER_PAUSE_NANOS;
        for (Log log : node.hosted()) {
            List<String> eligible = log.status().replicas().stream()
                    .filter(replica -> !low.contains(replica.node()))
                    .flatMap(replica -> Stream.ofNullable(replica.id()))
                    .toList();
            groups.group(log.state().group()).ifPresent(group -> group.handOver(eligible::contains));
        }
    }

    /** Only a leader knows which members respond. A follower's own shortage applies as soon as it is elected. */
    private List<String> blockers(Log log, Set<String> low) {
        if (log.leadership().ready()) {
            return DiskQuorum.blockers(log.status().replicas(), low);
        }
        return low.contains(self) ? List.of(self) : List.of();
    }

    @Override
    public void destroy() {
        scheduler.shutdownNow();
    }
}
