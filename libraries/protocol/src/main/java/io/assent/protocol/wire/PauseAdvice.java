package io.assent.protocol.wire;

import java.time.Duration;

/** The advice that the SDK and the tool give for a commit pause that has not lasted. */
public final class PauseAdvice {

    private PauseAdvice() {}

    /**
     * Returns whole sentences, which suggest a longer limit only if one is possible and can help.
     *
     * @param begin how long the request for the pause took. The limit includes the part in which earlier commits finished
     */
    public static String forBrokenPause(Duration limit, Duration maxLimit, Duration begin, Duration reads) {
        String times = "The pause took " + begin.toMillis() + " ms to begin, the reads took " + reads.toMillis()
                + " ms, and the limit was " + limit.toMillis() + " ms. ";
        if (reads.compareTo(maxLimit) >= 0) {
            return times + "No limit is long enough, so only open snapshots in the pause, and read them afterwards.";
        }
        if (begin.plus(reads).compareTo(limit) >= 0 && limit.compareTo(maxLimit) < 0) {
            return times + "Raise the limit, to at most " + maxLimit.toSeconds() + " s, or shorten the reads.";
        }
        return times + "Try again.";
    }
}
