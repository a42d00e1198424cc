package io.assent.system.failure;

import io.assent.system.Sample;
import java.util.List;
import java.util.stream.Stream;

/** The points at which a bank can halt: around every database step, message, call and coordinator request. */
final class BankCrashPoints {

    /** One bank halts before its vote and before it commits, and the other after each of these steps. */
    private static final List<List<String>> SAMPLES =
            List.of(List.of("after-prepare", "received-commit"), List.of("answered-prepare", "after-commit"));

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

    /** Returns the points that this run visits in the first or the second bank. */
    static List<String> of(int bank) {
        return Sample.of(ALL, SAMPLES.get(bank));
    }
}
