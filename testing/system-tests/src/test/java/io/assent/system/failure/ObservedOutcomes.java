package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.system.Timeouts;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Records the outcomes that coordinators report while their state may be stale. A coordinator may report a transfer as
 * pending, but any other outcome must match the final one.
 */
final class ObservedOutcomes {

    private static final String PENDING = "PENDING";

    private final ClusterWorkload workload;
    private final List<Server> banks;
    private final Map<String, Set<String>> reported = new TreeMap<>();

    ObservedOutcomes(ClusterWorkload workload, List<Server> banks) {
        this.workload = workload;
        this.banks = banks;
    }

    /** Looks up the transfers at a coordinator on behalf of each bank, and records the outcomes. */
    void record(Server coordinator, Collection<String> transfers) {
        for (Server bank : banks) {
            lookUp(coordinator, transfers, bank)
                    .forEach((id, outcome) ->
                            reported.computeIfAbsent(id, any -> new TreeSet<>()).add(outcome));
        }
    }

    /** Asserts that a coordinator reports a transfer that it cannot know about as pending. */
    void assertPending(Server coordinator, String transfer) {
        for (Server bank : banks) {
            assertThat(lookUp(coordinator, List.of(transfer), bank))
                    .as("outcome at %s, which cannot know the transfer", coordinator.name())
                    .containsExactly(Map.entry(transfer, PENDING));
        }
    }

    private Map<String, String> lookUp(Server coordinator, Collection<String> transfers, Server bank) {
        Map<String, String> outcomes = new TreeMap<>();
        Polling.until(coordinator.name() + " responds to the lookup", Timeouts.CONDITION, () -> {
            outcomes.putAll(workload.lookUp(coordinator, transfers, bank));
            return outcomes.keySet().containsAll(transfers);
        });
        return outcomes;
    }

    /** Verifies the recorded outcomes against the final outcomes of the transfers. */
    void verify() {
        assertThat(reported).isNotEmpty();
        reported.forEach((id, outcomes) -> {
            outcomes.remove(PENDING);
            if (!outcomes.isEmpty()) {
                assertThat(outcomes).as("reported outcomes of %s", id).containsExactly(workload.outcome(id));
            }
        });
    }
}
