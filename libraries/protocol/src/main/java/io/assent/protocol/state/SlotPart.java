package io.assent.protocol.state;

import org.jspecify.annotations.Nullable;

/**
 * The slots that a move transfers in one step. Parts are ordered by epoch, and within a move by slot.
 *
 * @param epoch the epoch of the {@linkplain Catalog.SlotMove move}
 */
public record SlotPart(long epoch, SlotRange slots) {

    /** Returns whether this part comes after another one, or the other one is null. */
    public boolean isAfter(@Nullable SlotPart other) {
        return other == null || epoch > other.epoch || (epoch == other.epoch && slots.from() > other.slots.to());
    }
}
