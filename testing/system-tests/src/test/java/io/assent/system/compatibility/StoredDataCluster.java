package io.assent.system.compatibility;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.LedgerAudit;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.participant.internal.initiator.DistributedTransactions;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.protocol.Protocol;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.TransactionView;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.springframework.http.MediaType;
import org.springframework.web.client.RestClient;
import tools.jackson.databind.JsonNode;

/** One coordinator and one bank whose data can be moved to another directory and opened there. */
final class StoredDataCluster implements AutoCloseable {

    /**
     * The longest log retention. With this value, a coordinator also checks for expired transactions only every few
     * hours, so it still knows transactions that were stored years ago.
     */
    static final String MAX_LOG_RETENTION = "--assent.log.retention=365d";

    /** The longest history retention, without which the coordinator deletes the stored history as it starts. */
    static final String MAX_HISTORY_RETENTION = "--assent.history.retention=3650d";

    private static final String BANK = "bank";
    private static final String FIXED_KEY = "stored";

    private final Path directory;
    private final ParticipantProxy proxy;
    private final Server coordinator;
    private final Server bank;
    private final ClusterClient client = new ClusterClient(Timeouts.REQUEST);
    private final RestClient http =
            ClusterClient.restClient(Duration.ofSeconds(40)).build();
    private final RestClient propagating;
    private final DistributedTransactionTemplate template;

    /**
     * Creates the cluster without starting its servers.
     *
     * @param coordinator the Java arguments that run the coordinator, including any JVM options
     * @param bank the Java arguments that run the bank
     * @param directory the data directory, which is empty or holds the servers' stored data
     */
    StoredDataCluster(List<String> coordinator, List<String> bank, Path directory) throws IOException {
        this.directory = directory;
        URI coordinatorUrl = Ports.freeUrl();
        URI bankUrl = Ports.freeUrl();
        proxy = new ParticipantProxy(bankUrl);
        this.coordinator = server(
                "coordinator",
                coordinatorUrl,
                Stream.concat(proxy.jvmOptions().stream(), coordinator.stream()).toList(),
                "--assent.delivery.allowed-hosts=" + ParticipantProxy.BANK + "," + ParticipantProxy.SHOP,
                "--assent.lra.url=" + coordinatorUrl + "/lra-coordinator",
                "--assent.lra.allowed-urls=http://" + ParticipantProxy.TRIPS,
                "--assent.raft.space.ballast=0B",
                "--assent.node.data-dir=" + directory.resolve("coordinator"));
        this.bank = server(
                BANK,
                bankUrl,
                bank,
                "--assent.participant.id=" + BANK,
                "--assent.participant.url=http://" + ParticipantProxy.BANK,
                "--assent.coordinators=" + coordinatorUrl,
                "--bank.data-dir=" + directory.resolve(BANK));
        List<URI> coordinators = List.of(coordinatorUrl);
        propagating = ClusterClient.propagating(Duration.ofSeconds(40), coordinators);
        template = new DistributedTransactions(
                        new RestCoordinatorClient(coordinators, null, Timeouts.REQUEST, Timeouts.REQUEST),
                        LocalBranches.NONE,
                        Duration.ofSeconds(90),
                        "stored")
                .template();
    }

    private Server server(String name, URI url, List<String> program, String... arguments) {
        return Server.springBoot(name, url, program, List.of(arguments), directory);
    }

    Server coordinator() {
        return coordinator;
    }

    Server bank() {
        return bank;
    }

    ParticipantProxy proxy() {
        return proxy;
    }

    ClusterClient client() {
        return client;
    }

    void awaitReady(Server server) {
        client.awaitReady(server);
    }

    /** Takes a backup of the coordinator's only group. */
    void backUp(Path backups) throws IOException {
        for (int group = 0; group < read("/v1/cluster").path("groups").size(); group++) {
            byte[] backup = http.post()
                    .uri(coordinator.url() + "/v1/cluster/groups/" + group + "/snapshot")
                    .retrieve()
                    .requiredBody(byte[].class);
            Files.write(Files.createDirectories(backups).resolve("group-" + group + ".backup"), backup);
        }
    }

    /** Adds a second group, to which the slot of the fixed idempotency key moves. */
    void addGroup() {
        http.patch()
                .uri(coordinator.url() + "/v1/cluster")
                .contentType(MediaType.APPLICATION_JSON)
                .body(Map.of("groups", 2))
                .retrieve()
                .toBodilessEntity();
        Polling.until(
                "the slots have moved",
                Timeouts.CONDITION,
                () -> read("/v1/cluster/layout").path("settled").asBoolean());
    }

    /** Returns the body of a GET request to the coordinator. */
    JsonNode read(String path) {
        return http.get().uri(coordinator.url() + path).retrieve().requiredBody(JsonNode.class);
    }

    /**
     * Transfers money between two dedicated accounts of the bank in one transaction.
     *
     * @param name the name of the transaction and the prefix of the account names
     * @param prepareNow whether the last request asks the bank to prepare
     * @param additionalWork further work in the transaction, which receives the transaction ID
     */
    void transfer(String name, Protocol protocol, boolean prepareNow, Consumer<String> additionalWork) {
        client.openAccount(bank, name + ".payer", BigDecimal.TEN);
        client.openAccount(bank, name + ".payee", BigDecimal.TEN);
        template.withName(name).withProtocol(protocol).executeWithoutResult(context -> {
            updateAccount(name + ".payer/debit", false);
            updateAccount(name + ".payee/credit", prepareNow);
            additionalWork.accept(context.id().toString());
        });
    }

    private void updateAccount(String path, boolean prepareNow) {
        propagating
                .post()
                .uri(bank.url() + "/accounts/" + path)
                .contentType(MediaType.APPLICATION_JSON)
                .headers(headers -> {
                    if (prepareNow) {
                        headers.set(Headers.PREPARE, "now");
                    }
                })
                .body(Map.of("amount", BigDecimal.ONE))
                .retrieve()
                .toBodilessEntity();
    }

    /** Calls the shop in the current thread's transaction. */
    void callShop() {
        propagating.post().uri(proxy.shop()).retrieve().toBodilessEntity();
    }

    /** Begins a transaction with a fixed idempotency key. */
    TransactionView beginWithIdempotencyKey() {
        return http.post()
                .uri(coordinator.url() + "/v1/transactions")
                .header(Headers.IDEMPOTENCY_KEY, FIXED_KEY)
                .contentType(MediaType.APPLICATION_JSON)
                .body(Map.of("name", FIXED_KEY))
                .retrieve()
                .requiredBody(TransactionView.class);
    }

    /** Begins a transaction that has no branches. */
    String begin() {
        return http.post()
                .uri(coordinator.url() + "/v1/transactions")
                .retrieve()
                .requiredBody(TransactionView.class)
                .id();
    }

    /** Enlists the bank in the transaction at the coordinator. */
    void enlistBank(String transaction) {
        postToTransaction(
                transaction,
                "/branches",
                Map.of("participant", BANK, "endpoint", "http://" + ParticipantProxy.BANK + ParticipantProxy.ENDPOINT));
    }

    /** Sends a POST request to a path below the transaction's URL at the coordinator. */
    void postToTransaction(String transaction, String path, Map<String, ?> body) {
        http.post()
                .uri(coordinator.url() + "/v1/transactions/" + transaction + path)
                .contentType(MediaType.APPLICATION_JSON)
                .body(body)
                .retrieve()
                .toBodilessEntity();
    }

    /** Calls the bank in a transaction that has ended, and returns the response status. */
    int sendLateRequest(String transaction) {
        return http.post()
                .uri(bank.url() + "/accounts/late/credit")
                .header(Headers.TRANSACTION, transaction)
                .header(Headers.PROTOCOL, Protocol.TWO_PHASE.name())
                .header(Headers.COORDINATOR, coordinator.url().toString())
                .header(Headers.TIMEOUT, "PT10S")
                .contentType(MediaType.APPLICATION_JSON)
                .body(Map.of("amount", BigDecimal.ONE))
                .exchangeForRequiredValue(
                        (request, response) -> response.getStatusCode().value());
    }

    /** Returns the outcomes that the coordinator reports for the bank's branches of these transactions. */
    Map<String, String> outcomes(List<String> transactions) {
        return client.lookUp(coordinator, transactions, BANK);
    }

    /** Reads the bank's ledger. The bank must have exited. */
    LedgerAudit audit() {
        return LedgerAudit.read(List.of(BankDatabase.embedded(BANK, directory.resolve(BANK))));
    }

    /** Kills the servers that are still running and stops the proxy. */
    @Override
    public void close() {
        List.of(bank, coordinator).forEach(Server::kill);
        proxy.close();
    }
}
