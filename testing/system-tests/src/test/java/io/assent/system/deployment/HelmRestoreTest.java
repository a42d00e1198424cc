package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.launcher.Command;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests the Helm chart's manifests for a restore, and runs the script of its init container with a stub of sleep. */
@EnabledOnOs(
        value = OS.LINUX,
        architectures = "amd64",
        disabledReason = "skipped: Helm is here for Linux on amd64 only")
@SystemTest
class HelmRestoreTest {

    private static final String VALUES = """
            image: {repository: registry/assent}
            allowedHosts: ["*.shop.svc"]
            raft: {certificate: nodes-tls, open: true}
            existingSecret: shared
            """;
    private static final int SLEPT = 42;

    private final RenderedChart chart = RenderedChart.withValuesFile(VALUES, "restore=true", "initialNodes=3");

    @TempDir
    Path directory;

    @Test
    void theFirstPodRestoresAndTheOthersJoinIt() {
        String join = "assent.cluster.join=http://tx-0.tx-nodes.shop.svc.cluster.local:8080";

        assertThat(chart.joinFiles())
                .isEqualTo(Map.of(
                        "tx-0.properties", "assent.cluster.restore=/restore",
                        "tx-1.properties", join,
                        "tx-2.properties", join));
    }

    @Test
    void bothContainersShareBackupsThatAreDeletedWithThePod() {
        JsonNode init = chart.pod().at("/initContainers/0");

        assertThat(chart.pod().path("volumes"))
                .anyMatch(volume -> volume.path("name").asString().equals("restore") && volume.has("emptyDir"));
        assertThat(init.findValuesAsString("mountPath")).containsExactly("/data", "/restore");
        assertThat(chart.container().findValuesAsString("mountPath")).contains("/restore");
        for (String field : new String[] {"/image", "/env/0", "/resources", "/securityContext"}) {
            assertThat(init.at(field)).isEqualTo(chart.container().at(field));
        }
    }

    @Test
    void aPodHasNoRestoreContainerOrVolumeByDefault() {
        assertThat(RenderedChart.withValuesFile(VALUES).pod().toString()).doesNotContain("restore");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            restore=true                        | initialNodes must equal nodes
            restore=true initialNodes=3 nodes=5 | initialNodes must equal nodes
            restore=/backups initialNodes=3     | boolean
            """)
    void rejectsInvalidValuesForARestore(String values, String message) {
        assertThatThrownBy(() -> RenderedChart.withValuesFile(VALUES, values.split(" ")))
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            tx-0  | restore/group-0.backup | true
            tx-0  | data/restore-grant     | true
            tx-0  | data/raft/lock         | true
            tx-0  | data/raft/group/log    | false
            tx-1  | data/restore-grant     | false
            tx-10 | data/restore-grant     | false
            """)
    void onlyTheFirstPodWaitsAndOnlyIfItHasNoData(String pod, String file, boolean expected) throws IOException {
        create(file);

        assertThat(waits(pod)).isEqualTo(expected);
    }

    @Test
    void aPodThatRestartsWithoutDataNeedsANewConfirmation() throws IOException {
        create("restore/group-0.backup");
        create("restore/ready");

        assertThat(waits("tx-0")).isFalse();
        assertThat(waits("tx-0")).isTrue();
    }

    private Path create(String name) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, "");
    }

    /** Returns whether the init container waits. The stub of sleep fails, which ends the script. */
    private boolean waits(String pod) throws IOException {
        Path sleep = Files.writeString(create("bin/sleep"), "#!/bin/sh\nexit " + SLEPT);
        Files.setPosixFilePermissions(sleep, PosixFilePermissions.fromString("rwx------"));
        Command.Result result = RestoreContainer.command(
                        chart, pod, directory.resolve("data"), directory.resolve("restore"))
                .environment(variables -> variables.put("PATH", sleep.getParent() + ":" + variables.get("PATH")))
                .run();
        assertThat(result.status()).as(result.output()).isIn(0, SLEPT);
        return result.status() == SLEPT;
    }
}
