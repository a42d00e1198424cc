package io.assent.protocol.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.coordinator.IntentLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that simulated commit and failure scenarios produce the traces in {@code src/test/resources/golden}.
 * {@code -Dassent.golden=write} regenerates the files. Accept a changed trace only if you can explain the change.
 */
class GoldenTraceTest {

    private static final Path GOLDEN = Path.of("src/test/resources/golden");
    private static final long SEED = 7;
    private static final RunConfig.Mix THREE_PHASE = new RunConfig.Mix(1, 0, true, 0);
    private static final long CALLS_BEGIN = 500;
    private static final long LONGEST = 20_000;

    /** The delay before a killed leader restarts. */
    static final long RESTART = 5_000;

    /**
     * A scripted run with one transaction.
     *
     * @param config the configuration of the run
     * @param hooks the behavior of the simulated system
     * @param trouble schedules the faults
     * @param end a trace point that the run waits for before it converges, or empty for none
     */
    record Scenario(String name, RunConfig config, Hooks hooks, Consumer<Simulation> trouble, String end) {
        Scenario(String name, IntentLog intent, RunConfig.Mix mix, Consumer<Simulation> trouble) {
            this(name, RunConfig.scenario(intent, mix), new Hooks(), trouble, "");
        }

        Scenario(String name, IntentLog intent, Consumer<Simulation> trouble) {
            this(name, intent, RunConfig.Mix.TWO_PHASE, trouble);
        }

        @Override
        public String toString() {
            return name;
        }
    }

    static Stream<Scenario> scenarios() {
        return Stream.concat(twoAndThreePhaseScenarios(), PaxosScenarios.all());
    }

    private static Stream<Scenario> twoAndThreePhaseScenarios() {
        return Stream.of(
                new Scenario("commit", IntentLog.PREPARE, world -> {}),
                new Scenario(
                        "abort-by-no",
                        IntentLog.PREPARE,
                        world -> world.trace().at("about to commit", () -> restartAtOnce(world, 1))),
                new Scenario(
                        "participant-lost-before-its-vote",
                        IntentLog.PREPARE,
                        world -> world.trace().at("prepared, vote not sent yet", () -> restartAtOnce(world, 0))),
                new Scenario(
                        "participant-lost-after-its-vote",
                        IntentLog.PREPARE,
                        world -> world.trace().at("DECIDE dispatched", () -> restartAtOnce(world, 0))),
                new Scenario(
                        "leader-lost-before-the-decision",
                        IntentLog.OFF,
                        world -> world.trace().at("DECIDE dispatched", () -> killLeader(world))),
                new Scenario(
                        "leader-lost-after-the-decision",
                        IntentLog.OFF,
                        world -> world.trace().at("DECIDE applied", () -> killLeader(world))),
                new Scenario(
                        "adoption",
                        IntentLog.PREPARE,
                        world -> world.trace().at("ENROLL applied", () -> killLeader(world))),
                new Scenario(
                        "leader-lost-after-an-enlistment",
                        RunConfig.scenario(IntentLog.BEGIN, RunConfig.Mix.TWO_PHASE)
                                .with(Faults.enlisting()),
                        new Hooks(),
                        world -> world.trace().at("about to commit", () -> killLeader(world)),
                        ""),
                new Scenario("three-phase-commit", IntentLog.PREPARE, THREE_PHASE, world -> {}),
                new Scenario(
                        "three-phase-all-coordinators-lost-after-a-pre-commit",
                        IntentLog.PREPARE,
                        THREE_PHASE,
                        world ->
                                world.trace().at("pre-committed, not acknowledged yet", () -> killCoordinators(world))),
                new Scenario(
                        "three-phase-all-coordinators-lost-before-one-voted",
                        IntentLog.PREPARE,
                        THREE_PHASE,
                        world -> world.trace().at("about to commit", () -> loseCoordinatorsAtTheFirstVote(world))));
    }

    static void restartAtOnce(Simulation world, int participant) {
        ParticipantProcess process = world.processes().get(participant);
        world.scheduler().after(0, "kill", () -> {
            process.crash();
            process.restart();
        });
    }

    private static void killCoordinators(Simulation world) {
        for (CoordinatorNode node : world.nodes()) {
            node.crash(0);
            world.scheduler().after(3_000, "restart node", () -> world.restart(node));
        }
    }

    /** Disconnects the second participant, so that it has not voted when all coordinators are killed. */
    private static void loseCoordinatorsAtTheFirstVote(Simulation world) {
        for (CoordinatorNode node : world.nodes()) {
            world.network().cut(node.id(), world.processes().get(1).place(), true);
        }
        world.trace()
                .at("about to send Voted", () -> world.scheduler().after(0, "kill", () -> killCoordinators(world)));
    }

    static void killLeader(Simulation world) {
        killLeader(world, RESTART);
    }

    static void killLeader(Simulation world, long restart) {
        for (CoordinatorNode node : world.nodes()) {
            if (node.leads()) {
                node.crash(0);
                world.scheduler().after(restart, "restart node", () -> world.restart(node));
            }
        }
    }

    @ParameterizedTest
    @MethodSource("scenarios")
    void scenarioTraceMatchesItsGoldenFile(Scenario scenario) throws IOException {
        List<String> lines = play(scenario);
        Path file = GOLDEN.resolve(scenario.name() + ".txt");
        if ("write".equals(System.getProperty("assent.golden"))) {
            Files.createDirectories(GOLDEN);
            Files.write(file, lines);
        }
        assertThat(lines).isEqualTo(Files.readAllLines(file));
    }

    private static List<String> play(Scenario scenario) {
        Scheduler scheduler = new Scheduler(SEED);
        Simulation world = new Simulation(scheduler, scenario.config(), scenario.hooks(), true);
        world.start();
        Initiator initiator = world.addInitiator();
        initiator.plan(world.processes().get(0), new Database.Effect(1, 0, -30), false);
        initiator.plan(world.processes().get(1), new Database.Effect(2, 0, 30), false);
        scheduler.after(CALLS_BEGIN, "begin", initiator::start);
        scenario.trouble().accept(world);
        while (!scenario.end().isEmpty()
                && !world.trace().moments().containsKey(scenario.end())
                && scheduler.now() < LONGEST) {
            scheduler.step();
        }
        world.finish();
        return world.trace().lines();
    }
}
