package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.Databases;
import io.assent.demo.cluster.LocalCluster;
import io.assent.demo.cluster.ScriptedTransfers;
import io.assent.launcher.Server;
import io.assent.protocol.SystemTest;
import io.assent.system.PlainHttp;
import io.assent.system.Rotating;
import io.assent.system.TestJars;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Kills the leading coordinator under load. */
@SystemTest
@Rotating
class FailoverIT {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private LocalCluster cluster;

    @Test
    void everyProtocolCommitsAgainAndNothingIsLostWhenTheLeaderIsKilled() throws Exception {
        cluster = new LocalCluster(
                TestJars.coordinator().program(), TestJars.bank().program(), directory, Databases.EMBEDDED);
        ClusterWorkload workload = ClusterWorkload.prepare(cluster, ClusterWorkload.ALL_PROTOCOLS);

        workload.underLoad(() -> {
            ClusterWorkload.ALL_PROTOCOLS.forEach(workload::awaitTransferUnder);
            Server leader = workload.awaitLeader(cluster.coordinators());
            leader.kill();
            workload.awaitLeader(
                    cluster.coordinators().stream().filter(Server::isAlive).toList());
            ClusterWorkload.ALL_PROTOCOLS.forEach(workload::awaitTransferUnder);
        });

        verifyThatAResentTransferMovesMoneyOnce();

        workload.verifyFinalState();
    }

    /** Shares this test's cluster, because starting another one would take longer than the check. */
    private void verifyThatAResentTransferMovesMoneyOnce() throws IOException {
        ClusterClient client = new ClusterClient(Duration.ofSeconds(60));
        assertThat(sendOrder("1").statusCode()).as("the payee is unknown").isEqualTo(404);
        client.openAccount(cluster.bankA(), "payee", BigDecimal.ZERO);

        HttpResponse<String> first = sendOrder("1");

        assertThat(first.statusCode()).as(first.body()).isEqualTo(200);
        assertThat(sendOrder("1.00").body()).isEqualTo(first.body());
        assertThat(sendOrder("2").statusCode()).isEqualTo(422);
        assertThat(PlainHttp.get(cluster.bankA().url() + "/accounts/payee").body())
                .contains("\"balance\":1.00");
    }

    private HttpResponse<String> sendOrder(String amount) throws IOException {
        String order = """
                {"from":{"bank":"%s","account":"%s"},"to":{"bank":"%s","account":"payee"},"amount":%s}""".formatted(
                        cluster.bankA().url(),
                        ScriptedTransfers.ACCOUNTS.getFirst(),
                        cluster.bankA().url(),
                        amount);
        return PlainHttp.post(cluster.bankA().url() + "/transfers", order, "Idempotency-Key", "order-4711");
    }
}
