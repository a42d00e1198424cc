package io.assent.protocol.state;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Assigns each hash slot of the idempotency keys to a group (D2).
 *
 * @param ranges ascending ranges that cover every slot once
 */
public record SlotTable(List<Range> ranges) {

    /** Consecutive slots of one group. */
    public record Range(SlotRange slots, int group) {}

    /**
     * Sorts the ranges and joins adjacent ones of the same group.
     *
     * @throws IllegalArgumentException if a slot has no owner or two
     */
    public SlotTable {
        List<Range> joined = new ArrayList<>();
        int next = 0;
        for (Range range : ranges.stream()
                .sorted(Comparator.comparingInt(each -> each.slots().from()))
                .toList()) {
            int from = range.slots().from();
            if (from != next) {
                throw new IllegalArgumentException(
                        "slot " + Math.min(from, next) + (from < next ? " has two owners" : " has no owner"));
            }
            if (!joined.isEmpty() && joined.getLast().group() == range.group()) {
                from = joined.removeLast().slots().from();
            }
            joined.add(new Range(new SlotRange(from, range.slots().to()), range.group()));
            next = range.slots().to() + 1;
        }
        if (next != SlotRange.SLOTS) {
            throw new IllegalArgumentException("slot " + next + " has no owner");
        }
        ranges = List.copyOf(joined);
    }

    /** Returns the table of a new cluster, in which each group has one range of about the same size. */
    public static SlotTable even(int groups) {
        return new SlotTable(IntStream.range(0, groups)
                .mapToObj(group -> new Range(
                        new SlotRange(group * SlotRange.SLOTS / groups, (group + 1) * SlotRange.SLOTS / groups - 1),
                        group))
                .toList());
    }

    public int ownerOf(int slot) {
        int low = 0;
        int high = ranges.size() - 1;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (ranges.get(middle).slots().to() < slot) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return ranges.get(low).group();
    }

    /** Returns the slots of a group in ascending order. */
    public List<SlotRange> slotsOf(int group) {
        return ranges.stream()
                .filter(range -> range.group() == group)
                .map(Range::slots)
                .toList();
    }

    /** Returns the number of slots of each group, by group number. */
    public int[] counts(int groups) {
        int[] counts = new int[groups];
        ranges.forEach(range -> counts[range.group()] += range.slots().size());
        return counts;
    }

    /** Returns a table in which the given group owns the given slots. */
    public SlotTable assign(SlotRange slots, int group) {
        List<Range> next = new ArrayList<>(List.of(new Range(slots, group)));
        ranges.forEach(range -> range.slots().minus(slots).forEach(rest -> next.add(new Range(rest, range.group()))));
        return new SlotTable(next);
    }
}
