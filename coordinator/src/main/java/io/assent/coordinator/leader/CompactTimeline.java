package io.assent.coordinator.leader;

import io.assent.coordinator.leader.Timeline.Event;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Stores the in-memory timeline of one transaction in about five bytes per event, because a leader holds hundreds of
 * thousands of timelines. The event loop writes and any thread may read, without locking.
 *
 * <p>An event is encoded as a one-byte type followed by three variable-length integers: the milliseconds since the
 * first event, and the positions of the branch and the detail in a string table (starting at 1; 0 means none). Most of
 * those strings are instances that the transaction already references.
 */
final class CompactTimeline {

    /** Room for about 1,600 events. A transaction with 128 branches, the default maximum, produces about 900. */
    static final int MAX_BYTES = 8_192;

    private static final List<Timeline.Type> TYPES = List.of(Timeline.Type.values());
    private static final int MAX_EVENT_BYTES = 1 + 3 * 5;

    private long start;

    // Volatile, so that a reader that sees a grown array also sees the contents copied into it.
    private volatile byte[] events = new byte[48];
    private volatile @Nullable String[] strings = new String[4];
    private int stringCount;
    private int size;
    private boolean truncated;

    /** The offset up to which {@link #readNew} has returned events. */
    private int streamedOffset;

    /** The number of event bytes that readers may access. Written last and read first, which publishes the data. */
    private volatile int published;

    /** Records an event. If the size limit has been reached, drops the event and marks the timeline incomplete. */
    void add(long now, Timeline.Type type, @Nullable String branch, @Nullable String detail) {
        if (size + MAX_EVENT_BYTES > MAX_BYTES) {
            truncated = true;
            return;
        }
        int branchIndex = branch == null ? 0 : intern(branch);
        append(now, type, branchIndex, detail == null ? 0 : intern(detail));
    }

    /** Records a failed delivery attempt. If the branch's last event is also a retry, only its error is replaced. */
    void addRetry(long now, String branch, String error) {
        int branchIndex = intern(branch);
        int last = detailOfLastRetry(branchIndex);
        if (last > 0) {
            strings[last - 1] = error;
            published = size;
        } else if (size + MAX_EVENT_BYTES > MAX_BYTES) {
            truncated = true;
        } else {
            // The error gets its own slot in the string table, because the next error overwrites it.
            append(now, Timeline.Type.RETRIED, branchIndex, addString(error));
        }
    }

    private void append(long now, Timeline.Type type, int branchIndex, int detailIndex) {
        if (size == 0) {
            start = now;
        }
        if (size + MAX_EVENT_BYTES > events.length) {
            events = Arrays.copyOf(events, 2 * events.length);
        }
        byte[] bytes = events;
        bytes[size++] = (byte) TYPES.indexOf(type);
        IntConsumer out = part -> bytes[size++] = (byte) part;
        Varint.write(Math.clamp(now - start, 0, Integer.MAX_VALUE), out);
        Varint.write(branchIndex, out);
        Varint.write(detailIndex, out);
        published = size;
    }

    private int intern(String value) {
        for (int i = 0; i < stringCount; i++) {
            if (value.equals(strings[i])) {
                return i + 1;
            }
        }
        return addString(value);
    }

    private int addString(String value) {
        if (stringCount == strings.length) {
            strings = Arrays.copyOf(strings, 2 * strings.length);
        }
        strings[stringCount++] = value;
        return stringCount;
    }

    /** Returns the string table position of the detail if the branch's last event is a retry, otherwise 0. */
    private int detailOfLastRetry(int branch) {
        ByteBuffer in = ByteBuffer.wrap(events, 0, size);
        int detailIndex = 0;
        while (in.hasRemaining()) {
            Timeline.Type type = TYPES.get(in.get());
            Varint.read(in); // Skips the time.
            boolean same = Varint.read(in) == branch;
            int detail = (int) Varint.read(in);
            if (same) {
                detailIndex = type == Timeline.Type.RETRIED ? detail : 0;
            }
        }
        return detailIndex;
    }

    /** Returns the events recorded so far. May be called on any thread. */
    Timeline read() {
        List<Event> decoded = read(0, published);
        boolean complete =
                !truncated && !decoded.isEmpty() && decoded.getFirst().type() == Timeline.Type.BEGUN;
        return new Timeline(decoded, complete);
    }

    /** Returns the events recorded since the previous call. Must be called on the event loop. */
    List<Event> readNew() {
        List<Event> decoded = read(streamedOffset, size);
        streamedOffset = size;
        return decoded;
    }

    private List<Event> read(int from, int end) {
        ByteBuffer in = ByteBuffer.wrap(events, from, end - from);
        @Nullable String[] table = strings;
        List<Event> decoded = new ArrayList<>();
        while (in.hasRemaining()) {
            Timeline.Type type = TYPES.get(in.get());
            long at = start + Varint.read(in);
            decoded.add(new Event(at, type, readString(in, table), readString(in, table)));
        }
        return decoded;
    }

    private static @Nullable String readString(ByteBuffer in, @Nullable String[] table) {
        int position = (int) Varint.read(in);
        return position == 0 ? null : table[position - 1];
    }
}
