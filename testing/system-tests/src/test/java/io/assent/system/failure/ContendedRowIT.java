package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.LocalCluster;
import io.assent.demo.cluster.TransferLoad;
import io.assent.launcher.Polling;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.system.BankRequests;
import io.assent.system.TestDatabases;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.web.client.RestClientException;

/** Tests that calls that time out while they wait for a row do not keep that row locked afterwards (rule P12). */
@FullTierTest
class ContendedRowIT {

    private static final int TIMED_OUT_CALLS = 4;
    private static final String ACCOUNT = TransferLoad.account(0);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private LocalCluster cluster;

    @Test
    void timedOutCallsReleaseTheirRowLockBeforeTheTransactionDeadline() throws Exception {
        cluster = new LocalCluster(
                TestJars.coordinator().program(),
                TestJars.bank().program("-Dspring.http.clients.read-timeout=2s", "-Dassent.initiator.timeout=1h"),
                directory,
                TestDatabases.parse("postgres", directory));
        ClusterWorkload workload = ClusterWorkload.prepare(cluster, List.of(Protocol.TWO_PHASE));
        // Once a call has succeeded, the called bank no longer enlists its branches with the coordinators.
        Polling.until("a first payment commits", Timeouts.CONDITION, this::pay);

        try (Connection holder = cluster.databases().getFirst().connect();
                PreparedStatement lock = holder.prepareStatement("update account set balance = balance where id = ?")) {
            holder.setAutoCommit(false);
            lock.setString(1, ACCOUNT);
            assertThat(lock.executeUpdate()).isOne();
            for (int call = 0; call < TIMED_OUT_CALLS; call++) {
                assertThat(pay()).isFalse();
            }
            holder.rollback();
        }

        Polling.until("a payment into the same account commits", Timeouts.CONDITION, this::pay);
        assertThat(cluster.bankA().log()).content().contains("whose transaction has ended without it");
        workload.verifyFinalState();
    }

    /** Pays from the bank that requests no early votes, so that the called branch stays unprepared. */
    private boolean pay() {
        try {
            BankRequests.transfer(
                    new BankRequests.Account(cluster.bankB(), ACCOUNT),
                    new BankRequests.Account(cluster.bankA(), ACCOUNT),
                    "0.01",
                    Protocol.TWO_PHASE);
            return true;
        } catch (RestClientException e) {
            return false;
        }
    }
}
