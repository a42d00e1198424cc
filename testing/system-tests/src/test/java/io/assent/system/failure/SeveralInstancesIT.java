package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.Attempt;
import io.assent.demo.cluster.LedgerAudit;
import io.assent.demo.cluster.LocalCluster;
import io.assent.demo.cluster.ScriptedTransfers;
import io.assent.demo.cluster.TransferLoad;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.system.TestDatabases;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests services that have several instances. The setup runs each bank as two instances on one database, behind a
 * round-robin load balancer (rule P9). One bank uses PostgreSQL and the other MariaDB. While customers transfer money,
 * the test performs a rolling restart of all instances and then permanently kills one instance of each bank after its
 * vote. No transfer may be lost.
 *
 * <p>Each instance is restarted once by default, or fifty times with {@code -Dassent.restarts=50}.
 */
@FullTierTest
class SeveralInstancesIT {

    private static final int RESTARTS = Integer.getInteger("assent.restarts", 1);

    /** The percentage of transfers that may fail during the restarts. */
    private static final int MAX_FAILED_PERCENT = 5;

    private static final int COMMITS_AFTER_FAULT = 10;

    /** The time that a customer waits between two transfers. */
    private static final Duration PAUSE = Duration.ofMillis(400);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final List<BankInstances> banks = new ArrayList<>();
    private LocalCluster cluster;
    private ClusterWorkload workload;

    private void startCluster() throws Exception {
        List<String> program = TestJars.bank().program();
        cluster = new LocalCluster(
                // A starting bank uses all processors, which must not be mistaken for a coordinator failure.
                TestJars.coordinator().program(CrashableCluster.SLOW_ELECTIONS),
                program,
                directory,
                TestDatabases.parse("postgres+mariadb", directory));
        cluster.startWithoutBanks();
        for (int bank = 0; bank < cluster.banks().size(); bank++) {
            banks.add(new BankInstances(cluster, bank, program, directory));
        }
        // Start the first instance alone. PostgreSQL rejects concurrent attempts to create the same table.
        addInstanceToEachBank();
        workload = new ClusterWorkload(cluster, ClusterWorkload.ALL_PROTOCOLS);
        cluster.coordinators().forEach(workload::awaitReady);
        workload.openAccounts();
        addInstanceToEachBank();
    }

    private void addInstanceToEachBank() {
        banks.forEach(BankInstances::start);
        banks.forEach(BankInstances::awaitReady);
    }

    @AfterEach
    void stopCluster() {
        banks.forEach(BankInstances::close);
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void noTransferIsLostWhenInstancesRestartOrFailPermanently() throws Exception {
        startCluster();
        Attempt scripted;
        // Each bank is listed twice, so that some transfers call one bank twice and may reach both of its instances.
        TransferLoad load = new TransferLoad(
                List.of(cluster.bankA(), cluster.bankA(), cluster.bankB(), cluster.bankB()),
                () -> Polling.pause(PAUSE),
                List.of(Protocol.TWO_PHASE));
        load.start();
        try {
            for (int restart = 0; restart < RESTARTS; restart++) {
                performRollingRestart();
                awaitCommits(load);
            }
            assertThat(load.failures())
                    .allMatch(response -> response.contains("\"detail\":\""), "is a problem with a detail")
                    .hasSizeLessThanOrEqualTo(load.attempts().size() * MAX_FAILED_PERCENT / 100);
            scripted = killInstancesAfterVote();
            awaitCommits(load);
        } finally {
            load.stop();
        }
        verifyFinalState(
                Stream.concat(Stream.of(scripted), load.attempts().stream()).toList());
    }

    /** Restarts the instances of both banks concurrently, as two independent teams might. */
    private void performRollingRestart() {
        for (int instance = 0; instance < 2; instance++) {
            banks.forEach(BankInstances::stopOldest);
            addInstanceToEachBank();
        }
    }

    private static void awaitCommits(TransferLoad load) {
        int wanted = load.committed() + COMMITS_AFTER_FAULT;
        Polling.until("more transfers commit", Timeouts.CONDITION, () -> load.committed() >= wanted);
    }

    /** Kills one instance of each bank after it has voted for a transfer, which then commits. */
    private Attempt killInstancesAfterVote() {
        ScriptedTransfers scripted = workload.transfersThrough(cluster.coordinators());
        Server payer = banks.getFirst().running().getFirst();
        Server payee = banks.getLast().running().getFirst();
        scripted.execute(List.of(
                scripted.debit(payer, "1.00", true),
                scripted.credit(payee, "1.00", true),
                transaction -> payer.kill(),
                transaction -> payee.kill()));
        return scripted.attempts().getFirst();
    }

    /**
     * Verifies that nothing is in doubt, unacknowledged or locked, and that the ledgers match the reported outcomes.
     */
    private void verifyFinalState(List<Attempt> attempts) throws SQLException {
        // Killed instances cannot acknowledge, so their commits must arrive through the load balancer.
        workload.awaitSettled();
        // Uncommitted transactions that the killed instances began release their locks only when they time out.
        for (BankDatabase database : cluster.databases()) {
            Polling.until("no account is locked", Timeouts.CONDITION, () -> isUnlocked(database));
        }
        banks.forEach(BankInstances::stopAll);
        LedgerAudit audit = LedgerAudit.read(cluster.databases());
        assertThat(audit.violations(audit.openingTotal(), attempts)).isEmpty();
    }

    private static boolean isUnlocked(BankDatabase database) {
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            return statement.execute("select id from account for update nowait");
        } catch (SQLException e) {
            return false;
        }
    }
}
