package io.assent.system.failure;

import io.assent.system.Sample;
import java.util.List;
import java.util.stream.Stream;

/** The points at which a bank can halt: around every database step, message, call and coordinator request. */
final class BankCrashPoints {

    /** The number of banks that visit crash points in a run: two on H2, one on PostgreSQL and one on MariaDB. */
    static final int BANKS = 4;

    private static final int SAMPLED_PER_BANK = 2;

    private static final List<String> ALL = Stream.of(
                    points(
                            List.of("received", "answering", "answered"),
                            List.of("call", "prepare", "pre-commit", "commit", "commit-one-phase", "abort")),
                    points(
                            List.of("before", "after"),
                            List.of("begin", "prepare", "known", "commit", "commit-one-phase")),
                    points(List.of("before", "after"), List.of("roll-back-live", "roll-back", "tombstone", "learn")),
                    points(List.of("before-asking", "after-asking"), List.of("begin", "commit", "abort", "lookup")),
                    points(List.of("before", "after"), List.of("direct-vote")))
            .flatMap(points -> points)
            .toList();

    private BankCrashPoints() {}

    private static Stream<String> points(List<String> moments, List<String> steps) {
        return steps.stream().flatMap(step -> moments.stream().map(moment -> moment + "-" + step));
    }

    /** Returns the points of one of the {@link #BANKS}. In a sample, no two banks visit the same point. */
    static List<String> of(int bank, Sample sample) {
        List<String> chosen = sample.choose(BANKS * SAMPLED_PER_BANK, ALL);
        return sample.isWhole() ? chosen : chosen.subList(bank * SAMPLED_PER_BANK, (bank + 1) * SAMPLED_PER_BANK);
    }
}
