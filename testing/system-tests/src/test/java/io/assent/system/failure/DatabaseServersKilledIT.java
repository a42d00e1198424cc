package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.LocalCluster;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.system.TestDatabases;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that no transfer is lost when banks or their PostgreSQL and MariaDB servers are killed during commits. The
 * tests share one cluster.
 */
@FullTierTest
class DatabaseServersKilledIT {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    @AutoClose
    private static LocalCluster cluster;

    private ClusterWorkload workload;

    @BeforeAll
    static void createCluster() throws IOException {
        cluster = new LocalCluster(
                TestJars.coordinator().program(),
                TestJars.bank().program(),
                directory,
                TestDatabases.parse("postgres+mariadb", directory));
    }

    @BeforeEach
    void startCluster() {
        workload = ClusterWorkload.prepare(cluster, ClusterWorkload.ALL_PROTOCOLS);
    }

    /** Prepared branches hold their locks until the bank is back, so its startup must not wait for those locks. */
    @Test
    void aBankKilledWithPreparedBranchesRestartsAndLosesNoTransfer() throws Exception {
        workload.underLoad(() -> {
            for (Server bank : cluster.banks()) {
                Polling.until(
                        bank.name() + " has a prepared branch",
                        Timeouts.CONDITION,
                        () -> !workload.prepared(bank).isEmpty());
                bank.kill();
                workload.restart(bank);
            }
        });

        workload.verifyFinalState();
    }

    @Test
    void banksReconnectAfterADatabaseCrashAndLoseNoTransfer() throws Exception {
        List<Long> banks = cluster.banks().stream().map(Server::pid).toList();

        workload.underLoad(() -> {
            for (BankDatabase database : cluster.databases()) {
                workload.awaitTransfer();
                Server server = Objects.requireNonNull(database.server());
                server.kill();
                server.start();
                database.awaitUp();
            }
        });

        workload.verifyFinalState();
        assertThat(cluster.banks()).extracting(Server::pid).isEqualTo(banks);
    }
}
