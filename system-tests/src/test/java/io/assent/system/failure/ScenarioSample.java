package io.assent.system.failure;

import java.util.List;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.springframework.util.Assert;

/**
 * Chooses which of the long failure scenarios a run includes. Each starts a dozen JVMs or more, so the system tests take
 * turns by commit ID, as they do with the {@linkplain CrashPointSample crash points}. The full tier runs all of them,
 * and so does {@code -Dassent.scenarios=all}.
 */
final class ScenarioSample implements ExecutionCondition {

    static final List<Class<?>> ALL = List.of(
            CoordinatorPausedAndWipedIT.class,
            CoordinatorsLostIT.class,
            DatabaseServersKilledIT.class,
            SeveralInstancesIT.class);

    private static final int PER_COMMIT = 1;

    static List<Class<?>> of(CrashPointSample sample) {
        return sample.choose(PER_COMMIT, ALL);
    }

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        if (context.getTestMethod().isPresent() || "all".equals(System.getProperty("assent.scenarios"))) {
            return ConditionEvaluationResult.enabled("Not sampled");
        }
        Class<?> scenario = context.getRequiredTestClass();
        Assert.state(ALL.contains(scenario), () -> "Add " + scenario + " to ScenarioSample.ALL, or it never runs");
        CrashPointSample sample = CrashPointSample.current();
        if (!of(sample).contains(scenario)) {
            return ConditionEvaluationResult.disabled("Not in this commit's sample. Use -Dassent.scenarios=all.");
        }
        System.out.println("Long scenario (-Dassent.tour=" + sample.seed() + "): " + scenario.getSimpleName());
        return ConditionEvaluationResult.enabled("In this commit's sample");
    }
}
