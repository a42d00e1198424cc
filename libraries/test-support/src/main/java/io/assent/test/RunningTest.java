package io.assent.test;

import io.assent.participant.Deadline;
import io.assent.participant.internal.action.journal.PendingAction;
import io.assent.participant.saga.SagaStatus;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.TransactionView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The faults and the transactions of one test. */
final class RunningTest {

    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    private static final int MAX_REPORTED = 20;

    private final TestCoordinator coordinator;
    private final Participants participants;
    private final TestSagas sagas;
    private final Faults faults = new Faults();

    /** The last transaction that began before this test. */
    private final @Nullable TransactionView predecessor;

    /** Whether a wait has already failed in a way that another one would only repeat. */
    private volatile boolean givenUp;

    RunningTest(TestCoordinator coordinator, Participants participants) {
        this.coordinator = coordinator;
        this.participants = participants;
        this.sagas = new TestSagas(coordinator);
        this.predecessor = coordinator.newest();
    }

    TestSagas sagas() {
        return sagas;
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
            // First, because a compensation can begin a transaction.
            List<String> pending = new ArrayList<>(sagas.describe(SagaStatus.CLOSING, SagaStatus.CANCELLING));
            List<TransactionView> transactions = transactions();
            transactions.stream().flatMap(this::pendingBranches).forEach(pending::add);
            // After the branches, because an open branch can still add actions.
            List<PendingAction> actions = actionsOf(transactions);
            actions.stream().filter(action -> !action.failed()).forEach(action -> pending.add(describe(action)));
            // A callback may have begun another transaction just before it ended.
            if (pending.isEmpty() && transactions.equals(transactions())) {
                assertNoOperatorIsNeeded(transactions, actions);
                return transactions;
            }
            if (until.isOver()) {
                givenUp = timeout.compareTo(DEFAULT_TIMEOUT) >= 0;
                throw failure(
                        "did not complete within " + timeout,
                        pending.isEmpty() ? List.of("New transactions keep beginning") : pending);
            }
            TestCoordinator.pauseBetweenPolls();
        }
    }

    /** The coordinator does not wait for rollbacks or callbacks, so the participants are asked too. */
    private Stream<String> pendingBranches(TransactionView transaction) {
        boolean finished = transaction.state().equals(transaction.outcome())
                || !transaction.heuristics().isEmpty();
        Stream<String> atCoordinator = finished
                ? Stream.empty()
                : Stream.of("it is " + transaction.state() + ", with the branches " + transaction.branches());
        Stream<String> atParticipants = participants
                .busyWith(TransactionId.parse(transaction.id()))
                .map(participant -> "the branch of \"" + participant + "\" is open or running its callbacks");
        return Stream.concat(atCoordinator, atParticipants).map(work -> describe(transaction) + ": " + work);
    }

    private List<PendingAction> actionsOf(List<TransactionView> transactions) {
        Set<String> ids = transactions.stream().map(TransactionView::id).collect(Collectors.toSet());
        return participants.actions().stream()
                .filter(action -> ids.contains(action.transaction().toString()))
                .toList();
    }

    private void assertNoOperatorIsNeeded(List<TransactionView> transactions, List<PendingAction> failedActions) {
        Stream<String> heuristics = transactions.stream()
                .filter(transaction -> !transaction.heuristics().isEmpty())
                .map(transaction -> describe(transaction) + ": heuristic outcomes " + transaction.heuristics());
        List<String> causes = new ArrayList<>(sagas.describe(SagaStatus.FAILED_TO_CLOSE, SagaStatus.FAILED_TO_CANCEL));
        Stream.concat(failedActions.stream().map(RunningTest::describe), heuristics)
                .forEach(causes::add);
        if (!causes.isEmpty()) {
            givenUp = true;
            throw failure("cannot complete without an operator", causes);
        }
    }

    private static AssertionError failure(String summary, List<String> causes) {
        return new AssertionError("The transactions of this test " + summary + ":\n  "
                + causes.stream().limit(MAX_REPORTED).collect(Collectors.joining("\n  ")));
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

    void assertSaga(SagaStatus expected) {
        awaitCompletion(DEFAULT_TIMEOUT);
        sagas.assertLast(expected);
    }

    private static String describe(TransactionView transaction) {
        return "Transaction " + transaction.id() + (transaction.name() == null ? "" : " (" + transaction.name() + ")");
    }

    private static String describe(PendingAction action) {
        return "Transaction " + action.transaction() + ": the action \"" + action.handler() + "\" "
                + (action.failed() ? "has failed permanently" : "is not confirmed or cancelled yet")
                + (action.lastError() == null ? "" : ": " + action.lastError());
    }

    /** Ends the delays and waits for the transactions, so that none of them holds a lock when the test cleans up. */
    void settle() {
        faults.endDelays();
        if (!givenUp) {
            awaitCompletion(DEFAULT_TIMEOUT);
        }
    }
}
