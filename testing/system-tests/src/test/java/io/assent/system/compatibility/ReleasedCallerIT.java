package io.assent.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.LedgerAudit;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.system.BankRequests;
import io.assent.system.ServerGroup;
import io.assent.system.TestDatabases;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import io.assent.system.failure.LoadBalancer;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that no transfer fails while a called bank is upgraded behind its load balancer. The calling bank keeps running
 * its release, with whatever it has learned from the responses of the earlier instance.
 */
@FullTierTest
class ReleasedCallerIT {

    private static final List<String> ACCOUNTS = List.of("ann", "bob", "cat", "dan");
    private static final int COMMITS_PER_STAGE = 40;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final ClusterClient client = new ClusterClient(Timeouts.REQUEST);
    private final AtomicInteger commits = new AtomicInteger();
    private final List<CompletableFuture<Void>> load = new ArrayList<>();
    private volatile boolean running = true;

    /** The releases before 0.0.6 present their proofs in the same way as each other. */
    static Stream<Release> releases() {
        return Stream.of("6bdd67f4", "ee24a783").map(Release::new);
    }

    @ParameterizedTest
    @MethodSource("releases")
    void noTransferFailsWhileTheCalledBankIsUpgraded(Release release) throws IOException {
        Server called = new Server("called", Ports.freeUrl(), List.of(), directory);
        try (BankDatabase database = TestDatabases.startPostgres(directory);
                ServerGroup servers = new ServerGroup(directory);
                LoadBalancer balancer = new LoadBalancer(called.url())) {
            Server coordinator = servers.startCoordinator(TestJars.coordinator().program());
            Server caller = servers.startBank("caller", release.bank().program(), coordinator);
            List<String> arguments = new ArrayList<>(database.arguments());
            arguments.addAll(List.of("--assent.participant.id=called", "--assent.coordinators=" + coordinator.url()));
            Server earlier =
                    startInstance(servers, balancer, "earlier", release.bank().program(), arguments);
            for (String account : ACCOUNTS) {
                Stream.of(caller, called)
                        .forEach(bank -> client.openAccount(bank, account, BigDecimal.valueOf(10_000)));
            }
            ACCOUNTS.forEach(account -> transfer(called, caller, caller, account));

            ACCOUNTS.forEach(account -> load.add(CompletableFuture.runAsync(
                    () -> {
                        while (running) {
                            transfer(caller, called, caller, account);
                        }
                    },
                    Thread::startVirtualThread)));
            awaitCommits();
            Server upgraded =
                    startInstance(servers, balancer, "upgraded", TestJars.bank().program(), arguments);
            awaitCommits();
            balancer.remove(earlier);
            Polling.until("the earlier instance is removed", Timeouts.CONDITION, () -> !balancer.routesTo(earlier));
            awaitCommits();
            ChildProcess.stopAll(List.of(earlier));
            awaitCommits();
            running = false;
            load.forEach(CompletableFuture::join);

            // The last response on the path of a debit came from the instance that has stopped.
            ACCOUNTS.forEach(account -> transfer(called, caller, caller, account));

            ChildProcess.stopAll(List.of(caller, upgraded));
            LedgerAudit audit = LedgerAudit.read(List.of(servers.databaseOf("caller"), database));
            assertThat(audit.violations(audit.openingTotal(), List.of())).isEmpty();
            assertThat(audit.committed()).hasSize(commits.get());
        }
    }

    private static Server startInstance(
            ServerGroup servers, LoadBalancer balancer, String name, List<String> program, List<String> arguments) {
        Server instance = servers.start(name, Ports.freeUrl(), Timeouts.withLongServiceTimeouts(program), arguments);
        balancer.add(instance);
        servers.awaitReady();
        Polling.until(name + " receives requests", Timeouts.CONDITION, () -> balancer.routesTo(instance));
        return instance;
    }

    private void transfer(Server from, Server to, Server initiator, String account) {
        BankRequests.transfer(
                initiator,
                new BankRequests.Account(from, account),
                new BankRequests.Account(to, account),
                "0.01",
                Protocol.TWO_PHASE);
        commits.incrementAndGet();
    }

    private void awaitCommits() {
        int wanted = commits.get() + COMMITS_PER_STAGE;
        Polling.until("more transfers commit", Timeouts.CONDITION, () -> {
            load.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
            return commits.get() >= wanted;
        });
    }
}
