package io.assent.coordinator.capacity;

import io.assent.coordinator.leader.HeapRoom;
import io.assent.coordinator.leader.LeaderResponse.Shortage;
import io.assent.coordinator.routing.NodeProperties;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/** Reports the findings of the {@link HeapGuard} to the {@link Shortages}, to the metrics and to the HTTP server. */
@Component
final class HeapMonitor implements HeapRoom {

    private static final Logger LOG = LoggerFactory.getLogger(HeapMonitor.class);
    private static final long MB = 1024 * 1024;

    private final boolean enabled;
    private final String self;
    private final Shortages shortages;
    private final HeapGuard guard;

    HeapMonitor(CapacityProperties properties, NodeProperties node, Shortages shortages, MeterRegistry meters) {
        this.enabled = properties.checkHeap();
        this.self = node.id();
        this.shortages = shortages;
        JvmHeap heap = new JvmHeap();
        guard = new HeapGuard(heap, System::nanoTime);
        Gauge.builder("assent.heap.used", heap::usedAfterCollection)
                .description("Heap in use after the latest garbage collection of each generation")
                .baseUnit("bytes")
                .register(meters);
        Gauge.builder("assent.heap.limit", guard::limit)
                .description("Live data in the heap above which new transactions are rejected")
                .baseUnit("bytes")
                .register(meters);
    }

    @Override
    public boolean fits(long bytes) {
        return !enabled || guard.fits(bytes);
    }

    @Override
    public boolean isAtMost(int percent) {
        return !enabled || guard.isAtMost(percent);
    }

    @Override
    public void detectShortage() {
        if (enabled && !shortages.hasHeapShortage() && guard.recentSurvivors() > guard.limit()) {
            check();
        }
    }

    /** Updates the shortage. Must be called periodically. */
    synchronized void check() {
        if (!enabled) {
            return;
        }
        boolean isShort = guard.check();
        shortages.setRoomLacking(guard.hasLackedRoom());
        if (isShort == shortages.hasHeapShortage()) {
            return;
        }
        long limit = guard.limit() / MB;
        if (isShort) {
            shortages.setHeap(new Shortage(
                    "heap memory", "the live data on node " + self + " has exceeded its limit of " + limit + " MB"));
            LOG.warn("Heap is low, rejecting new transactions: limit={}MB", limit);
        } else {
            shortages.setHeap(null);
            LOG.warn("Heap has recovered, accepting new transactions: limit={}MB", limit);
        }
    }
}
