package io.assent.protocol.simulation;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Runs simulations in parallel. Each run uses one thread and shares no state with the others. */
final class Runs {

    /** The maximum number of events before the faults stop. */
    static final int EVENTS = Integer.getInteger("assent.sim.events", 3_000);

    private Runs() {}

    /** The result or failure of one seed. */
    record Outcome(
            long seed,
            Simulation.@Nullable Result result,
            @Nullable RuntimeException failure) {

        /** Returns the violated invariant or the exception's class name, or an empty string if the run passed. */
        String caughtBy() {
            if (failure == null) {
                return "";
            }
            return failure instanceof Violation violation
                    ? violation.invariant()
                    : failure.getClass().getSimpleName();
        }

        long events() {
            return result == null ? 0 : result.events();
        }

        long fingerprint() {
            return result == null ? 0 : result.fingerprint();
        }

        Map<String, Integer> moments() {
            return result == null ? Map.of() : result.moments();
        }
    }

    /** Creates the simulation for a seed. */
    static Simulation of(long seed, Hooks hooks, boolean traced) {
        return of(seed, Faults.of(seed, RunConfig.Mix.of(seed)), hooks, traced);
    }

    static Simulation of(long seed, Faults faults, Hooks hooks, boolean traced) {
        Scheduler scheduler = new Scheduler(seed);
        return new Simulation(scheduler, RunConfig.of(scheduler, RunConfig.Mix.of(seed), faults), hooks, traced);
    }

    static Outcome run(long seed, Hooks hooks) {
        return run(seed, of(seed, hooks, false));
    }

    static Outcome run(long seed, Simulation simulation) {
        try {
            return new Outcome(seed, simulation.run(EVENTS), null);
        } catch (RuntimeException e) {
            // A mutant can also make production code throw an exception.
            return new Outcome(seed, null, e);
        }
    }

    /** Runs seeds without {@link Faults}. */
    static List<Outcome> plain(long first, long count, Supplier<Hooks> hooks) {
        return LongStream.range(first, first + count)
                .parallel()
                .mapToObj(seed -> run(seed, of(seed, Faults.NONE, hooks.get(), false)))
                .toList();
    }

    /** Runs {@code count} seeds starting at {@code first}, and returns the outcomes in that order. */
    static List<Outcome> all(long first, long count, Supplier<Hooks> hooks) {
        return LongStream.range(first, first + count)
                .parallel()
                .mapToObj(seed -> run(seed, hooks.get()))
                .toList();
    }
}
