package io.assent.compliance;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one scenario.
 *
 * @param violation the behavior that broke the scenario's rule, or null if the scenario passed
 * @param exchange the requests and messages of the scenario, in order
 */
public record Result(Scenario scenario, @Nullable String violation, List<String> exchange) {

    public boolean passed() {
        return violation == null;
    }

    /** Returns the text that the kit prints for this result. */
    public String report() {
        if (violation == null) {
            return "PASS " + scenario;
        }
        return """
                FAIL %s
                  Rule:     %s
                  Observed: %s
                  Exchange:
                %s  Remedy:   %s
                """.formatted(
                        scenario,
                        scenario.rule(),
                        violation,
                        String.join("\n", exchange).indent(4),
                        scenario.remedy());
    }
}
