package io.assent.system.failure;

import io.assent.launcher.Command;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Chooses the crash points that a run visits.
 *
 * <p>The choice is a shuffle seeded by the commit ID. A failure is therefore repeatable on the same commit, and successive
 * commits cover all points. {@code -Dassent.tour=<commit>} repeats the sample of another commit, and
 * {@code -Dassent.tour=whole} visits every point.
 *
 * @param seed a commit ID, or {@code whole}
 */
record CrashPointSample(String seed) {

    private static final String WHOLE = "whole";

    /** Returns the sample of this run. Outside a Git checkout, the seed is today's date. */
    static CrashPointSample current() {
        String configured = System.getProperty("assent.tour", "");
        return new CrashPointSample(
                configured.isBlank()
                        ? Command.of("git", "rev-parse", "HEAD")
                                .outputIfSuccessful()
                                .map(String::strip)
                                .orElseGet(() -> LocalDate.now(ZoneOffset.UTC).toString())
                        : configured);
    }

    boolean isWhole() {
        return seed.equals(WHOLE);
    }

    /** Returns {@code count} distinct candidates, or all of them in their order if every point is visited. */
    <T> List<T> choose(int count, List<T> candidates) {
        if (isWhole()) {
            return candidates;
        }
        // An abbreviated commit ID selects the same sample as the full one.
        String commit = seed.matches("[0-9a-f]{7,}") ? seed.substring(0, 7) : seed;
        List<T> shuffled = new ArrayList<>(candidates);
        Collections.shuffle(shuffled, new SplittableRandom(commit.hashCode()));
        return List.copyOf(shuffled.subList(0, count));
    }

    void print(String process, List<?> points) {
        System.out.println("Crash points of " + process + " (-Dassent.tour=" + seed + "): " + points);
    }
}
