package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.LeaderAnswer;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.springframework.boot.tomcat.TomcatWebServer;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.ApplicationContext;

/** A node whose server has more requests than it may take. */
@ApiTest
class OverloadTest {

    private final FakeGroup group;
    private final Api api;
    private final Executor server;

    OverloadTest(FakeGroup group, Api api, ApplicationContext context) {
        this.group = group;
        this.api = api;
        TomcatWebServer tomcat = (TomcatWebServer) ((WebServerApplicationContext) context).getWebServer();
        server = tomcat.getTomcat().getConnector().getProtocolHandler().getExecutor();
    }

    @Test
    void refusesToBeginAndGoesOnCommitting() {
        TransactionId id = group.issue();
        group.answers(new LeaderAnswer.Shown(
                FakeGroup.transaction(id, Transaction.State.COMMITTED, Outcome.COMMITTED), true));
        CompletableFuture<Boolean> relief = new CompletableFuture<>();
        long places = Runtime.getRuntime().maxMemory() / (512 * 1024);
        try {
            for (int i = 0; i < places * 7 / 8; i++) {
                server.execute(relief::join);
            }

            Api.Reply refused = api.post("/v1/transactions", "{}").expect(ProblemType.OVERLOADED);
            assertThat(refused.text("/detail")).contains("No transaction was started");
            assertThat(api.post("/v1/batch", "{'requests':[{'begin':{}}]}")
                            .response()
                            .body())
                    .contains(ProblemType.OVERLOADED.urn());
            assertThat(group.asked()).isEmpty();
            api.post("/v1/transactions/" + id + "/commit", "{}").expect(200);
        } finally {
            relief.complete(true);
        }
        await().atMost(Duration.ofMinutes(1))
                .until(() -> api.post("/v1/transactions", "{}").status() == 201);
    }
}
