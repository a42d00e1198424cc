package io.assent.protocol.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.OpenTransaction;
import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that reads in a commit pause are consistent under all faults of the simulator, and that pauses violate no other
 * invariant. {@code -Dassent.pause.seeds} sets the number of seeds for each protocol.
 */
@Tag("C1")
@Tag("C2")
@Tag("C3")
@Tag("C5")
@SystemTest
class PauseSimulationTest {

    private static final int SEEDS = Integer.getInteger("assent.pause.seeds", 40);
    private static final int MAX_MUTANT_SEEDS = 5_000;
    private static final RunConfig.Mix TWO_PHASE = RunConfig.Mix.only(Protocol.TWO_PHASE);
    private static final List<String> REQUIRED_MOMENTS = List.of(
            "a consistent total",
            "a commit request was held",
            "a pause was broken",
            "pause EXPIRED",
            "refused: NO_TURN",
            "refused: UNFINISHED");

    /** A variant without one rule, whose hooks are created from a seed. */
    record PauseMutant(String drops, LongFunction<PauseHooks> hooks) {

        @Override
        public String toString() {
            return drops;
        }
    }

    @ParameterizedTest
    @EnumSource
    void everyReadInAPauseThatLastedIsConsistent(Protocol protocol) {
        RunStatistics statistics = new RunStatistics();
        statistics.add(LongStream.rangeClosed(1, SEEDS)
                .parallel()
                .mapToObj(seed -> Runs.run(seed, new PauseHooks(seed, RunConfig.Mix.only(protocol)).world))
                .toList());

        assertThat(statistics.failures()).isEmpty();
        assertThat(REQUIRED_MOMENTS)
                .allSatisfy(moment ->
                        assertThat(statistics.times(moment)).as(moment).isPositive());
    }

    @FullTierTest
    @ParameterizedTest
    @MethodSource
    void aReadIsInconsistentWithoutOneOfTheRules(PauseMutant mutant) {
        assertThat(LongStream.rangeClosed(1, MAX_MUTANT_SEEDS)
                        .mapToObj(seed -> Runs.run(seed, mutant.hooks().apply(seed).world))
                        .anyMatch(outcome -> outcome.caughtBy().equals("I41")))
                .isTrue();
    }

    static Stream<PauseMutant> aReadIsInconsistentWithoutOneOfTheRules() {
        return Stream.of(
                new PauseMutant("C1: a commit request is not held", HoldsNothing::new),
                new PauseMutant(
                        "C2: votes are not awaited", seed -> new Ignores(seed, Protocol.TWO_PHASE, Phase.PREPARING)),
                new PauseMutant(
                        "C2: acknowledgements are not awaited",
                        seed -> new Ignores(seed, Protocol.TWO_PHASE, Phase.COMMITTING)),
                new PauseMutant(
                        "C2: pre-commits are not awaited",
                        seed -> new Ignores(seed, Protocol.THREE_PHASE, Phase.PRE_COMMITTING)),
                new PauseMutant("C3: open transactions are not adopted", AdoptsNothing::new),
                new PauseMutant("C3: the floor is not awaited", IgnoresFloor::new),
                new PauseMutant("C5: the end needs no log entry", SkipsBarrier::new),
                new PauseMutant("C5: any ticket is accepted", AcceptsAnyTicket::new));
    }

    private static final class HoldsNothing extends PauseHooks {

        HoldsNothing(long seed) {
            super(seed, TWO_PHASE);
        }

        @Override
        boolean holds(LeaderProcess leader, CoordinatorRole before, Step step) {
            return false;
        }
    }

    private static final class Ignores extends PauseHooks {

        private final Phase ignored;

        Ignores(long seed, Protocol protocol, Phase ignored) {
            super(seed, RunConfig.Mix.only(protocol));
            this.ignored = ignored;
        }

        @Override
        @Nullable
        CoordinatorRole shownToQueue(CoordinatorRole role) {
            return role.phase() == ignored ? null : role;
        }
    }

    private static final class AdoptsNothing extends PauseHooks {

        AdoptsNothing(long seed) {
            super(seed, TWO_PHASE);
        }

        @Override
        void adoptForPause(LeaderProcess leader, OpenTransaction open) {}
    }

    private static final class IgnoresFloor extends PauseHooks {

        IgnoresFloor(long seed) {
            super(seed, RunConfig.Mix.only(Protocol.PAXOS_COMMIT));
        }

        /** Adopts the open transactions itself, and hides the acceptor lists of earlier terms. */
        @Override
        GroupState stateOf(CoordinatorNode node, LeaderProcess leader) {
            node.state().open().stream()
                    .filter(open -> isAdoptable(leader, open))
                    .toList()
                    .forEach(leader::takeOver);
            return new GroupState(0);
        }
    }

    private static final class SkipsBarrier extends PauseHooks {

        SkipsBarrier(long seed) {
            super(seed, TWO_PHASE);
        }

        @Override
        void awaitBarrier(CoordinatorNode node, LeaderProcess leader, Runnable applied) {
            applied.run();
        }
    }

    private static final class AcceptsAnyTicket extends PauseHooks {

        AcceptsAnyTicket(long seed) {
            super(seed, TWO_PHASE);
        }

        @Override
        boolean accepts(long confirmed, long ended) {
            return true;
        }
    }
}
