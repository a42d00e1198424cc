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

    static final List<String> CLASSES = List.of(
            "BankCrashPointsIT",
            "CoordinatorCrashPointsIT",
            "FailoverIT",
            "NetworkPartitionIT",
            "RollingUpgradeIT",
            "ScalingIT",
            "SecuredClusterIT");

    private static final int CLASSES_PER_RUN = 2;

    /** Chooses with a seed of its own. Otherwise a class would run only with the samples that select it. */
    static List<String> chosenBy(Sample sample) {
        String commit = sample.seed().matches("[0-9a-f]{7,}") ? sample.seed().substring(0, 7) : sample.seed();
        return sample.isWhole() ? CLASSES : new Sample("rotation " + commit).choose(CLASSES_PER_RUN, CLASSES);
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
