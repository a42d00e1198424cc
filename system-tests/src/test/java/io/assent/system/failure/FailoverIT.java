package io.assent.system.failure;

import io.assent.demo.cluster.Databases;
import io.assent.demo.cluster.LocalCluster;
import io.assent.launcher.Server;
import io.assent.system.ExtractedJar;
import io.assent.system.TestJars;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Kills the leading coordinator under load. This is the one test of {@code mvn verify} that runs a real cluster. */
class FailoverIT {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private LocalCluster cluster;

    @Test
    void everyProtocolCommitsAgainAndNothingIsLostWhenTheLeaderIsKilled() throws Exception {
        // For five starts, the class cache of TestJars would cost more than it saves.
        cluster = new LocalCluster(
                ExtractedJar.extract(TestJars.COORDINATOR, directory.resolve("coordinator-jar"))
                        .program(),
                ExtractedJar.extract(TestJars.BANK, directory.resolve("bank-jar"))
                        .program(),
                directory,
                Databases.EMBEDDED);
        ClusterWorkload workload = ClusterWorkload.prepare(cluster, ClusterWorkload.ALL_PROTOCOLS);

        workload.underLoad(() -> {
            ClusterWorkload.ALL_PROTOCOLS.forEach(workload::awaitTransferUnder);
            Server leader = workload.awaitLeader(cluster.coordinators());
            leader.kill();
            workload.awaitLeader(
                    cluster.coordinators().stream().filter(Server::isAlive).toList());
            ClusterWorkload.ALL_PROTOCOLS.forEach(workload::awaitTransferUnder);
        });

        workload.verifyFinalState();
    }
}
