package io.assent.system.compatibility;

import io.assent.demo.cluster.Databases;
import io.assent.demo.cluster.LocalCluster;
import io.assent.protocol.FullTierTest;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import io.assent.system.failure.RollingRestarts;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests that services on a released SDK need no change to get through a rolling restart of the coordinators. */
@FullTierTest
class ReleasedBankRestartIT {

    @Test
    void aRollingRestartOfTheCoordinatorsAbortsNoTransfer(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws IOException {
        try (LocalCluster cluster = new LocalCluster(
                Timeouts.withSlowElections(TestJars.coordinator().program()),
                Release.LAST.bank().program(),
                directory,
                Databases.EMBEDDED)) {
            RollingRestarts.run(cluster, cluster.coordinators().size());
        }
    }
}
