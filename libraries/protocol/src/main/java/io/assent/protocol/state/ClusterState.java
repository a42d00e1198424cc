package io.assent.protocol.state;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of a group's replicated state that changes when the cluster does (section 7 of the rules). Immutable.
 *
 * @param catalog the latest catalog; null in every group but group 0, and until the cluster's first change
 * @param placed the latest PLACEMENT record, or null
 * @param slots the slots that the group owns, or null if they are still those of its FOUNDED record
 * @param released the part that the group released last, or null
 * @param acquired the part that the group acquired last, or null
 * @param cursor the last key of an import in progress, or null
 * @param homes the horizons by which imported keys expire
 */
public record ClusterState(
        @Nullable Catalog catalog,
        LogRecord.@Nullable Placed placed,
        @Nullable List<SlotRange> slots,
        @Nullable SlotPart released,
        @Nullable SlotPart acquired,
        @Nullable Cursor cursor,
        HomeHorizons homes) {

    /** The state of a group in a cluster that has never changed. */
    public static final ClusterState INITIAL = new ClusterState(null, null, null, null, null, null, HomeHorizons.NONE);

    /** The position up to which the keys of a part have been imported without a gap. */
    public record Cursor(SlotPart part, String key) {}

    /** Returns whether the acceptor list of a new term may include a replica on the given node (E4). */
    public boolean admitsAcceptorOn(String node) {
        return placed == null || placed.nodes().contains(node);
    }

    /** Returns whether the group has acquired a part, even if it has released those slots again since. */
    public boolean hasAcquired(SlotPart part) {
        return !part.isAfter(acquired);
    }

    /** Returns whether a page has taken effect. */
    public boolean hasImported(LogRecord.Imported page) {
        return hasAcquired(page.part()) || (!page.last() && cursorAfter(page).equals(cursor));
    }

    /**
     * Returns the state after a record, and writes the keys that it imports.
     *
     * @param group the number of this group
     * @param owned the slots that the group owns now
     */
    ClusterState apply(LogRecord.OfCluster record, int group, List<SlotRange> owned, RetainedFacts facts) {
        return switch (record) {
            case LogRecord.CatalogChanged(Catalog next) ->
                next.epoch() == (catalog == null ? 1 : catalog.epoch() + 1)
                        ? new ClusterState(next, placed, slots, released, acquired, cursor, homes)
                        : this;
            case LogRecord.Placed next ->
                placed == null || next.epoch() > placed.epoch()
                        ? new ClusterState(catalog, next, slots, released, acquired, cursor, homes)
                        : this;
            case LogRecord.Released(SlotPart part) -> release(part, owned);
            case LogRecord.Imported page -> importPage(page, group, owned, facts);
            case LogRecord.HomesAdvanced(HomeHorizons reported) -> {
                HomeHorizons next = homes.advancedTo(reported.byGroup());
                facts.forgetImported(next);
                yield new ClusterState(catalog, placed, slots, released, acquired, cursor, next);
            }
        };
    }

    private ClusterState release(SlotPart part, List<SlotRange> owned) {
        List<SlotRange> rest = owned.stream()
                .flatMap(range -> range.minus(part.slots()).stream())
                .toList();
        boolean ownsAll = sizeOf(owned) - sizeOf(rest) == part.slots().size();
        return ownsAll && part.isAfter(released)
                ? new ClusterState(catalog, placed, rest, part, acquired, cursor, homes)
                : this;
    }

    private static int sizeOf(List<SlotRange> ranges) {
        return ranges.stream().mapToInt(SlotRange::size).sum();
    }

    private ClusterState importPage(LogRecord.Imported page, int group, List<SlotRange> owned, RetainedFacts facts) {
        String after = page.after();
        if (hasAcquired(page.part()) || (after != null && !new Cursor(page.part(), after).equals(cursor))) {
            return this;
        }
        // A group keeps the keys of its own transactions until they expire, wherever their slots are.
        List<SlotKey> foreign = page.keys().stream()
                .filter(key -> key.transaction().group() != group)
                .toList();
        HomeHorizons next = homes.including(
                foreign.stream().map(key -> key.transaction().group()).toList());
        facts.forgetImported(next);
        foreign.stream()
                .filter(key -> !next.hasExpired(key.transaction(), Horizon.NONE))
                .forEach(key -> facts.putKey(key.key(), new GroupState.KeyedBegin(key.transaction(), "")));
        return page.last()
                ? new ClusterState(catalog, placed, add(owned, page.part().slots()), released, page.part(), null, next)
                : new ClusterState(catalog, placed, slots, released, acquired, cursorAfter(page), next);
    }

    private static Cursor cursorAfter(LogRecord.Imported page) {
        return new Cursor(page.part(), page.keys().getLast().key());
    }

    /** Extends the last range if possible, so that the number of ranges depends on the moves and not on their parts. */
    private static List<SlotRange> add(List<SlotRange> owned, SlotRange added) {
        List<SlotRange> all = new ArrayList<>(owned);
        boolean continues = !all.isEmpty() && all.getLast().to() + 1 == added.from();
        all.add(continues ? new SlotRange(all.removeLast().from(), added.to()) : added);
        return List.copyOf(all);
    }

    /** Returns the state of a restored group, which keeps its slots and keys but has new nodes. */
    ClusterState restored(@Nullable Catalog next) {
        return new ClusterState(next, null, slots, null, null, null, homes);
    }
}
