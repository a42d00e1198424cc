package io.assent.system;

import io.assent.system.report.TestReport;
import java.util.List;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs two of the {@link Rotating} classes, chosen by the {@link Sample}, if {@code -Dassent.rotate=true} is set. Without
 * that property, all of them run.
 */
final class Rotation implements ExecutionCondition {

    /** Each run has one class of each list, so that it always visits some crash points. */
    private static final List<List<String>> TURNS = List.of(
            List.of("BankCrashPointsIT", "CoordinatorCrashPointsIT", "ScalingIT"),
            List.of("NetworkPartitionIT", "OperatorToolIT", "RollingUpgradeIT", "SecuredClusterIT"));

    static final List<String> CLASSES = TURNS.stream().flatMap(List::stream).toList();

    /** Chooses with a seed of its own. Otherwise a class would run only with the samples that select it. */
    static List<String> chosenBy(Sample sample) {
        String commit = sample.seed().matches("[0-9a-f]{7,}") ? sample.seed().substring(0, 7) : sample.seed();
        Sample own = sample.isWhole() ? sample : new Sample("rotation " + commit);
        return TURNS.stream().flatMap(turn -> own.choose(1, turn).stream()).toList();
    }

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        String name = context.getRequiredTestClass().getSimpleName();
        if (!CLASSES.contains(name)) {
            throw new IllegalStateException("Add " + name + " to the classes in Rotation");
        }
        return !Boolean.getBoolean("assent.rotate")
                        || chosenBy(Sample.current()).contains(name)
                ? ConditionEvaluationResult.enabled("It is this class's turn")
                : ConditionEvaluationResult.disabled(TestReport.OUT_OF_TURN);
    }
}
