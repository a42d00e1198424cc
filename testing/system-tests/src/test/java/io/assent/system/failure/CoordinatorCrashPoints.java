package io.assent.system.failure;

import io.assent.system.Sample;
import java.util.List;
import java.util.stream.Stream;

/**
 * The points at which a coordinator can halt: around every log record, every message and every response.
 *
 * <p>The points of a sequence are armed together. They are listed in the order in which they are hit, each by the leader
 * that succeeds the previous one.
 */
final class CoordinatorCrashPoints {

    /** The first two leaders halt: one before the group is founded, and one before the others know that it is. */
    static final List<String> FOUNDING = List.of("before-append-founded", "applied-founded");

    /** A decision that no bank knows, and one point each of one-phase, three-phase and Paxos Commit. */
    private static final List<String> SAMPLE = List.of(
            "after-append-decided", "after-send-commit-one-phase", "replied-pre-commit", "before-append-learned");

    /** The later points of a chain are reached only by a leader that recovers from the previous crash. */
    private static final List<List<String>> CHAINS = List.of(
            // A transaction begun with an idempotency key is open in the log, so the next leader must adopt it.
            concat(durable("begun"), durable("adopted")),
            // A one-phase commit is in the log, so the next leader must query the only participant.
            concat(durable("one-phase"), sent("inquire")),
            // The acceptors hold votes that are in no log, so the next leader must recover them in both Paxos phases.
            List.of(
                    "before-append-learned",
                    "before-append-acceptors",
                    "after-append-acceptors",
                    "applied-acceptors",
                    "answering-promises",
                    "answering-acceptances"),
            List.of("after-append-learned", "applied-learned", "answering-votes"));

    private static final List<List<String>> STEPS = List.of(
            durable("enrolled"),
            durable("enlisted"),
            durable("decided"),
            durable("acknowledged"),
            durable("aborted"),
            durable("one-phase-result"),
            durable("forgotten"),
            sent("prepare"),
            sent("pre-commit"),
            sent("commit"),
            sent("commit-one-phase"),
            sent("abort"),
            responded("begin"),
            responded("branches"),
            responded("commit"),
            responded("batch"),
            responded("abort"),
            responded("lookup"));

    private CoordinatorCrashPoints() {}

    /** Returns the sequences that this run visits after {@link #FOUNDING}. */
    static List<List<String>> sequences() {
        return Sample.isExhaustive()
                ? concat(CHAINS, STEPS)
                : SAMPLE.stream().map(List::of).toList();
    }

    private static <T> List<T> concat(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    private static List<String> durable(String record) {
        return List.of("before-append-" + record, "after-append-" + record, "applied-" + record);
    }

    private static List<String> sent(String message) {
        return List.of("before-send-" + message, "after-send-" + message, "replied-" + message);
    }

    private static List<String> responded(String request) {
        return List.of("answering-" + request);
    }
}
