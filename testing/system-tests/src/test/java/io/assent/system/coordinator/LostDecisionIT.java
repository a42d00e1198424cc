package io.assent.system.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Directories;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.api.ContradictionsView;
import io.assent.protocol.api.FoundTransactionView;
import io.assent.protocol.api.HeuristicView;
import io.assent.protocol.api.TransactionsView;
import io.assent.system.BankRequests;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests that a lost decision is reported. A single coordinator starts from an old copy of its data, and so reports
 * ABORTED for a transfer of each protocol that two banks have committed.
 */
@SystemTest
@Tag("L14")
@Tag("L15")
@Tag("P16")
class LostDecisionIT {

    private static final String HISTORY = "history.mv.db";

    private final ClusterClient client = new ClusterClient(Timeouts.REQUEST);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    void historyAndBranchesReportTheCommitsThatACoordinatorHasLost() throws IOException {
        try (ServerGroup servers = new ServerGroup(directory)) {
            Server coordinator = servers.startCoordinator(TestJars.coordinator().program());
            Server payer = servers.startBank("bank-a", TestJars.bank().program(), coordinator);
            Server payee = servers.startBank("bank-b", TestJars.bank().program(), coordinator);
            servers.awaitReady();
            copyData(coordinator);
            List<FoundTransactionView> transfers = transferInEachProtocol(coordinator, payer, payee);
            assertThat(contradictions(coordinator)).isEmpty();

            restartFromCopy(coordinator);
            Polling.until(
                    "the history is compared",
                    Timeouts.CONDITION,
                    () -> contradictions(coordinator).size() == 3);
            for (FoundTransactionView transfer : transfers) {
                repeatCommitRequest(coordinator, transfer);
            }
            Polling.until(
                    "both branches of each transfer are listed",
                    Timeouts.CONDITION,
                    () -> heuristics(coordinator).size() == 6);

            assertThat(heuristics(coordinator))
                    .containsOnly(
                            new HeuristicView("bank-a", "COMMIT", null), new HeuristicView("bank-b", "COMMIT", null));
            for (FoundTransactionView transfer : transfers) {
                awaitLine(
                        coordinator,
                        transfer.id()
                                + " detail=\"The node's history has COMMITTED, but the group now reports ABORTED.");
                awaitLine(coordinator, transfer.id() + " branch=bank-b heuristic=COMMIT outcome=ABORTED");
                awaitLine(payee, transfer.id() + " participant=bank-b branchOutcome=COMMITTED reportedOutcome=ABORTED");
            }
            assertThat(PlainHttp.get(coordinator.url() + "/actuator/prometheus").body())
                    .contains("assent_attention{code=\"heuristic\",group=\"0\"} 3.0", "assent_contradictions 3.0");
        }
    }

    private void copyData(Server coordinator) throws IOException {
        Polling.until(
                "the group is initialized",
                Timeouts.CONDITION,
                () -> client.get(coordinator, "/v1/cluster", ClusterView.class)
                                .orElseThrow()
                                .groups()
                                .getFirst()
                                .incarnation()
                        != null);
        coordinator.signal("STOP");
        FileSystemUtils.copyRecursively(directory.resolve("coordinator"), directory.resolve("copy"));
        coordinator.signal("CONT");
    }

    private List<FoundTransactionView> transferInEachProtocol(Server coordinator, Server payer, Server payee) {
        client.openAccount(payer, "ann", BigDecimal.TEN);
        client.openAccount(payee, "bob", BigDecimal.TEN);
        for (Protocol protocol : Protocol.values()) {
            BankRequests.transfer(
                    new BankRequests.Account(payer, "ann"), new BankRequests.Account(payee, "bob"), "1", protocol);
        }
        Polling.until(
                "every transfer has finished",
                Timeouts.CONDITION,
                () -> search(coordinator, "state=COMMITTED").size() == 3
                        && client.unacknowledgedBranches(List.of(coordinator)) == 0);
        return search(coordinator, "state=COMMITTED");
    }

    /** Keeps the history, as a node does whose log a leader's snapshot replaces. */
    private void restartFromCopy(Server coordinator) throws IOException {
        Path data = directory.resolve("coordinator");
        coordinator.stop(Timeouts.CONDITION);
        Files.move(
                data.resolve(HISTORY), directory.resolve("copy").resolve(HISTORY), StandardCopyOption.REPLACE_EXISTING);
        Directories.delete(data);
        Files.move(directory.resolve("copy"), data);
        coordinator.start();
        client.awaitReady(coordinator);
    }

    /** Acts as an initiator whose response was lost. */
    private static void repeatCommitRequest(Server coordinator, FoundTransactionView transfer) throws IOException {
        List<Map<String, String>> branches = transfer.branches().stream()
                .map(branch -> Map.of("participant", branch.participant(), "endpoint", branch.endpoint()))
                .toList();
        String body = JsonMapper.shared().writeValueAsString(Map.of("branches", branches));
        assertThat(PlainHttp.post(coordinator.url() + "/v1/transactions/" + transfer.id() + "/commit", body)
                        .body())
                .contains("transaction-aborted");
    }

    private List<FoundTransactionView> search(Server coordinator, String query) {
        return client.get(coordinator, "/v1/transactions?" + query, TransactionsView.class)
                .orElseThrow()
                .transactions();
    }

    private List<HeuristicView> heuristics(Server coordinator) {
        return search(coordinator, "attention=HEURISTIC").stream()
                .flatMap(found -> found.heuristics().stream())
                .toList();
    }

    private List<ContradictionsView.Entry> contradictions(Server coordinator) {
        return client.get(coordinator, "/v1/cluster/contradictions", ContradictionsView.class)
                .orElseThrow()
                .contradictions();
    }

    private static void awaitLine(Server server, String text) {
        Polling.until(server.name() + " logs the error " + text, Timeouts.CONDITION, () -> {
            try {
                return Files.readAllLines(server.log()).stream()
                        .anyMatch(line -> line.contains("ERROR") && line.contains(text));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }
}
