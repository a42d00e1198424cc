package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.Databases;
import io.assent.demo.cluster.LocalCluster;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a rolling restart of a cluster with two groups fails no transfer and logs nothing alarming. */
@FullTierTest
class RollingRestartIT {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private LocalCluster cluster;

    @Test
    void tenRollingRestartsAbortNoTransferAndLogNoError() throws Exception {
        createCluster("-Dassent.cluster.groups=2");

        RollingRestarts.run(cluster, 10 * cluster.coordinators().size());

        verifyLogs();
        new ClusterWorkload(cluster, ClusterWorkload.ALL_PROTOCOLS).verifyFinalState();
    }

    private void createCluster(String... options) {
        cluster = new LocalCluster(
                Timeouts.withSlowElections(TestJars.coordinator().program(options)),
                TestJars.bank().program(),
                directory,
                Databases.EMBEDDED);
    }

    private void verifyLogs() throws IOException {
        for (Server coordinator : cluster.coordinators()) {
            assertThat(Files.readAllLines(coordinator.log()))
                    .as("the log of %s", coordinator.name())
                    .anyMatch(line -> line.contains("This node is ready"))
                    .filteredOn(line -> line.matches("\\s+(at|Caused by:) .*|.* ERROR .*|.* WARN .*(Grpc|may abort).*"))
                    .isEmpty();
        }
    }
}
