package io.assent.coordinator.capacity;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.Comparator;
import java.util.List;
import javax.management.JMException;
import javax.management.ObjectName;

/** Reads the heap of this JVM through its memory pools, under any collector. */
final class JvmHeap implements Heap {

    private final List<MemoryPoolMXBean> pools = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .toList();

    /** The old generation, or the only pool. Both generations of ZGC report the size of the whole heap. */
    private final MemoryPoolMXBean old = pools.stream()
            .max(Comparator.comparingLong(
                            (MemoryPoolMXBean pool) -> pool.getUsage().getMax())
                    .thenComparing(pool -> pool.getName().contains("Old")))
            .orElseThrow();

    /**
     * Returns the maximum size of the old generation. The serial and parallel collectors give it two thirds of the
     * heap, and run only full collections once it has overflowed.
     */
    @Override
    public long capacity() {
        long max = old.getUsage().getMax();
        return max > 0 ? max : Runtime.getRuntime().maxMemory();
    }

    @Override
    public long size() {
        return Runtime.getRuntime().maxMemory();
    }

    @Override
    public long survivors() {
        return pools.stream()
                .mapToLong(pool -> pool.equals(old) ? pool.getUsage().getUsed() : usedAfterCollection(pool))
                .sum();
    }

    /** Returns the sum of what each pool held after its latest collection. */
    long usedAfterCollection() {
        return pools.stream().mapToLong(JvmHeap::usedAfterCollection).sum();
    }

    private static long usedAfterCollection(MemoryPoolMXBean pool) {
        long used = pool.getUsage().getUsed();
        MemoryUsage collected = pool.getCollectionUsage();
        return collected == null ? used : Math.min(used, collected.getUsed());
    }

    /** Runs the diagnostic command GC.run, because {@code -XX:+DisableExplicitGC} turns {@link System#gc} off. */
    @Override
    public long collect() {
        try {
            ManagementFactory.getPlatformMBeanServer()
                    .invoke(new ObjectName("com.sun.management:type=DiagnosticCommand"), "gcRun", null, null);
        } catch (JMException e) {
            System.gc(); // This JVM has no diagnostic commands.
        }
        return survivors();
    }
}
