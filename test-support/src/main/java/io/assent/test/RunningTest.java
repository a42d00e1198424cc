package io.assent.test;

import io.assent.participant.Deadline;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.TransactionView;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The faults and the transactions of one test. */
final class RunningTest {

    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    private static final int MAX_REPORTED = 20;

    private final TestCoordinator coordinator;
    private final Participants participants;
    private final Faults faults = new Faults();

    /** The last transaction that began before this test. */
    private final @Nullable TransactionView predecessor;

    /** Whether a wait has already failed in a way that another one would only repeat. */
    private volatile boolean givenUp;

    RunningTest(TestCoordinator coordinator, Participants participants) {
        this.coordinator = coordinator;
        this.participants = participants;
        this.predecessor = coordinator.newest();
    }

    Faults faults() {
        return faults;
    }

    List<TransactionView> transactions() {
        return coordinator.begunAfter(predecessor);
    }

    /** Waits for the test's transactions to complete, and returns them. */
    List<TransactionView> awaitCompletion(Duration timeout) {
        Deadline until = Deadline.in(timeout);
        while (true) {
            List<TransactionView> transactions = transactions();
            List<String> pending = transactions.stream()
                    .flatMap(this::pendingWork)
                    .limit(MAX_REPORTED)
                    .toList();
            // A callback may have begun another transaction just before it ended.
            if (pending.isEmpty() && transactions.equals(transactions())) {
                transactions.forEach(this::assertNoHeuristics);
                return transactions;
            }
            if (until.isOver()) {
                givenUp = timeout.compareTo(DEFAULT_TIMEOUT) >= 0;
                List<String> causes = pending.isEmpty() ? List.of("New transactions keep beginning") : pending;
                throw new AssertionError("The transactions of this test did not complete within " + timeout + ":\n  "
                        + String.join("\n  ", causes));
            }
            TestCoordinator.pauseBetweenPolls();
        }
    }

    private Stream<String> pendingWork(TransactionView transaction) {
        boolean finished = transaction.state().equals(transaction.outcome())
                || !transaction.heuristics().isEmpty();
        Stream<String> atCoordinator = finished
                ? Stream.empty()
                : Stream.of("it is " + transaction.state() + ", with the branches " + transaction.branches());
        return Stream.concat(atCoordinator, participants.pendingWork(TransactionId.parse(transaction.id())))
                .map(work -> describe(transaction) + ": " + work);
    }

    private void assertNoHeuristics(TransactionView transaction) {
        if (!transaction.heuristics().isEmpty()) {
            givenUp = true;
            throw new AssertionError(describe(transaction) + " has heuristic outcomes, which an operator would have to"
                    + " resolve: " + transaction.heuristics());
        }
    }

    TransactionView assertOutcome(Outcome expected) {
        List<TransactionView> transactions = awaitCompletion(DEFAULT_TIMEOUT);
        if (transactions.isEmpty()) {
            throw new AssertionError("Expected the outcome " + expected + ", but no transaction began in this test. A"
                    + " transaction begins with its first branch or its first call to another service.");
        }
        TransactionView last = transactions.getLast();
        if (!expected.name().equals(last.outcome())) {
            throw new AssertionError(describe(last) + " was expected to be " + expected + ", but is " + last.outcome()
                    + (last.reason() == null ? "" : ": " + last.reason()));
        }
        return last;
    }

    private static String describe(TransactionView transaction) {
        return "Transaction " + transaction.id() + (transaction.name() == null ? "" : " (" + transaction.name() + ")");
    }

    /** Ends the delays and waits for the transactions, so that none of them holds a lock when the test cleans up. */
    void settle() {
        faults.endDelays();
        if (!givenUp) {
            awaitCompletion(DEFAULT_TIMEOUT);
        }
    }
}
