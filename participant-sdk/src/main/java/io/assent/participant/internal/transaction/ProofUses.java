package io.assent.participant.internal.transaction;

import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.SequencedSet;

/**
 * Remembers the latest calls to which this instance has responded without enlisting, and those whose proofs are revoked.
 * Nearly every call is added and few are looked up, so the calls are kept in a ring. This class is thread-safe.
 */
final class ProofUses {

    private final long[] calls;
    private final long[] times;
    private final SequencedSet<Long> revoked = new LinkedHashSet<>();
    private long count;

    /** Creates an instance that remembers this many calls of each kind. */
    ProofUses(int capacity) {
        calls = new long[capacity];
        times = new long[capacity];
    }

    /** Records that a response relies on the call's proof, or returns false if that is revoked. */
    synchronized boolean use(long call) {
        if (revoked.contains(call)) {
            return false;
        }
        calls[oldest()] = call;
        times[oldest()] = System.nanoTime();
        count++;
        return true;
    }

    /** Revokes the proof of a call that is at most this old, or returns the reason why that is too late. */
    synchronized Optional<String> revoke(long call, Duration age) {
        if (revoked.contains(call)) {
            return Optional.empty();
        }
        if (Arrays.stream(calls).anyMatch(used -> used == call)) {
            return Optional.of("it has executed the call, and a gateway has replaced its response");
        }
        if (count > calls.length && System.nanoTime() - times[oldest()] < age.toNanos()) {
            return Optional.of("it has served more than " + calls.length + " calls in " + age.toSeconds()
                    + " s, and no longer knows whether this was one of them");
        }
        revoked.add(call);
        if (revoked.size() > calls.length) {
            revoked.removeFirst();
        }
        return Optional.empty();
    }

    private int oldest() {
        return (int) (count % calls.length);
    }
}
