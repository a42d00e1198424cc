package io.assent.demo;

import io.assent.demo.cluster.Attempt;
import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.DemoException;
import io.assent.demo.cluster.LedgerAudit;
import io.assent.demo.cluster.LocalCluster;
import io.assent.demo.cluster.ScriptedTransfers;
import io.assent.demo.cluster.TotalAuditor;
import io.assent.demo.cluster.TransferLoad;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.participant.Deadline;
import io.assent.participant.DistributedDeadlockException;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.protocol.Protocol;
import java.math.BigDecimal;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.springframework.http.HttpStatus;
import org.springframework.web.client.HttpClientErrorException;

/** The steps of the demo: start the cluster, kill its servers under load, and audit the databases. */
final class DemoScenario {

    private static final BigDecimal OPENING_BALANCE = new BigDecimal("100.00");
    private static final int DEADLOCK_ATTEMPTS = 5;
    private static final Duration READING_TIME = Duration.ofSeconds(3);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final LocalCluster cluster;
    private final Protocol protocol;
    private final DemoOutput output;
    private final ClusterClient client = new ClusterClient(Duration.ofSeconds(15));
    private final RestCoordinatorClient coordinators;
    private final ScriptedTransfers scripted;
    private final TransferLoad load;
    private final List<InFlight> kills = new ArrayList<>();

    DemoScenario(LocalCluster cluster, Protocol protocol, DemoOutput output) {
        this.cluster = cluster;
        this.protocol = protocol;
        this.output = output;
        List<URI> urls = cluster.coordinators().stream().map(Server::url).toList();
        this.coordinators = new RestCoordinatorClient(urls, null, Duration.ofSeconds(2), Duration.ofSeconds(10));
        this.scripted = new ScriptedTransfers(coordinators, protocol);
        this.load = new TransferLoad(cluster.banks(), List.of(protocol)).withReferences();
    }

    /** Runs the scenario, which leaves the banks stopped, and returns whether every check passed. */
    boolean run() {
        start();
        output.heading("Transferring money");
        load.start();
        await("the first 50 transfers commit", () -> load.committed() >= 50);
        output.event(
                load.committed() + " transfers committed. " + TransferLoad.CLIENTS + " clients send at each kill.");
        readTotals();
        Server firstLeader = leader();
        Duration failoverGap = killLeader(firstLeader);
        if (protocol == Protocol.TWO_PHASE) {
            killBankBetweenVoteAndOutcome();
        } else {
            killBankWithPreparedBranches();
        }
        awaitReady(List.of(firstLeader));
        load.awaitCommits();
        if (protocol == Protocol.THREE_PHASE) {
            killAllCoordinators();
        }
        cluster.databases().forEach(this::killDatabaseServer);
        killBankBetweenTwoCalls();
        load.awaitCommits();
        load.stop();
        Duration laterGap = load.takeLongestCommitGap();
        resolveDeadlock();
        settle();
        return audit(failoverGap, Collections.max(List.of(failoverGap, laterGap)));
    }

    private void start() {
        output.heading("Starting three coordinators and two banks, which can take a minute on a slow machine");
        cluster.start();
        cluster.databaseServers().forEach(this::announce);
        awaitReady(List.of(cluster.coordinators().getFirst()));
        output.event("Console: " + consoleUrl());
        awaitReady(cluster.all().subList(1, cluster.all().size()));
        for (Server bank : cluster.banks()) {
            accounts().forEach(account -> client.openAccount(bank, account, OPENING_BALANCE));
        }
        output.event("Each bank has " + accounts().size() + " accounts of " + OPENING_BALANCE + ". Total: " + total());
    }

    private String consoleUrl() {
        return cluster.coordinators().getFirst().url() + "/console";
    }

    private static List<String> accounts() {
        List<String> accounts = new ArrayList<>(ScriptedTransfers.ACCOUNTS);
        for (int number = 0; number < TransferLoad.ACCOUNTS; number++) {
            accounts.add(TransferLoad.account(number));
        }
        return accounts;
    }

    private BigDecimal total() {
        return OPENING_BALANCE.multiply(
                BigDecimal.valueOf((long) cluster.banks().size() * accounts().size()));
    }

    private void readTotals() {
        output.heading("Summing both banks while the transfers run");
        TotalAuditor auditor = new TotalAuditor(cluster.banks(), total(), TIMEOUT);
        Deadline end = Deadline.in(READING_TIME);
        Deadline timeout = Deadline.in(TIMEOUT);
        // On a slow machine, the first pauses can reach their limit.
        while (!end.isOver() || (auditor.consistent().right() == 0 && !timeout.isOver())) {
            auditor.read();
        }
        output.event("With plain reads:  " + auditor.plain() + ".");
        output.event("In a commit pause: " + auditor.consistent() + ".");
        if (auditor.consistent().wrong() > 0 || auditor.consistent().right() == 0) {
            throw new DemoException("The reads in a commit pause gave no total, or one other than " + total() + ".");
        }
    }

    private void awaitReady(List<Server> servers) {
        for (Server server : servers) {
            client.awaitReady(server);
            announce(server);
        }
    }

    private void announce(Server server) {
        output.event(server.name() + " is ready at " + server.url());
    }

    private void restart(List<Server> servers) {
        servers.forEach(Server::start);
        awaitReady(servers);
    }

    private Server leader() {
        return client.awaitLeader(cluster.coordinators());
    }

    /** Returns the longest time without a commit during the failover. */
    private Duration killLeader(Server leader) {
        output.heading("kill -9 of the leading coordinator, in the middle of commits");
        load.takeLongestCommitGap();
        kill(leader, "Killed the leader, " + leader.name() + ".");
        load.awaitCommits();
        Duration gap = load.takeLongestCommitGap();
        output.event(leader().name() + " is the new leader. Commits resumed after " + gap.toMillis() + " ms.");
        // The node starts while the next step runs. The other two are a majority.
        leader.start();
        return gap;
    }

    private void killBankBetweenVoteAndOutcome() {
        output.heading("kill -9 of a bank after its vote, before it learns the outcome");
        Server victim = cluster.bankA();
        String transaction = scripted.execute(List.of(
                scripted.debit(victim, "5.00", true), scripted.credit(cluster.bankB(), "5.00", true), id -> {
                    kill(victim, "Killed " + victim.name() + " after it voted YES.", id);
                    victim.start();
                }));
        output.event("Transaction " + transaction + " committed all the same.");
        awaitReady(List.of(victim));
        await(
                victim.name() + " has learned the outcome",
                () -> client.transaction(leader(), transaction, "linearizable")
                        .filter(view -> "COMMITTED".equals(view.state()))
                        .isPresent());
        output.event(victim.name() + " recovered its prepared branch and committed it.");
    }

    /** These protocols ignore a vote that precedes PREPARE, so the kill cannot be scripted and relies on the load. */
    private void killBankWithPreparedBranches() {
        output.heading("kill -9 of a bank that has prepared branches");
        Server victim = cluster.bankA();
        await(
                victim.name() + " has a prepared branch",
                () -> !client.prepared(victim).isEmpty());
        kill(victim, "Killed " + victim.name() + ".");
        restart(List.of(victim));
        load.awaitCommits();
        output.event(victim.name() + " recovered its prepared branches. Transfers commit again.");
    }

    /** The bank keeps running and has to reconnect by itself. */
    private void killDatabaseServer(BankDatabase database) {
        Server server = database.server();
        if (server == null) {
            return;
        }
        output.heading("kill -9 of the database server of " + database.bank() + ", in the middle of commits");
        kill(server, "Killed " + server.name() + ".");
        server.start();
        database.awaitUp();
        announce(server);
        load.awaitCommits();
        output.event(database.bank() + " recovered its branches without a restart. Transfers commit again.");
    }

    /** Under three-phase commit, banks complete a transaction themselves if one of them knows the decision. */
    private void killAllCoordinators() {
        output.heading("kill -9 of all three coordinators at once");
        await(
                "both banks have a prepared branch",
                () -> cluster.banks().stream()
                        .noneMatch(bank -> client.prepared(bank).isEmpty()));
        cluster.coordinators().forEach(Server::kill);
        load.pace().slowDown();
        Set<String> inDoubt = client.inDoubt(cluster.banks());
        output.event("No coordinator is running. " + inDoubt.size() + " transactions are in doubt at the banks.");
        Set<String> blocked = new TreeSet<>(inDoubt);
        Polling.within(Duration.ofSeconds(20), () -> {
            blocked.retainAll(client.inDoubt(cluster.banks()));
            return blocked.isEmpty();
        });
        output.event("The banks completed " + (inDoubt.size() - blocked.size()) + " by themselves, because one bank"
                + " knew the decision or had not voted. Waiting for a coordinator: " + blocked.size());
        restart(cluster.coordinators());
        load.awaitCommits();
        output.event(leader().name() + " is the new leader. Transfers commit again.");
    }

    private void killBankBetweenTwoCalls() {
        output.heading("kill -9 of a bank between two calls of one transaction");
        Server victim = cluster.bankB();
        try {
            scripted.execute(List.of(
                    scripted.debit(victim, "7.00", false),
                    id -> {
                        kill(victim, "Killed " + victim.name() + " after the first of two calls.", id);
                        restart(List.of(victim));
                    },
                    scripted.credit(victim, "7.00", false)));
            throw new DemoException("The transaction committed although the work of its first call was lost.");
        } catch (HttpClientErrorException e) {
            if (e.getStatusCode().value() != HttpStatus.CONFLICT.value()) {
                throw new DemoException("The second call failed for an unexpected reason: " + e.getMessage(), e);
            }
            output.event("The second call was rejected with 409 branch-lost, and the transaction aborted.");
        } catch (TransactionAbortedException e) {
            output.event("The transaction aborted: " + e.reason().code());
        }
    }

    /** On a slow machine, H2's lock timeout of two seconds can come first. */
    private void resolveDeadlock() {
        output.heading("Two transfers that lock the same accounts in opposite orders");
        for (int attempt = 0; attempt < DEADLOCK_ATTEMPTS; attempt++) {
            List<Throwable> failures = scripted.executeCrosswise(
                    scripted.debit(cluster.bankA(), "1.00", false), scripted.credit(cluster.bankB(), "1.00", false));
            failures.forEach(failure -> output.event(String.valueOf(failure.getMessage())));
            if (failures.size() == 1 && failures.getFirst() instanceof DistributedDeadlockException) {
                output.event("The other transfer committed.");
                return;
            }
        }
        throw new DemoException("The deadlock did not end with exactly one victim.");
    }

    private void kill(Server victim, String message, String... scriptedTransactions) {
        // Clients pause briefly after an aborted transfer.
        int requests = Polling.untilPresent(
                "a transfer is in progress",
                TIMEOUT,
                () -> Optional.of(load.inProgress()).filter(count -> count > 0));
        victim.kill();
        if (!cluster.coordinators().contains(victim)) {
            // No transfer can commit until the server is back.
            load.pace().slowDown();
        }
        InFlight inFlight = InFlight.atSurvivors(client, cluster, List.of(scriptedTransactions));
        kills.add(inFlight);
        output.event(message + " Clients waiting: " + requests + ". " + inFlight);
    }

    private static void await(String description, BooleanSupplier condition) {
        Polling.until(description, TIMEOUT, condition);
    }

    private void settle() {
        output.heading("Completing the open transactions");
        await(
                "no branch is prepared and every commit is acknowledged",
                () -> cluster.banks().stream().allMatch(client::isSettled)
                        && client.unacknowledgedBranches(cluster.coordinators()) == 0);
        output.event("No branch is in doubt, and every commit is acknowledged.");
    }

    private boolean audit(Duration failoverGap, Duration longestGap) {
        output.heading("Stopping both banks and reading their databases with SQL");
        ChildProcess.stopAll(cluster.banks());
        LedgerAudit audit = LedgerAudit.read(cluster.databases());
        List<Attempt> attempts = Stream.concat(load.attempts().stream(), scripted.attempts().stream())
                .toList();
        List<String> violations = new ArrayList<>(audit.violations(total(), attempts));
        violations.addAll(new OutcomeComparison(coordinators, cluster.banks()).contradictions(audit, attempts));
        if (kills.stream().allMatch(InFlight::isEmpty)) {
            violations.add("No kill interrupted a transaction, so this run proves nothing");
        }
        output.line("");
        new DemoSummary(attempts, audit, failoverGap, longestGap).lines().forEach(output::line);
        return output.verdict(violations, "every transfer committed at both banks or at neither.");
    }

    /** Starts the banks again and prints how to use the running cluster. */
    void leaveRunning() {
        output.heading("Starting the banks again");
        restart(cluster.banks());
        output.runningServers(Stream.concat(cluster.all().stream(), cluster.databaseServers().stream())
                .toList());
        output.line("Open the console at " + consoleUrl() + ", or try these commands:");
        output.transferCommands(cluster.bankA(), cluster.bankB());
        output.line("  curl -s '" + cluster.bankA().url() + ClusterClient.consistentTotalPath(cluster.banks()) + "'");
        output.line("  curl -s " + cluster.coordinators().getFirst().url() + "/v1/cluster");
    }
}
