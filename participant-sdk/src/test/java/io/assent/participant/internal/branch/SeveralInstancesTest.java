package io.assent.participant.internal.branch;

import static io.assent.participant.internal.branch.FakeCoordinator.commit;
import static io.assent.participant.internal.branch.FakeCoordinator.prepare;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.internal.http.Gateway;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.Member;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.web.client.RestClient;
import tools.jackson.databind.JsonNode;

/** Tests two instances of a service that share a PostgreSQL database behind a round-robin load balancer (rule P9). */
@Tag("P9")
@SystemTest
class SeveralInstancesTest {

    @TempDir
    private Path folder;

    private final FakeCoordinator coordinator = new FakeCoordinator(112);
    private final TransactionId transaction = coordinator.transaction();
    private String database;
    private Bank first;
    private Bank second;

    @BeforeEach
    void start() {
        database = DatabaseServer.postgres().newDatabase();
        first = instance();
        second = instance();
        coordinator.stubBegin(transaction);
        coordinator.stubAborts();
        coordinator.stubCommit(transaction);
    }

    private Bank instance() {
        return Bank.start(
                coordinator,
                folder,
                "spring.datasource.url=" + database,
                "spring.datasource.username=" + DatabaseServer.USER,
                "spring.datasource.password=" + DatabaseServer.PASSWORD);
    }

    @AfterEach
    void stop() {
        first.close();
        second.close();
        coordinator.close();
    }

    @Test
    void callsOfOneTransactionReachTheInstanceThatHoldsItsBranch() throws Exception {
        try (Gateway balancer = new Gateway(first.url(), second.url());
                Bank initiator = Bank.start(coordinator, folder, "assent.participant.id=")) {
            RestClient rest = initiator.bean(RestClient.Builder.class).build();
            initiator.work().distributed(() -> {
                for (String account : List.of("a", "b", "c")) {
                    rest.post()
                            .uri(balancer.url() + "/accounts/" + account)
                            .retrieve()
                            .toBodilessEntity();
                }
                return null;
            });
        }
        JsonNode branches = coordinator.commitRequest(transaction).get("branches");
        assertThat(branches.size()).isEqualTo(1);
        assertThat(branches.get(0).get("endpoint").asString()).isEqualTo(first.endpoint());
        assertThat(branches.get(0).get("calls").asInt()).isEqualTo(3);
    }

    @Test
    void instanceCommitsABranchThatAnotherInstancePrepared() throws Exception {
        Member member = first.call(
                        transaction,
                        () -> first.work().branch(() -> first.accounts().insert("a")))
                .member();
        coordinator.send(first.endpoint(), prepare(transaction, member));

        assertThat(coordinator
                        .send(second.endpoint(), commit(transaction, member))
                        .orElseThrow()
                        .type())
                .isEqualTo("ACK");
        assertThat(first.accounts().exists("a")).isTrue();
    }
}
