package io.assent.coordinator.search;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects the newest matching items, up to a limit. Items that are too old to qualify are not evaluated, which keeps a
 * scan of a hundred thousand transactions cheap.
 */
final class Newest<T> {

    private final int limit;
    private final @Nullable Position after;
    private final PriorityQueue<Kept<T>> oldestFirst = new PriorityQueue<>(
            Comparator.comparing((Kept<T> kept) -> kept.position()).reversed());
    private final Set<Position> known = new HashSet<>();
    private boolean more;

    private record Kept<T>(Position position, T thing) {}

    /**
     * Creates an empty collector.
     *
     * @param after the cursor after which items qualify, or null to start with the newest
     */
    Newest(int limit, @Nullable Position after) {
        this.limit = limit;
        this.after = after;
    }

    /**
     * Offers an item, and evaluates it only if its position qualifies and is not already in the result.
     *
     * @param look supplies the item, or null if it does not match
     */
    void offer(Position position, Supplier<@Nullable T> look) {
        boolean counts = after == null || position.compareTo(after) > 0;
        boolean tooOld = more && position.compareTo(oldestFirst.element().position()) > 0;
        if (!counts || tooOld || known.contains(position)) {
            return;
        }
        T thing = look.get();
        if (thing == null) {
            return;
        }
        oldestFirst.add(new Kept<>(position, thing));
        known.add(position);
        if (oldestFirst.size() > limit) {
            more = true;
            known.remove(oldestFirst.remove().position());
        }
    }

    /** Returns whether an item with this begin time could still enter the result or show that there are more. */
    boolean wants(long bornAt) {
        return !more || bornAt >= oldestFirst.element().position().bornAt();
    }

    /** Returns whether more items matched than the limit allows. */
    boolean hasMore() {
        return more;
    }

    /** Returns the collected items, newest first. */
    List<T> newestFirst() {
        return oldestFirst.stream()
                .sorted(Comparator.comparing(Kept::position))
                .map(Kept::thing)
                .toList();
    }
}
