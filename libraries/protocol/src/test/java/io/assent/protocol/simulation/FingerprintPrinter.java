package io.assent.protocol.simulation;

import java.util.List;

/** Prints the fingerprints of simulation runs, so that a test can compare them across JVMs. */
final class FingerprintPrinter {

    private FingerprintPrinter() {}

    /** Takes the first seed and the number of seeds as arguments. */
    public static void main(String[] args) {
        of(Long.parseLong(args[0]), Long.parseLong(args[1])).forEach(System.out::println);
    }

    static List<String> of(long first, long count) {
        return Runs.all(first, count, Hooks::new).stream()
                .map(outcome -> outcome.seed() + " " + outcome.events() + " " + Long.toHexString(outcome.fingerprint())
                        + " " + outcome.caughtBy())
                .toList();
    }
}
