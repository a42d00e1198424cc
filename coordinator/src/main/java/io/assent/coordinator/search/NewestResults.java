package io.assent.coordinator.search;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Collects the newest matching items, up to a limit. Items that are too old to qualify are not evaluated, which keeps a
 * scan of a hundred thousand transactions cheap.
 */
final class NewestResults<T> {

    private final int limit;
    private final @Nullable Position after;
    private final PriorityQueue<Entry<T>> oldestFirst = new PriorityQueue<>(
            Comparator.comparing((Entry<T> entry) -> entry.position()).reversed());
    private final Set<Position> collected = new HashSet<>();
    private final ToLongFunction<T> sizeOf;
    private final LongConsumer reservation;
    private long bytes;
    private long reservedBytes;
    private boolean more;

    private record Entry<T>(Position position, T item) {}

    /**
     * Creates an empty collector.
     *
     * @param after the cursor after which items qualify, or null to start with the newest
     */
    NewestResults(int limit, @Nullable Position after) {
        this(limit, after, item -> 0, bytes -> {});
    }

    /**
     * Creates an empty collector that reserves the memory of its items.
     *
     * @param reservation receives the further bytes whenever the items are larger than ever before, and may throw
     */
    NewestResults(int limit, @Nullable Position after, ToLongFunction<T> sizeOf, LongConsumer reservation) {
        this.sizeOf = sizeOf;
        this.reservation = reservation;
        this.limit = limit;
        this.after = after;
    }

    /**
     * Offers an item, and evaluates it only if its position qualifies and is not already in the result.
     *
     * @param evaluator supplies the item, or null if it does not match
     */
    void offer(Position position, Supplier<@Nullable T> evaluator) {
        boolean afterCursor = after == null || position.isOlderThan(after);
        boolean tooOld = more && position.isOlderThan(oldestFirst.element().position());
        if (!afterCursor || tooOld || collected.contains(position)) {
            return;
        }
        T item = evaluator.get();
        if (item == null) {
            return;
        }
        oldestFirst.add(new Entry<>(position, item));
        collected.add(position);
        bytes += sizeOf.applyAsLong(item);
        if (oldestFirst.size() > limit) {
            more = true;
            Entry<T> oldest = oldestFirst.remove();
            collected.remove(oldest.position());
            bytes -= sizeOf.applyAsLong(oldest.item());
        }
        if (bytes > reservedBytes) {
            reservation.accept(bytes - reservedBytes);
            reservedBytes = bytes;
        }
    }

    /** Returns whether an item with this begin time could still enter the result or show that there are more. */
    boolean canAccept(long bornAt) {
        return !more || bornAt >= oldestFirst.element().position().bornAt();
    }

    /** Returns whether more items matched than the limit allows. */
    boolean hasMore() {
        return more;
    }

    /** Returns the collected items, newest first. */
    List<T> newestFirst() {
        return oldestFirst.stream()
                .sorted(Comparator.comparing(Entry::position))
                .map(Entry::item)
                .toList();
    }
}
