package io.assent.protocol.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Protocol;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that every transaction commits if messages are only delayed and duplicated. The simulations with faults accept
 * an abort as correct. {@code -Dassent.healthy.seeds=2000} runs more seeds.
 */
class HealthySimulationTest {

    private static final int SEEDS = Integer.getInteger("assent.healthy.seeds", 30);

    @ParameterizedTest
    @EnumSource
    void everyTransactionCommitsWhenMessagesAreOnlyDelayedAndDuplicated_I4(Protocol protocol) {
        List<String> failures = LongStream.rangeClosed(1, SEEDS)
                .parallel()
                .mapToObj(seed -> failureOf(seed, protocol))
                .filter(failure -> !failure.isEmpty())
                .toList();

        assertThat(failures).isEmpty();
    }

    /** Returns the causes of the run's aborts, or an empty string if every initiator has seen a commit. */
    private static String failureOf(long seed, Protocol protocol) {
        Scheduler scheduler = new Scheduler(seed);
        RunConfig config = RunConfig.healthy(scheduler, RunConfig.Mix.only(protocol));
        Map<String, Integer> moments;
        try {
            moments = new Simulation(scheduler, config, new Hooks(), false)
                    .run(1_000_000)
                    .moments();
        } catch (Violation violation) {
            return "seed " + seed + ": " + violation;
        }
        int committed = moments.getOrDefault("initiator told COMMITTED", 0);
        // The duplicate of a begin request without a key also causes a TIMEOUT, of a transaction that no one uses.
        List<String> causes = moments.keySet().stream()
                .filter(moment -> moment.startsWith("aborts: ") || moment.startsWith("call refused"))
                .toList();
        return committed == config.transactions()
                ? ""
                : "seed %d: %d of %d committed: %s".formatted(seed, committed, config.transactions(), causes);
    }
}
