package io.assent.system.compliance;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.compliance.Result;
import io.assent.compliance.Scenario;
import io.assent.compliance.ScenarioRunner;
import io.assent.compliance.ServiceUnderTest;
import io.assent.compliance.Testbed;
import io.assent.protocol.FullTierTest;
import io.assent.system.RequiredProgram;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Tests that each scenario of the compliance kit detects its {@link Defect}. The services share one coordinator. */
@FullTierTest
class PlantedDefectsIT {

    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(15);

    @TempDir
    static Path directory;

    @AutoClose
    private static Testbed testbed;

    @AutoClose
    private static final ExecutorService THREADS = Executors.newFixedThreadPool(14);

    @BeforeAll
    static void startCoordinator() throws IOException {
        new RequiredProgram("python3", "python3").assumeInstalled();
        testbed = new Testbed(TestJars.coordinator().program(), directory);
    }

    @Test
    void everyScenarioHasADefect() {
        assertThat(Defect.ALL).map(Defect::scenario).containsExactlyInAnyOrder(Scenario.values());
    }

    @TestFactory
    List<DynamicTest> scenarioReportsItsDefect() {
        // The first defect runs alone, so that no short timeout includes the coordinator's warm-up.
        List<DynamicTest> tests = new ArrayList<>(List.of(start(Defect.ALL.getFirst(), Runnable::run)));
        Defect.ALL.stream()
                .skip(1)
                .sorted(Comparator.comparing(Defect::timesOut).reversed())
                .forEachOrdered(defect -> tests.add(start(defect, THREADS)));
        return tests;
    }

    private static DynamicTest start(Defect defect, Executor executor) {
        CompletableFuture<Result> running = CompletableFuture.supplyAsync(() -> run(defect), executor);
        return DynamicTest.dynamicTest(defect.scenario() + ": the service " + defect.description(), () -> {
            Result result = running.get();
            assertThat(result.violation()).as(result::report).contains(defect.observation());
            assertThat(result.report())
                    .containsSubsequence("FAIL " + defect.scenario(), "Rule:", "Exchange:", "T1 begins", "Remedy:");
        });
    }

    private static Result run(Defect defect) {
        try {
            Path home =
                    Files.createDirectory(directory.resolve(defect.scenario().toString()));
            try (ServiceUnderTest service = new ServiceUnderTest(testbed, defect.plant(home), null, home)) {
                return new ScenarioRunner(service, defect.timesOut() ? SHORT_TIMEOUT : Timeouts.CONDITION)
                        .run(List.of(defect.scenario()), result -> {})
                        .getFirst();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
