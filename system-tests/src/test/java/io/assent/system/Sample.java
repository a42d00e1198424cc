package io.assent.system;

import io.assent.launcher.Command;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Chooses the variants of a test that a run covers, such as its crash points.
 *
 * <p>The choice is a shuffle seeded by the commit ID. A failure is therefore repeatable on the same commit, and successive
 * commits cover all variants. {@code -Dassent.tour=<commit>} repeats the sample of another commit, and
 * {@code -Dassent.tour=whole} selects every variant.
 *
 * @param seed a commit ID, or {@code whole}
 */
public record Sample(String seed) {

    private static final String WHOLE = "whole";

    /** Returns the sample of this run. Outside a Git checkout, the seed is today's date. */
    public static Sample current() {
        String configured = System.getProperty("assent.tour", "");
        return new Sample(
                configured.isBlank()
                        ? Command.of("git", "rev-parse", "HEAD")
                                .outputIfSuccessful()
                                .map(String::strip)
                                .orElseGet(() -> LocalDate.now(ZoneOffset.UTC).toString())
                        : configured);
    }

    public boolean isWhole() {
        return seed.equals(WHOLE);
    }

    /** Returns {@code count} distinct candidates, or all of them in their order if the sample is whole. */
    public <T> List<T> choose(int count, List<T> candidates) {
        if (isWhole()) {
            return candidates;
        }
        // An abbreviated commit ID selects the same sample as the full one.
        String commit = seed.matches("[0-9a-f]{7,}") ? seed.substring(0, 7) : seed;
        List<T> shuffled = new ArrayList<>(candidates);
        Collections.shuffle(shuffled, new SplittableRandom(commit.hashCode()));
        return List.copyOf(shuffled.subList(0, count));
    }

    /** Prints the chosen variants, with the option that repeats the choice. */
    public void print(String title, List<?> variants) {
        System.out.println(title + " (-Dassent.tour=" + seed + "): " + variants);
    }
}
