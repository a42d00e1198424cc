package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Command;
import io.assent.protocol.Repository;
import io.assent.protocol.SystemTest;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that {@code deploy/helm/rollout} replaces one pod at a time. The tests run the script against a stub of
 * {@code kubectl} that reports fixed pod states and records evictions.
 */
@SystemTest
class HelmRolloutTest {

    private static final Path SCRIPT = Repository.path("deploy/helm/rollout");
    private static final String ALL_OUTDATED = "tx-0|old|True| tx-1|old|True| tx-2|old|True|";
    private static final String KUBECTL = """
            #!/bin/sh
            case "$1 $2" in
                "get poddisruptionbudget") exit "${BUDGET_STATUS:-0}" ;;
                "get statefulset") echo "2|${OBSERVED:-2}|3|new" ;;
                "get pods") printf '%s\\n' $PODS ;;
                "create --raw") echo "$3" >>evictions; [ -z "$REFUSAL" ] || { echo "$REFUSAL" >&2; exit 1; } ;;
                *) echo "Unexpected command: $*" >&2; exit 1 ;;
            esac
            """;

    @TempDir
    Path directory;

    @BeforeEach
    void installStub() throws IOException {
        Files.setPosixFilePermissions(
                Files.writeString(directory.resolve("kubectl"), KUBECTL), PosixFilePermissions.fromString("rwx------"));
        Files.createFile(directory.resolve("evictions"));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            tx-0|old|True| tx-1|old|True| tx-2|old|True|,  tx-2
            tx-0|old|True| tx-1|old|True| tx-2|new|True|,  tx-1
            tx-0|old|False| tx-1|old|True| tx-2|old|True|, tx-0
            tx-0|old|True| tx-1|old|| tx-2|new|True|,      tx-1
            """)
    void evictsOneOutdatedPodAndPrefersOneThatIsDown(String pods, String evicted) throws IOException {
        step(Map.of("PODS", pods));

        assertThat(evictions()).containsExactly("/api/v1/namespaces/shop/pods/" + evicted + "/eviction");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            tx-0|new|False| tx-1|old|True| tx-2|old|True|
            tx-0|old|True|2026-01-31T12:00:00Z tx-1|old|True| tx-2|old|True|
            tx-1|old|True| tx-2|old|True|
            tx-0|new|False| tx-1|new|True| tx-2|new|True|
            """)
    void stopsNoPodWhileAnotherIsDown(String pods) throws IOException {
        Command.Result result = step(Map.of("PODS", pods));

        assertThat(evictions()).isEmpty();
        assertThat(result.succeeded()).isFalse();
        assertThat(result.output()).contains("2 of 3", "incomplete");
    }

    @Test
    void succeedsWhenAllPodsAreReadyAndCurrent() {
        String pods = ALL_OUTDATED.replace("old", "new");

        assertThat(step(Map.of("PODS", pods)).succeeded()).isTrue();
        assertThat(step(Map.of("PODS", pods, "OBSERVED", "1")).succeeded())
                .as("before Kubernetes has computed the new revision")
                .isFalse();
    }

    @Test
    void retriesAnEvictionOnlyIfTheDisruptionBudgetRejectedIt() {
        assertThat(step(Map.of("PODS", ALL_OUTDATED, "REFUSAL", "Error from server (TooManyRequests)"))
                        .output())
                .contains("Cannot evict tx-2 yet");
        assertThat(step(Map.of("PODS", ALL_OUTDATED, "REFUSAL", "Error from server (Forbidden)"))
                        .output())
                .contains("Failed to evict tx-2");
    }

    @Test
    void evictsNothingWithoutADisruptionBudget() throws IOException {
        assertThat(step(Map.of("PODS", ALL_OUTDATED, "BUDGET_STATUS", "1")).succeeded())
                .isFalse();
        assertThat(evictions()).isEmpty();
    }

    /** With a timeout of zero, the script exits after its first decision. */
    private Command.Result step(Map<String, String> state) {
        return Command.of(SCRIPT.toString(), "shop", "tx", "0")
                .in(directory)
                .environment(variables -> {
                    variables.putAll(state);
                    variables.put("PATH", directory + File.pathSeparator + variables.get("PATH"));
                })
                .run();
    }

    private List<String> evictions() throws IOException {
        return Files.readAllLines(directory.resolve("evictions"));
    }
}
