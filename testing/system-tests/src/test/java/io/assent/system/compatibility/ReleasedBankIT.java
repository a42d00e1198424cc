package io.assent.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.LedgerAudit;
import io.assent.demo.cluster.ScriptedTransfers;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Jvm;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.protocol.Protocol;
import io.assent.protocol.Repository;
import io.assent.protocol.SystemTest;
import io.assent.system.BankRequests;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the sample bank of the last release works with the current coordinator and bank, and that every released
 * property, route and metric still exists.
 */
@SystemTest
class ReleasedBankIT {

    private static final String WRITE = "assent.released.write";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private ServerGroup servers;

    private final ClusterClient client = new ClusterClient(Duration.ofSeconds(40));

    @BeforeEach
    void createGroup() {
        servers = new ServerGroup(directory);
    }

    @Test
    void aReleasedBankWorksWithThisBuildAndNoPropertyRouteOrMetricIsRemoved() throws IOException {
        List<String> asReleased = Release.LAST.bank().program();
        Server coordinator = servers.startCoordinator(
                TestJars.coordinator().program(), ReleasedNames.OPTION, ReleasedNames.LRA_OPTION);
        Server released = servers.startBank("released", asReleased, coordinator);
        Server current = servers.startBank("current", TestJars.bank().program(), coordinator, ReleasedNames.OPTION);
        List<Server> banks = List.of(released, current);

        transferBetweenAll(coordinator, banks);
        killBetweenVoteAndCommit(coordinator, released, current);
        // The restarted bank registers its counter of local calls only at the first one.
        client.openAccount(current, "late", BigDecimal.TEN);

        List<String> names = new ReleasedNames().of(Repository.ROOT, coordinator, current);
        assertThat(names).containsAll(Files.readAllLines(Release.LAST.namesFile()));
        assertThat(new ReleasedNames().scrapeMetricNames(coordinator, current))
                .as("the metrics that the alerts and the dashboard in deploy/ query")
                .containsAll(WatchedMetrics.queried());
        for (Server bank : banks) {
            Polling.until(
                    bank.name() + " is not in doubt",
                    Timeouts.CONDITION,
                    () -> client.prepared(bank).isEmpty());
        }
        ChildProcess.stopAll(banks);
        LedgerAudit audit = LedgerAudit.read(
                banks.stream().map(bank -> servers.databaseOf(bank.name())).toList());
        assertThat(audit.violations(audit.openingTotal(), List.of())).isEmpty();
    }

    /** Each bank initiates a transfer to each bank, under each protocol. */
    private void transferBetweenAll(Server coordinator, List<Server> banks) {
        servers.awaitReady();
        for (Server bank : banks) {
            ScriptedTransfers.ACCOUNTS.forEach(account -> client.openAccount(bank, account, BigDecimal.valueOf(100)));
        }
        for (Protocol protocol : Protocol.values()) {
            for (Server from : banks) {
                for (Server to : banks) {
                    BankRequests.transfer(
                            new BankRequests.Account(from, ScriptedTransfers.ACCOUNTS.getFirst()),
                            new BankRequests.Account(to, ScriptedTransfers.ACCOUNTS.getLast()),
                            "1",
                            protocol);
                }
            }
        }
        Polling.until(
                "every commit is acknowledged",
                Timeouts.CONDITION,
                () -> client.unacknowledgedBranches(List.of(coordinator)) == 0);
    }

    private void killBetweenVoteAndCommit(Server coordinator, Server payer, Server payee) {
        ScriptedTransfers transfers = new ScriptedTransfers(
                new RestCoordinatorClient(List.of(coordinator.url()), null, Timeouts.REQUEST, Timeouts.REQUEST),
                Protocol.TWO_PHASE);
        for (Server victim : List.of(payer, payee)) {
            transfers.execute(List.of(transfers.debit(payer, "1", true), transfers.credit(payee, "1", true), id -> {
                victim.kill();
                victim.start();
                client.awaitReady(victim);
            }));
        }
    }

    /** Records the names of the last release. */
    @Test
    @EnabledIfSystemProperty(named = WRITE, matches = "true")
    void writesARelease() throws IOException {
        Release release = Release.LAST;
        Server coordinator = servers.startCoordinator(
                Jvm.jar(release.coordinatorJar()), ReleasedNames.OPTION, ReleasedNames.LRA_OPTION);
        Server bank = servers.startBank("bank", release.bank().program(), coordinator, ReleasedNames.OPTION);
        transferBetweenAll(coordinator, List.of(bank));

        Files.write(release.namesFile(), new ReleasedNames().of(release.checkout(), coordinator, bank));

        assertThat(release.namesFile()).isNotEmptyFile();
    }
}
