package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.Databases;
import io.assent.demo.cluster.LocalCluster;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.Deadline;
import io.assent.participant.internal.http.RestCoordinatorClient;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.LookupRequest;
import io.assent.system.BankRequests;
import io.assent.system.TestJars;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.http.MediaType;
import org.springframework.web.client.RestClient;

/**
 * Gives each service its own secret and permissions, as the manual recommends, and verifies that everything works as it
 * does with one shared secret.
 */
@SystemTest
class PerServiceSecretsIT {

    private static final String SECRET_SUFFIX = "-0123456789abcdef0123456789abcdef";
    private static final String PARTICIPANT_SECRET = "to-participants" + SECRET_SUFFIX;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    @AutoClose
    private static LocalCluster cluster;

    private static RestClient http;

    @BeforeAll
    static void start() {
        cluster = new LocalCluster(
                TestJars.coordinator().program(), TestJars.bank().program(), directory, Databases.EMBEDDED);
        http = ClusterClient.restClient(TIMEOUT).build();
        String[] clients = Stream.of(
                        Stream.of("--assent.security.participant-secret=" + PARTICIPANT_SECRET),
                        client(0, "coordinators", "NODE"),
                        client(1, "bank-a", "INITIATOR,PARTICIPANT"),
                        client(2, "bank-b", "INITIATOR,PARTICIPANT"),
                        client(3, "prometheus", "VIEWER"))
                .flatMap(properties -> properties)
                .toArray(String[]::new);
        cluster.coordinators().forEach(coordinator -> coordinator.start(clients));
        cluster.banks()
                .forEach(bank -> bank.start(
                        "--assent.security.secret=" + PARTICIPANT_SECRET,
                        "--assent.security.require-signature=true",
                        "--assent.security.client-secret=" + bank.name() + SECRET_SUFFIX));
        ClusterClient client = new ClusterClient(Duration.ofSeconds(10));
        cluster.all().forEach(client::awaitReady);
        cluster.banks().forEach(bank -> client.openAccount(bank, "ann", new BigDecimal("100.00")));
    }

    private static Stream<String> client(int index, String name, String roles) {
        String prefix = "--assent.security.clients[" + index + "].";
        List<String> properties = new ArrayList<>(
                List.of(prefix + "name=" + name, prefix + "secret=" + name + SECRET_SUFFIX, prefix + "roles=" + roles));
        if (roles.contains("PARTICIPANT")) {
            properties.add(prefix + "participants=" + name);
        }
        return properties.stream();
    }

    @ParameterizedTest
    @EnumSource
    void transferCommitsUnderEveryProtocol(Protocol protocol) {
        BankRequests.transfer(
                new BankRequests.Account(cluster.bankA(), "ann"),
                new BankRequests.Account(cluster.bankB(), "ann"),
                "1.00",
                protocol);
    }

    @Test
    void banksSendVotesDirectlyToTheAcceptors() throws IOException {
        transferCommitsUnderEveryProtocol(Protocol.PAXOS_COMMIT);

        Polling.until(
                "an acceptor has received votes",
                TIMEOUT,
                () -> cluster.coordinators().stream()
                        .anyMatch(coordinator -> metricsOf(coordinator)
                                .lines()
                                .anyMatch(line -> line.startsWith("http_server_requests_seconds_count")
                                        && line.contains("status=\"200\"")
                                        && line.contains("uri=\"/v1/acceptor/votes\""))));
        for (Server bank : cluster.banks()) {
            assertThat(Files.readString(bank.log())).doesNotContain("An acceptor took no votes");
        }
    }

    private static String metricsOf(Server coordinator) {
        return String.valueOf(http.get()
                .uri(coordinator.url() + "/actuator/prometheus")
                .header("Authorization", "Bearer prometheus" + SECRET_SUFFIX)
                .retrieve()
                .body(String.class));
    }

    @Test
    void serviceSecretPermitsTheSdkOperationsThatAServiceNeeds() {
        for (Server coordinator : cluster.coordinators()) {
            RestCoordinatorClient sdk = new RestCoordinatorClient(
                    List.of(coordinator.url()),
                    "bank-a" + SECRET_SUFFIX,
                    Duration.ofSeconds(2),
                    Duration.ofSeconds(20));
            Deadline until = Deadline.in(TIMEOUT);
            TransactionId transaction = sdk.begin(new BeginRequest(null, null, null, null, null), until);
            sdk.enlist(transaction, Member.of("bank-a", cluster.bankA().url() + "/assent/v1/branches"), until);

            assertThat(sdk.get(transaction, until).branches()).hasSize(1);
            assertThat(sdk.abort(transaction, null, until)).hasToString("ABORTED");
            assertThat(sdk.lookup(List.of(new LookupRequest.Item(transaction.toString(), "bank-a")), until)
                            .outcomes()
                            .getFirst()
                            .outcome())
                    .isEqualTo("ABORTED");
            assertThat(sdk.cluster(until).nodes())
                    .hasSize(3)
                    .allMatch(node -> node.state().equals("UP"));
            assertThatThrownBy(
                            () -> sdk.lookup(List.of(new LookupRequest.Item(transaction.toString(), "bank-b")), until))
                    .isInstanceOf(CoordinatorRefusedException.class)
                    .hasMessageContaining("no right to speak for the participant \"bank-b\"");
        }
    }

    /** Every participant knows this secret, so it must not let one of them impersonate a coordinator to another. */
    @Test
    void banksRejectACommitThatPresentsOnlyTheParticipantSecret() {
        for (Server bank : cluster.banks()) {
            assertThat(http.post()
                            .uri(bank.url() + "/assent/v1/branches")
                            .header("Authorization", "Bearer " + PARTICIPANT_SECRET)
                            .contentType(MediaType.APPLICATION_JSON)
                            .body("{\"messages\":[{\"transaction\":\"x\",\"branch\":\"" + bank.name()
                                    + "\",\"type\":\"COMMIT\"}]}")
                            .<Integer>exchangeForRequiredValue((request, response) ->
                                    response.getStatusCode().value()))
                    .isEqualTo(403);
        }
    }

    /** Every participant knows this secret, so it must not grant access to the coordinators. */
    @Test
    void coordinatorsRejectTheParticipantSecret() {
        for (Server coordinator : cluster.coordinators()) {
            assertThat(http.get()
                            .uri(coordinator.url() + "/v1/cluster")
                            .header("Authorization", "Bearer " + PARTICIPANT_SECRET)
                            .<Integer>exchangeForRequiredValue((request, response) ->
                                    response.getStatusCode().value()))
                    .isEqualTo(401);
        }
    }
}
