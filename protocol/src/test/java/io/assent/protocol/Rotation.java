package io.assent.protocol;

import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Skips the {@link Rotating} classes of other turns than the one that {@code -Dassent.turn} selects. */
public final class Rotation implements ExecutionCondition {

    /** The number of turns, among which {@code .ci/run} chooses. */
    public static final int TURNS = 5;

    /** The reason for a skip, by which the report of {@code .ci/run} accepts it. */
    public static final String OUT_OF_TURN = "Not in the rotation of this commit";

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        Rotating rotating = context.getRequiredTestClass().getAnnotation(Rotating.class);
        return rotating == null || runs(rotating.turn(), System.getProperty("assent.turn", ""))
                ? ConditionEvaluationResult.enabled("It is this class's turn")
                : ConditionEvaluationResult.disabled(OUT_OF_TURN);
    }

    static boolean runs(int turn, String selected) {
        checked(turn);
        return selected.isBlank() || checked(Integer.parseInt(selected)) == turn;
    }

    private static int checked(int turn) {
        if (turn < 1 || turn > TURNS) {
            throw new IllegalArgumentException("There is no turn " + turn + ". Use a number from 1 to " + TURNS + ".");
        }
        return turn;
    }
}
