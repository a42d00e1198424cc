package io.assent.protocol.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Sampled;
import io.assent.protocol.SystemTest;
import io.assent.protocol.coordinator.IntentLog;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the invariants of the commit protocols hold in many seeded simulations with random faults.
 *
 * <p>{@code -Dassent.sim.seed=17} runs one seed and writes its trace to a file. Add {@code -Dassent.sim.mutant=M5} to
 * remove a rule, or {@code -Dassent.sim.plain=true} to disable {@link Faults}. For a long run, use
 * {@code -Dassent.sim.seconds=600 -Dassent.sim.first=1000000} or {@code -Dassent.sim.seeds=100000}.
 * {@code assent.sim.events} limits the number of events before the faults stop.
 */
@Tag("G2")
@Tag("G4")
@Tag("L1")
@Tag("L9")
@Tag("L12")
@Tag("P11")
@Tag("2")
@Tag("V")
@Tag("Q3")
class SimulationTest {

    private static final String ONE_SEED = "assent.sim.seed";
    private static final long FIRST = Long.getLong("assent.sim.first", 1);
    private static final long SEEDS =
            Long.getLong("assent.sim.seeds", Boolean.getBoolean("assent.test.exhaustive") ? 100_000 : 300);
    private static final long SECONDS = Long.getLong("assent.sim.seconds", 0);
    private static final int BATCH_SIZE = 500;
    private static final int MANY = 10_000;
    private static final int FORKED_SEEDS = 100;
    private static final Path TRACES = Path.of("target", "simulation");

    /** The rare events that a large set of runs must each reach at least ten times. */
    private static final List<String> RARE_EVENTS = List.of(
            "ABORTED answered by U6",
            "ABORTED answered on the minority side",
            "COMMITTED answered below the floor",
            "DECIDE of a lost leader survived",
            "EXPIRED answered",
            "U1 answered by a leader",
            "a branch could not enlist itself",
            "a branch enlisted itself",
            "a branch's deadline passes by a clock that drifts",
            "a call repeated below its initiator",
            "a database kept what its dying process was writing",
            "a gateway dropped the field that names a branch",
            "a leader does not wait for the deadline of a clock that was ahead",
            "a leader finds a mark of its future",
            "a leader waited in vain for a member to pre-commit",
            "a node whose acceptor was wiped is refused",
            "a redirect followed below the initiator",
            "a retry found the uncommitted change of a lost call",
            "a seal is in the way of a ballot",
            "a torn entry of the log is read as not written",
            "a torn record of a database is read as not written",
            "a wall clock jumped backwards",
            "a wall clock jumped forwards",
            "abort asked after commit",
            "all coordinators killed",
            "an acceptor drops an unlearned transaction below the floor",
            "an acceptor had promised a higher ballot",
            "an acceptor has dropped what is settled",
            "an acceptor has forgotten",
            "an acceptor's directory was wiped",
            "an acceptor's record survived that was not flushed",
            "an acceptor's torn record is cut off",
            "answer of a call lost",
            "begin repeated by key",
            "commit of a branch that is missing",
            "database went on after its process had died",
            "deposed leader answered ABORTED",
            "ended by records of an earlier leader",
            "enlisted branches are passed on",
            "entries of the log survived that were not flushed",
            "floor moved",
            "horizon moved",
            "initiator saw two tokens or endpoints",
            "initiator vanished",
            "inquiry answered COMMITTED",
            "inquiry answered PRE_COMMITTED",
            "late PREPARE met a tombstone",
            "late work met a horizon that another instance was told",
            "leader learned from a record that it is deposed",
            "look-up answered ABORTED",
            "look-up answered COMMITTED",
            "look-up of a branch outside the decision answered ABORTED",
            "nobody knows whether a batch was appended",
            "an ended branch compares a late outcome",
            "notice LATE_PREPARE",
            "notice STALE_TERM",
            "participant restarted between two calls",
            "peer termination decided: ABORTED",
            "peer termination decided: COMMITTED",
            "peer termination decided: PRE_COMMITTED",
            "pre-committed branch finished alone",
            "prepare of unknown result happens later",
            "record fenced by its term",
            "recovery of what acceptors hold",
            "sealed",
            "sealed, and what was reported is learned",
            "snapshot installed",
            "suffix of a deposed leader lost",
            "take-over of COMMITTED",
            "take-over of ENROLLED",
            "take-over of ONE_PHASE",
            "take-over with enlisted branches",
            "the floor passed an unfinished transaction",
            "tombstone found its key held",
            "unit cancelled by a message");

    @Test
    @Sampled
    @DisabledIfSystemProperty(named = ONE_SEED, matches = ".+")
    void invariantsHoldUnderRandomFaultsAndEveryRunConverges() {
        simulate(SEEDS, SECONDS);
    }

    @Test
    @SystemTest
    @DisabledIfSystemProperty(named = ONE_SEED, matches = ".+")
    void invariantsHoldInEnoughRunsToCoverEveryRareEvent() {
        simulate(MANY, 0);
    }

    /** Runs the given number of seeds or, if {@code seconds} is positive, as many as fit into that time. */
    private static void simulate(long seeds, long seconds) {
        RunStatistics statistics = new RunStatistics();
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        do {
            long count = seconds > 0 ? BATCH_SIZE : Math.min(BATCH_SIZE, seeds - statistics.seeds());
            statistics.add(Runs.all(FIRST + statistics.seeds(), count, Hooks::new));
        } while (seconds > 0 ? System.nanoTime() < end : statistics.seeds() < seeds);
        System.out.println("Simulated from seed " + FIRST + ": " + statistics);
        assertThat(statistics.failures().stream().map(SimulationTest::describe).toList())
                .isEmpty();
        if (statistics.seeds() >= MANY) {
            assertThat(RARE_EVENTS)
                    .allSatisfy(moment ->
                            assertThat(statistics.times(moment)).as(moment).isGreaterThanOrEqualTo(10));
        }
    }

    /** Real processes have these delays. The other tests omit them, so that their seeds keep producing the same runs. */
    @Test
    @SystemTest
    @DisabledIfSystemProperty(named = ONE_SEED, matches = ".+")
    void invariantsHoldWhenNonUrgentLogRecordsAndTheReadBeforeAnAbortAreDelayed() {
        List<Runs.Outcome> outcomes = Runs.all(FIRST, 2_000, () -> new Hooks() {
            @Override
            boolean delaysNonUrgentRecords() {
                return true;
            }

            @Override
            boolean delaysReadBeforeAbort() {
                return true;
            }
        });
        assertThat(outcomes.stream().filter(outcome -> outcome.failure() != null))
                .isEmpty();
    }

    private static String describe(Runs.Outcome outcome) {
        return "seed " + outcome.seed() + ": " + outcome.failure()
                + "; to reproduce: mvn -q -pl :assent-protocol test -Dtest=SimulationTest -Dassent.sim.seed="
                + outcome.seed()
                + " -Dassent.sim.events=" + Runs.EVENTS;
    }

    /**
     * A seed's run changes with the simulator, so these bugs also have their own tests:
     * {@code IdempotencyKeyStateTest}, {@code FinishedByAnotherLeaderTest}, the mutants M32, M69 and M70, and the coordinator's
     * {@code LeaderPaxosCommitTest}.
     */
    @ParameterizedTest
    @ValueSource(
            longs = {
                151, 181, 187, 385, 499, 12_183, 1_050_428, 1_071_673, 1_094_058, 2_036_473, 2_054_035, 2_055_458,
                2_059_541, 2_191_103, 2_199_092, 2_265_844, 5_016_026, 5_024_482, 5_090_474, 5_093_015, 5_125_858,
                5_137_679, 5_139_223, 5_158_916, 5_168_341, 5_175_415, 5_182_289, 5_223_859, 5_226_788, 5_239_526,
                5_271_137, 5_277_985, 5_293_097, 5_293_423, 5_318_614, 5_332_220, 5_339_453, 5_358_392, 5_363_558,
                5_383_486, 5_383_853, 5_417_020, 5_437_971, 5_441_752, 5_444_429, 5_464_285, 5_470_303, 5_470_360,
                5_483_074, 5_486_254, 5_488_637, 6_712_333
            })
    @DisabledIfSystemProperty(named = ONE_SEED, matches = ".+")
    void invariantsHoldForSeedsThatOnceRevealedABug(long seed) {
        assertThat(Runs.run(seed, new Hooks()).failure()).isNull();
        // These seeds failed before the simulator had clock and disk faults, so also run them without those.
        Simulation withoutFaults = Runs.of(seed, Faults.NONE, new Hooks(), false);
        assertThat(Runs.run(seed, withoutFaults).failure()).isNull();
    }

    @Test
    @SystemTest
    @EnabledIfSystemProperty(named = ONE_SEED, matches = "[0-9]+")
    void invariantsHoldInOneSeed() throws IOException {
        long seed = Long.getLong(ONE_SEED, FIRST);
        String mutant = System.getProperty("assent.sim.mutant", "");
        Hooks hooks = mutant.isEmpty() ? new Hooks() : Mutant.valueOf(mutant).hooks();
        Simulation simulation = Boolean.getBoolean("assent.sim.plain")
                ? Runs.of(seed, Faults.NONE, hooks, true)
                : Runs.of(seed, hooks, true);
        Runs.Outcome outcome = Runs.run(seed, simulation);
        Files.createDirectories(TRACES);
        Path file = TRACES.resolve("seed-" + seed + mutant + ".txt");
        Files.write(file, simulation.trace().lines());
        System.out.println("Simulated seed " + seed + ": " + simulation.config());
        System.out.println("Trace: " + file.toAbsolutePath());
        assertThat(outcome.failure()).isNull();
    }

    @Test
    @SystemTest
    @DisabledIfSystemProperty(named = ONE_SEED, matches = ".+")
    void sameSeedProducesTheSameRun() {
        List<Long> once = fingerprints();
        assertThat(fingerprints()).isEqualTo(once).doesNotHaveDuplicates();
    }

    private static List<Long> fingerprints() {
        return Runs.all(FIRST, 100, Hooks::new).stream()
                .map(Runs.Outcome::fingerprint)
                .toList();
    }

    /** Detects a dependency on hash seeds or identity hash codes, which differ between JVMs. */
    @Test
    @DisabledIfSystemProperty(named = ONE_SEED, matches = ".+")
    @SystemTest
    void sameSeedProducesTheSameRunInAnotherJvm() throws IOException, InterruptedException {
        List<String> command = List.of(
                ProcessHandle.current().info().command().orElseThrow(),
                "-Xmx96m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                FingerprintPrinter.class.getName(),
                Long.toString(FIRST),
                Integer.toString(FORKED_SEEDS));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(printed).isZero();
        assertThat(printed.lines().toList()).isEqualTo(FingerprintPrinter.of(FIRST, FORKED_SEEDS));
    }

    /** I4: guards against a protocol that is safe only because it always aborts. */
    @ParameterizedTest
    @EnumSource
    @DisabledIfSystemProperty(named = ONE_SEED, matches = ".+")
    void everyCommitRequestSucceedsWithoutFaults_I4(IntentLog intent) {
        assertAllCommitRequestsSucceed(intent, RunConfig.Mix.TWO_PHASE);
        assertAllCommitRequestsSucceed(intent, new RunConfig.Mix(1, 0, true, 0));
        assertAllCommitRequestsSucceed(intent, new RunConfig.Mix(0, 1, false, 0));
    }

    private static void assertAllCommitRequestsSucceed(IntentLog intent, RunConfig.Mix mix) {
        for (long seed = 1; seed <= 20; seed++) {
            Scheduler scheduler = new Scheduler(seed);
            RunConfig config = RunConfig.faultFree(intent, mix).with(seed % 2 == 0 ? Faults.NONE : Faults.enlisting());
            Simulation simulation = new Simulation(scheduler, config, new Hooks(), false);
            Map<String, Integer> moments = simulation.run(100_000).moments();
            int asked = moments.getOrDefault("about to commit", 0);
            assertThat(moments.getOrDefault("initiator told COMMITTED", 0))
                    .as("seed %s", seed)
                    .isEqualTo(asked);
            // The remaining transactions failed on a row lock before requesting commit.
            assertThat(asked)
                    .as("seed %s", seed)
                    .isGreaterThan(simulation.config().transactions() / 2);
        }
    }
}
