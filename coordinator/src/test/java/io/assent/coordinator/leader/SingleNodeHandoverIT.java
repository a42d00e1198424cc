package io.assent.coordinator.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.CoordinatorApplication;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.TransactionView;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.http.MediaType;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.web.client.RestClient;

/** Tests planned changes of term on a single node, which has no follower to transfer leadership to. */
@SystemTest
class SingleNodeHandoverIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @TempDir
    private Path directory;

    @AutoClose
    private ConfigurableApplicationContext node;

    private Group group;
    private RestClient http;

    @Test
    void openTransactionsSurviveAnIdSequenceRolloverAndARestart() {
        start();
        TransactionId first = begin();
        TransactionId second = begin();

        skipTo(Handover.RENEWAL_SEQUENCE - 1);
        TransactionId lastOfTerm = begin();
        TransactionId firstOfTerm = begin();

        assertThat(lastOfTerm.sequence()).isEqualTo(Handover.RENEWAL_SEQUENCE);
        assertThat(firstOfTerm.birthTerm()).isGreaterThan(first.birthTerm());
        assertThat(firstOfTerm.sequence()).isZero();
        assertThat(commit(first)).isEqualTo("COMMITTED");
        assertThat(commit(lastOfTerm)).isEqualTo("COMMITTED");

        node.close();
        start();

        assertThat(commit(second)).isEqualTo("COMMITTED");
        assertThat(commit(firstOfTerm)).isEqualTo("COMMITTED");
    }

    private void start() {
        node = new SpringApplicationBuilder(CoordinatorApplication.class)
                .run(
                        "--server.port=0",
                        "--assent.node.data-dir=" + directory,
                        "--assent.log.drain-timeout=100ms",
                        "--assent.cluster.hold=1m");
        group = node.getBean(HostedGroups.class).group(0).orElseThrow();
        http = RestClient.create("http://127.0.0.1:" + node.getEnvironment().getProperty("local.server.port"));
    }

    private void skipTo(long sequence) {
        TransactionTable table = ((Leader) ReflectionTestUtils.getField(group, "leader")).table();
        Mailbox mailbox = (Mailbox) ReflectionTestUtils.getField(group, "mailbox");
        mailbox.post(new Notification.Callback(table, () -> Sequences.skipTo(table, group.state(), sequence)));
        await().atMost(TIMEOUT).until(() -> table.issuedSequence() == sequence);
    }

    private TransactionId begin() {
        return TransactionId.parse(
                post("/v1/transactions", "{\"timeout\":\"5m\"}").id());
    }

    private String commit(TransactionId id) {
        return post("/v1/transactions/" + id + "/commit", "{\"branches\":[]}").outcome();
    }

    private TransactionView post(String path, String body) {
        return http.post()
                .uri(path)
                .contentType(MediaType.APPLICATION_JSON)
                .body(body)
                .retrieve()
                .body(TransactionView.class);
    }
}
