package io.assent.protocol.cluster;

import io.assent.protocol.TransactionId;
import io.assent.protocol.state.Catalog.SlotMove;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.SlotKey;
import io.assent.protocol.state.SlotPart;
import io.assent.protocol.state.SlotRange;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Computes the records with which the source of a slot move hands over its slots (E6, E7).
 *
 * <p>The leader of the source repeats two steps. It sends the {@linkplain #page pages} of the part that it has
 * {@linkplain #released released} until the target has acquired that part, and then {@linkplain #nextRelease releases}
 * the next one. New keys in a part wait in between, so a part is small.
 *
 * @param state the applied state of the source
 * @param partSize the maximum number of keys in a part, unless a single slot has more
 * @param pageSize the maximum number of keys in a page
 */
public record SlotExport(SlotMove move, GroupState state, int partSize, int pageSize) {

    /** Lets a page fit into a log entry of 512 KB, however long its keys are. */
    private static final int MAX_PAGE_BYTES = 400 * 1024;

    /** Returns the part of this move that the source released last, or empty if it has released none. */
    public Optional<SlotPart> released() {
        return Optional.ofNullable(state.cluster().released()).filter(part -> part.epoch() == move.epoch());
    }

    /**
     * Returns the record that releases the slots after a part that the target has acquired, or empty if the move is
     * complete. That is also the case if the source has started a later move.
     *
     * @param acquired the result of {@link #released}, or null if that was empty
     */
    public Optional<LogRecord.Released> nextRelease(@Nullable SlotPart acquired) {
        int from = acquired == null ? move.slots().from() : acquired.slots().to() + 1;
        SlotPart latest = state.cluster().released();
        if (from > move.slots().to() || (latest != null && latest.epoch() > move.epoch())) {
            return Optional.empty();
        }
        List<SlotKey> keys = state.keys(new SlotRange(from, move.slots().to()), null, partSize);
        int to = keys.size() < partSize
                ? move.slots().to()
                : Math.max(from, SlotRange.slotOf(keys.getLast().key()) - 1);
        return Optional.of(new LogRecord.Released(new SlotPart(move.epoch(), new SlotRange(from, to))));
    }

    /**
     * Returns a page of a released part.
     *
     * @param after the last key of the previous page, or null for the first page
     */
    public LogRecord.Imported page(SlotPart part, @Nullable String after) {
        List<SlotKey> keys = state.keys(part.slots(), after, pageSize);
        int bytes = 0;
        for (int count = 0; count < keys.size(); count++) {
            bytes += Short.BYTES + keys.get(count).key().getBytes(StandardCharsets.UTF_8).length + TransactionId.LENGTH;
            if (bytes > MAX_PAGE_BYTES) {
                return new LogRecord.Imported(part, after, keys.subList(0, count), false);
            }
        }
        return new LogRecord.Imported(part, after, keys, keys.size() < pageSize);
    }
}
