package io.assent.protocol.states;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.ClassNameFilter.includeClassNamePatterns;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectPackage;

import io.assent.protocol.FullTierTest;
import io.assent.protocol.GeneratedPage;
import io.assent.protocol.Repository;
import io.assent.protocol.simulation.CoverageHooks;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/**
 * Tests that tests cover every state change, and writes the state pages for the site.
 *
 * <p>An exhaustive search finds the transitions. This class measures coverage by running the roles' unit tests and a
 * fixed number of simulator seeds itself.
 */
@FullTierTest
class StateDiagramTest {

    private static final long SEEDS = 2_000;
    private static final List<String> ROLES = List.of("twophase", "threephase", "participant");

    /** The relevant Paxos Commit tests. The others in that package test proposers or run searches. */
    private static final List<String> OF_PAXOS_COMMIT = Stream.of(
                    "PaxosCommitCoordinatorTest", "PaxosCommitLogTest", "AcceptorStateTest", "AcceptorTest")
            .map("io.assent.protocol.paxoscommit."::concat)
            .toList();

    private static final Map<Role, SortedSet<Transition>> EXISTING = new EnumMap<>(Role.class);
    private static Visits byTests;
    private static Visits bySimulator;

    @BeforeAll
    static void exploreAndRunTests() {
        for (Role role : Role.values()) {
            EXISTING.put(role, Collections.unmodifiableSortedSet(role.explore()));
        }
        byTests = Visits.during(StateDiagramTest::testsOfRoles);
        bySimulator =
                Visits.during(() -> assertThat(CoverageHooks.run(1, SEEDS)).isEmpty());
    }

    private static void testsOfRoles() {
        LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request();
        ROLES.forEach(role -> request.selectors(selectPackage("io.assent.protocol." + role)));
        OF_PAXOS_COMMIT.forEach(name -> request.selectors(selectClass(name)));
        request.filters(includeClassNamePatterns(".*Test"));
        SummaryGeneratingListener summary = new SummaryGeneratingListener();
        LauncherConfig alone = LauncherConfig.builder()
                .enableLauncherSessionListenerAutoRegistration(false)
                .enableTestExecutionListenerAutoRegistration(false)
                .build();
        LauncherFactory.create(alone).execute(request.build(), summary);
        assertThat(summary.getSummary().getTestsSucceededCount()).isGreaterThan(100);
        assertThat(summary.getSummary().getFailures()).isEmpty();
    }

    @Test
    void pagesListEveryExploredTransition() throws IOException {
        Path overview = Repository.path("docs/internals/states/README.md");
        for (Role role : Role.values()) {
            SortedSet<Transition> onlyByTests = changes(byTests.of(role));
            onlyByTests.removeAll(changes(existing(role)));
            String page = new StatePage(role, existing(role), onlyByTests).text();
            assertThat(existing(role))
                    .isNotEmpty()
                    .allMatch(transition -> page.lines()
                            .anyMatch(row -> row.startsWith("| " + transition.from() + " | ")
                                    && row.contains(transition.event())));
            GeneratedPage.writeForSite(overview.resolveSibling(role.fileName()), page);
        }
        String links = Stream.of(Role.values())
                .map(role -> "- [States of " + role.title() + "](" + role.fileName() + ")")
                .collect(Collectors.joining("\n"));
        GeneratedPage.writeForSite(overview, GeneratedPage.withParts(overview, Map.of("pages", links)));
    }

    @ParameterizedTest
    @EnumSource
    void everyStateChangeIsCoveredByAUnitTestOrTheSimulator(Role role) {
        SortedSet<Transition> left = changes(existing(role));
        left.removeAll(visited(role));
        left.removeAll(visited(role.decidedBySameCode()));
        assertThat(left)
                .as("changes of state of %s that no test visits", role.title())
                .isEmpty();
    }

    private static SortedSet<Transition> existing(Role role) {
        return Objects.requireNonNull(EXISTING.get(role));
    }

    private static SortedSet<Transition> visited(Role role) {
        SortedSet<Transition> all = changes(byTests.of(role));
        all.addAll(changes(bySimulator.of(role)));
        return all;
    }

    /** Returns the transitions that change the state, without their details, as in the diagram. */
    private static SortedSet<Transition> changes(SortedSet<Transition> transitions) {
        return transitions.stream()
                .filter(Transition::changes)
                .map(transition -> new Transition(transition.from(), transition.event(), "", transition.to()))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** A failure means that the exploration omits a possible event. */
    @ParameterizedTest
    @EnumSource
    void explorationFindsEveryTransitionThatTheSimulatorTakes(Role role) {
        SortedSet<Transition> unexplored = new TreeSet<>(bySimulator.of(role));
        unexplored.removeAll(existing(role));
        assertThat(unexplored)
                .as("transitions of %s that the simulator takes but the exploration misses", role.title())
                .isEmpty();
    }
}
