package io.assent.protocol.paxoscommit;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.FullTierTest;
import io.assent.protocol.Outcome;
import io.assent.protocol.Sampled;
import io.assent.protocol.SystemTest;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that acceptors agree on one outcome under random faults (invariants I2, I5, I13 and I17), and that the
 * simulation detects every {@link AcceptorMutant}. Set {@code -Dassent.acceptor.seeds=1000000} to run more seeds, or
 * {@code -Dassent.acceptor.mutants=2000} to count how often each mutant is detected.
 */
@Tag("Q6")
@Tag("3.1")
@Tag("3.3")
@SystemTest
class AcceptorSimulationTest {

    private static final int EVENTS = 300;
    private static final long SEEDS =
            Long.getLong("assent.acceptor.seeds", Boolean.getBoolean("assent.test.exhaustive") ? 100_000 : 2_000);
    private static final long MIN_MUTANT_SEEDS = Long.getLong("assent.acceptor.mutants", 0);
    private static final long MAX_MUTANT_SEEDS = 20_000;

    @Test
    @Sampled
    void acceptorsAgreeOnOneOutcomeUnderRandomFaults() {
        Map<String, Integer> outcomes = new TreeMap<>();
        for (long seed = 1; seed <= SEEDS; seed++) {
            try {
                Outcome outcome = new AcceptorSimulation(seed, new Rules(), true).run(EVENTS);
                outcomes.merge(String.valueOf(outcome), 1, Integer::sum);
            } catch (RuntimeException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
        System.out.println("acceptors, " + SEEDS + " seeds: " + outcomes);
        assertThat(outcomes).containsKeys("COMMITTED", "ABORTED");
    }

    @Test
    void sameSeedProducesTheSameOutcome() {
        for (long seed = 1; seed <= 100; seed++) {
            assertThat(new AcceptorSimulation(seed, new Rules(), true).run(EVENTS))
                    .isEqualTo(new AcceptorSimulation(seed, new Rules(), true).run(EVENTS));
        }
    }

    /** Checks invariant I4. */
    @Test
    void commitsWhenAllParticipantsVoteYesAndNothingFails() {
        for (long seed = 1; seed <= 200; seed++) {
            assertThat(new AcceptorSimulation(seed, new Rules(), false).run(2_000))
                    .as("seed %s", seed)
                    .isEqualTo(Outcome.COMMITTED);
        }
    }

    @ParameterizedTest
    @EnumSource
    @FullTierTest
    void detectsEveryMutantThatBreaksAProtocolRule(AcceptorMutant mutant) {
        Map<String, Integer> caught = new TreeMap<>();
        long first = 0;
        long seed = 0;
        while (seed < Math.max(MIN_MUTANT_SEEDS, first == 0 ? MAX_MUTANT_SEEDS : 0)) {
            seed++;
            try {
                new AcceptorSimulation(seed, mutant.rules(), true).run(EVENTS);
            } catch (AcceptorInvariantChecker.Violation e) {
                caught.merge(e.invariant(), 1, Integer::sum);
                first = first == 0 ? seed : first;
            } catch (IllegalStateException e) {
                // The production code detected the disagreement and stopped.
                caught.merge("fail-stop", 1, Integer::sum);
                first = first == 0 ? seed : first;
            }
        }
        assertThat(caught).as("%s: %s", mutant, mutant.description()).isNotEmpty();
        System.out.println("| " + mutant + " | " + mutant.rule() + " | " + mutant.description() + " | " + caught + " | "
                + first + " | of " + seed + " |");
    }
}
