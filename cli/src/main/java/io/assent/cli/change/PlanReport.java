package io.assent.cli.change;

import io.assent.cli.output.Table;
import io.assent.cli.output.Text;
import io.assent.cli.status.Measurements;
import io.assent.protocol.api.LayoutView;
import io.assent.protocol.api.PlanView;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of {@code --dry-run}: the cluster's plan, with the size of each copy. */
record PlanReport(
        List<Step> steps,
        @Nullable String waitingFor,
        @Nullable LayoutView layout) {

    /** A {@linkplain PlanView.Step step} and the bytes that it copies, if they are known. */
    record Step(
            String action,
            @Nullable Integer group,
            @Nullable String node,
            String description,
            @Nullable Long bytes) {}

    static PlanReport of(PlanView plan, Measurements sizes) {
        return new PlanReport(
                plan.steps().stream().map(step -> sized(step, sizes)).toList(), plan.waitingFor(), plan.layout());
    }

    private static Step sized(PlanView.Step step, Measurements sizes) {
        Integer group = step.group();
        Long bytes = group != null && step.action().equals("COPY_REPLICA")
                ? sizes.bytes(group).orElse(null)
                : null;
        return new Step(step.action(), group, step.node(), step.description(), bytes);
    }

    List<String> lines() {
        if (steps.isEmpty()) {
            return List.of("Dry run: there is nothing to change.");
        }
        Table table = new Table("STEP", "SIZE");
        steps.forEach(step -> table.row(step.description(), Text.bytes(step.bytes())));
        List<String> lines = new ArrayList<>(table.lines());
        lines.addAll(List.of("", "Dry run: nothing was changed."));
        return List.copyOf(lines);
    }

    List<String> warnings() {
        return waitingFor == null ? List.of() : List.of("The change would wait, because " + waitingFor + ".");
    }
}
