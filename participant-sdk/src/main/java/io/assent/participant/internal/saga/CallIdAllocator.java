package io.assent.participant.internal.saga;

import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.UUID;

/**
 * Assigns IDs to the outgoing requests of one context. A request gets the ID of an earlier one only if it is equal and
 * that one has failed, which makes it a retry. The IDs derive from that of the incoming request, so they are the same
 * when any instance handles a retry of it. This class is thread-safe.
 */
final class CallIdAllocator {

    /** The number of different requests that are remembered. A retry of an older one gets a new ID. */
    static final int LIMIT = 1_024;

    private final SequencedMap<String, EqualRequests> recent = new LinkedHashMap<>();
    private long evictions;

    /** {@code taken} has a bit for each of the requests that has not failed. */
    private record EqualRequests(long generation, BitSet taken) {}

    /** An ID that one request holds until it is released. */
    record AssignedId(String id, Runnable onRelease) {

        /** Passes the ID on to the next equal request, which then counts as a retry. */
        void release() {
            onRelease.run();
        }
    }

    /** Returns a digest of the text, in the form of an ID. */
    static String digest(String text) {
        return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString();
    }

    synchronized AssignedId acquire(String request) {
        String key = digest(request);
        EqualRequests equal = recent.computeIfAbsent(key, _ -> new EqualRequests(evictions, new BitSet()));
        if (recent.size() > LIMIT) {
            recent.pollFirstEntry();
            evictions++;
        }
        int position = equal.taken().nextClearBit(0);
        equal.taken().set(position);
        return new AssignedId(digest(key + " " + equal.generation() + " " + position), () -> release(equal, position));
    }

    private synchronized void release(EqualRequests equal, int position) {
        equal.taken().clear(position);
    }
}
