package io.assent.system.failure;

import static io.assent.system.failure.SagaHistory.Outcome.CANCEL;
import static io.assent.system.failure.SagaHistory.Outcome.CLOSE;
import static io.assent.system.failure.SagaHistory.Scope.NESTED;
import static io.assent.system.failure.SagaHistory.Scope.TOP;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.system.failure.SagaHistory.Acknowledged;
import io.assent.system.failure.SagaHistory.Called;
import io.assent.system.failure.SagaHistory.Finished;
import io.assent.system.failure.SagaHistory.Joined;
import io.assent.system.failure.SagaHistory.Outcome;
import io.assent.system.failure.SagaHistory.Reported;
import io.assent.system.failure.SagaHistory.Requested;
import io.assent.system.failure.SagaHistory.Scope;
import io.assent.system.failure.SagaHistory.Step;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that the check of the combined fault run accepts correct histories of a saga and detects each wrong one. */
class SagaHistoryTest {

    private static final Step FLIGHT = new Step(1, TOP);
    private static final Step ROOM = new Step(2, NESTED);
    private static final Step CAR = new Step(3, TOP);

    private final SagaHistory history = new SagaHistory("trip");

    private void join(Step... steps) {
        Stream.of(steps).forEach(step -> history.add(new Joined(step)));
    }

    /** Requests an outcome, which the given steps then carry out. */
    private void end(Scope scope, Outcome outcome, Step... steps) {
        history.add(new Requested(scope, outcome));
        finish(outcome, steps);
    }

    private void finish(Outcome outcome, Step... steps) {
        for (Step step : steps) {
            history.add(new Called(step, outcome));
            history.add(new Finished(step, outcome));
        }
    }

    private void report(Scope scope, String... states) {
        Stream.of(states).forEach(state -> history.add(new Reported(scope, state, "n1", history.size())));
    }

    private void assertViolation(String text) {
        assertThat(history.violations()).singleElement().asString().contains(text);
    }

    @Test
    void acceptsAClosedNestedSagaThatIsCompensatedWithItsParent() {
        join(FLIGHT, ROOM, CAR);
        end(NESTED, CLOSE, ROOM);
        report(NESTED, "Closed");
        end(TOP, CANCEL, CAR, ROOM, CAR, FLIGHT);
        report(TOP, "Cancelling", "Cancelled");
        report(NESTED, "Cancelled");

        assertThat(history.violations()).isEmpty();
    }

    @Test
    void acceptsANestedSagaThatIsCancelledWhileItsParentCloses() {
        join(FLIGHT, ROOM, CAR);
        end(NESTED, CANCEL, ROOM);
        end(TOP, CLOSE, FLIGHT, CAR);
        report(TOP, "Closed");
        report(NESTED, "Cancelled");

        assertThat(history.violations()).isEmpty();
    }

    @Test
    void acceptsAnOldStateInResponseToAnEarlierRequest() {
        end(TOP, CLOSE);
        report(TOP, "Closed");
        history.add(new Reported(TOP, "Active", "n2", 0));

        assertThat(history.violations()).isEmpty();
    }

    @Test
    void detectsASagaThatDoesNotFinish() {
        end(TOP, CLOSE);
        report(TOP, "Closing");

        assertViolation("TOP has not finished");
    }

    @Test
    void detectsTwoOutcomes() {
        end(TOP, CLOSE);
        end(TOP, CANCEL);
        report(TOP, "Closed", "Cancelled");

        assertViolation("contradicts the outcome CANCEL");
    }

    @Test
    void detectsThatAnAcknowledgedCancellationWasLost() {
        end(TOP, CANCEL);
        history.add(new Acknowledged(TOP, CANCEL));
        end(TOP, CLOSE);
        report(TOP, "Closed");

        assertViolation("contradicts the outcome CLOSE");
    }

    @Test
    void detectsAnOutcomeWithoutARequestOrATimeLimit() {
        report(TOP, "Cancelled");

        assertViolation("nobody requested");
    }

    @Test
    void detectsAStaleState() {
        end(TOP, CLOSE);
        report(TOP, "Closed", "Active");

        assertViolation("is older than");
    }

    @Test
    void detectsASagaThatHasBecomeUnknown() {
        end(TOP, CLOSE);
        report(TOP, "Closed", "The saga is unknown.");

        assertViolation("is not an expected state");
    }

    @Test
    void detectsAFinalStateBeforeAJoinedStepHasFinished() {
        join(FLIGHT, CAR);
        end(TOP, CLOSE, FLIGHT);
        history.add(new Called(CAR, CLOSE));
        report(TOP, "Closed");
        finish(CLOSE, CAR);

        assertViolation("was not preceded by " + new Finished(CAR, CLOSE));
    }

    @Test
    void detectsTheCallbackOfTheOtherOutcome() {
        join(FLIGHT);
        end(TOP, CANCEL, FLIGHT);
        report(TOP, "Cancelled");
        finish(CLOSE, FLIGHT);

        assertViolation(new Called(FLIGHT, CLOSE) + " contradicts");
    }

    @Test
    void detectsACompensationBeforeALaterStepHasFinished() {
        join(ROOM, CAR);
        history.add(new Called(CAR, CANCEL));
        end(TOP, CANCEL, ROOM, CAR);
        report(TOP, "Cancelled");
        report(NESTED, "Cancelled");

        assertViolation(ROOM + " received compensate before " + CAR);
    }

    @Test
    void detectsANestedSagaThatStaysClosedAfterItsParentIsCancelled() {
        join(ROOM);
        end(NESTED, CLOSE, ROOM);
        end(TOP, CANCEL);
        report(TOP, "Cancelled");
        report(NESTED, "Closed");

        assertViolation("stayed closed");
    }

    @Test
    void detectsAClosedNestedSagaThatIsCompensatedAlthoughItsParentCloses() {
        join(ROOM);
        end(NESTED, CLOSE);
        finish(CANCEL, ROOM);
        end(TOP, CLOSE);
        report(TOP, "Closed");
        report(NESTED, "Cancelled");

        assertViolation("NESTED ended with CANCEL, which nobody requested");
    }
}
