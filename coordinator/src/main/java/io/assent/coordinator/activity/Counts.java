package io.assent.coordinator.activity;

import java.util.HashMap;
import java.util.Map;

/** Arithmetic on maps of counts, in which an absent key means zero. */
final class Counts {

    private Counts() {}

    static <K> Map<K, Long> sum(Map<K, Long> first, Map<K, Long> second) {
        Map<K, Long> sum = new HashMap<>(first);
        second.forEach((key, count) -> sum.merge(key, count, Long::sum));
        return Map.copyOf(sum);
    }

    /** Returns the amount by which each count has grown, omitting those that have not. */
    static <K> Map<K, Long> increase(Map<K, Long> earlier, Map<K, Long> later) {
        Map<K, Long> increase = new HashMap<>();
        later.forEach((key, count) -> increase.put(key, count - earlier.getOrDefault(key, 0L)));
        increase.values().removeIf(count -> count <= 0);
        return Map.copyOf(increase);
    }

    static long total(Map<?, Long> counts) {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }
}
