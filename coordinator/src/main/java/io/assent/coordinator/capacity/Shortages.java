package io.assent.coordinator.capacity;

import io.assent.coordinator.leader.Capacity;
import io.assent.coordinator.leader.LeaderResponse.Shortage;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/** The current shortages of this node. {@link CapacityMonitor} updates them, and the groups' leaders read them. */
@Component
final class Shortages implements Capacity {

    private static final String RESOURCE = "resource";
    private static final String HEAP = "heap";
    private static final String DISK = "disk";

    private final Counter heapRejections;
    private final Counter diskRejections;
    private volatile @Nullable Shortage heap;
    private volatile boolean roomLacking;
    private volatile Map<Integer, Shortage> diskByGroup = Map.of();

    Shortages(MeterRegistry meters) {
        heapRejections = rejections(meters, HEAP);
        diskRejections = rejections(meters, DISK);
        publish(meters, HEAP, this::hasHeapShortage);
        publish(meters, DISK, () -> !diskByGroup.isEmpty());
    }

    private static Counter rejections(MeterRegistry meters, String resource) {
        return Counter.builder("assent.shortage.rejections")
                .description("Begin requests rejected because the resource was short")
                .tag(RESOURCE, resource)
                .register(meters);
    }

    private static void publish(MeterRegistry meters, String resource, BooleanSupplier isShort) {
        Gauge.builder("assent.shortage", () -> isShort.getAsBoolean() ? 1 : 0)
                .description("1 while this node lacks the resource, or leads a group in which no majority has the"
                        + " disk space, otherwise 0")
                .tag(RESOURCE, resource)
                .register(meters);
    }

    void setHeap(@Nullable Shortage shortage) {
        heap = shortage;
    }

    boolean hasHeapShortage() {
        return heap != null;
    }

    /** Records whether requests have recently found no room beside the live data, which includes the caches. */
    void setRoomLacking(boolean lacking) {
        roomLacking = lacking;
    }

    void setDisk(Map<Integer, Shortage> byGroup) {
        diskByGroup = Map.copyOf(byGroup);
    }

    @Override
    public Optional<Shortage> admit(int group) {
        Shortage ofHeap = heap;
        Shortage shortage = ofHeap == null ? diskByGroup.get(group) : ofHeap;
        if (shortage != null) {
            (ofHeap == null ? diskRejections : heapRejections).increment();
        }
        return Optional.ofNullable(shortage);
    }

    @Override
    public boolean isHeapShort() {
        return heap != null || roomLacking;
    }
}
