package io.assent.coordinator.leader;

import io.assent.coordinator.leader.Timeline.Event;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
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
    static final int MOST_BYTES = 8_192;

    private static final List<Timeline.Type> TYPES = List.of(Timeline.Type.values());
    private static final int LONGEST_EVENT = 1 + 3 * 5;

    private long start;

    // Volatile, so that a reader that sees a grown array also sees the contents copied into it.
    private volatile byte[] events = new byte[48];
    private volatile @Nullable String[] words = new String[4];
    private int wordCount;
    private int size;
    private boolean full;

    /** The offset up to which {@link #readNew} has returned events. */
    private int told;

    /** The number of event bytes that readers may access. Written last and read first, which publishes the data. */
    private volatile int published;

    /** A read position in the encoded events. */
    private static final class Cursor {
        private final byte[] bytes;
        private int at;

        Cursor(byte[] bytes) {
            this.bytes = bytes;
        }

        Timeline.Type type() {
            return TYPES.get(bytes[at++]);
        }

        int number() {
            int value = 0;
            for (int shift = 0; ; shift += 7) {
                byte part = bytes[at++];
                value |= (part & 0x7f) << shift;
                if (part >= 0) {
                    return value;
                }
            }
        }
    }

    /** Records an event. If the size limit has been reached, drops the event and marks the timeline incomplete. */
    void add(long now, Timeline.Type type, @Nullable String branch, @Nullable String detail) {
        if (size + LONGEST_EVENT > MOST_BYTES) {
            full = true;
            return;
        }
        int branchAt = branch == null ? 0 : placeOf(branch);
        append(now, type, branchAt, detail == null ? 0 : placeOf(detail));
    }

    /** Records a failed delivery attempt. If the branch's last event is also a retry, only its error is replaced. */
    void addRetry(long now, String branch, String error) {
        int branchAt = placeOf(branch);
        int last = detailOfLastRetry(branchAt);
        if (last > 0) {
            words[last - 1] = error;
            published = size;
        } else if (size + LONGEST_EVENT > MOST_BYTES) {
            full = true;
        } else {
            // The error gets its own slot in the string table, because the next error overwrites it.
            append(now, Timeline.Type.RETRIED, branchAt, addWord(error));
        }
    }

    private void append(long now, Timeline.Type type, int branchAt, int detailAt) {
        if (size == 0) {
            start = now;
        }
        if (size + LONGEST_EVENT > events.length) {
            events = Arrays.copyOf(events, 2 * events.length);
        }
        byte[] bytes = events;
        bytes[size++] = (byte) TYPES.indexOf(type);
        write(bytes, (int) Math.min(Integer.MAX_VALUE, Math.max(0, now - start)));
        write(bytes, branchAt);
        write(bytes, detailAt);
        published = size;
    }

    private void write(byte[] bytes, int value) {
        int rest = value;
        while (rest > 0x7f) {
            bytes[size++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[size++] = (byte) rest;
    }

    private int placeOf(String word) {
        for (int i = 0; i < wordCount; i++) {
            if (word.equals(words[i])) {
                return i + 1;
            }
        }
        return addWord(word);
    }

    private int addWord(String word) {
        if (wordCount == words.length) {
            words = Arrays.copyOf(words, 2 * words.length);
        }
        words[wordCount++] = word;
        return wordCount;
    }

    /** Returns the string table position of the detail if the branch's last event is a retry, otherwise 0. */
    private int detailOfLastRetry(int branch) {
        Cursor cursor = new Cursor(events);
        int found = 0;
        while (cursor.at < size) {
            Timeline.Type type = cursor.type();
            int unused = cursor.number();
            boolean same = cursor.number() == branch;
            int detail = cursor.number();
            if (same) {
                found = type == Timeline.Type.RETRIED ? detail : 0;
            }
        }
        return found;
    }

    /** Returns the events recorded so far. May be called on any thread. */
    Timeline read() {
        List<Event> read = read(0, published);
        boolean whole = !full && !read.isEmpty() && read.getFirst().type() == Timeline.Type.BEGUN;
        return new Timeline(read, whole);
    }

    /** Returns the events recorded since the previous call. Must be called on the event loop. */
    List<Event> readNew() {
        List<Event> read = read(told, size);
        told = size;
        return read;
    }

    private List<Event> read(int from, int end) {
        Cursor cursor = new Cursor(events);
        cursor.at = from;
        @Nullable String[] texts = words;
        List<Event> read = new ArrayList<>();
        while (cursor.at < end) {
            Timeline.Type type = cursor.type();
            long at = start + cursor.number();
            read.add(new Event(at, type, word(texts, cursor.number()), word(texts, cursor.number())));
        }
        return read;
    }

    private static @Nullable String word(@Nullable String[] texts, int place) {
        return place == 0 ? null : texts[place - 1];
    }
}
