package io.assent.test.ordinary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.test.AssentTestInitializer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.client.RestClient;

/**
 * Tests a gateway that routes one path to two participants, "depot" and "annex". Each test begins with a new path, on
 * which the depot has sold "a" and has thereby given its proof.
 */
@Tag("L9")
@SystemTest
@SuppressWarnings("NullAway.Init")
class ShardsIT extends ShopFixture {

    private final RestClient upstream = RestClient.create();
    private ConfigurableApplicationContext annex;
    private HttpServer gateway;
    private String path = "/";
    private volatile String presented = "";

    @Autowired
    private DistributedTransactionTemplate transactions;

    @BeforeAll
    void start() throws IOException {
        annex = new SpringApplicationBuilder(Depot.class)
                .initializers(
                        new AssentTestInitializer(),
                        context -> context.getBeanFactory().registerSingleton("outside", outside))
                .run("--server.port=0", "--server.shutdown=immediate", "--assent.participant.id=annex");
        gateway = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", this::route);
        gateway.start();
    }

    @AfterAll
    void stop() {
        gateway.stop(0);
        annex.close();
    }

    @BeforeEach
    void provePath() {
        annex.getBean(JdbcClient.class).sql("delete from sale").update();
        path += "x";
        transactions.execute(transaction -> post(url("depot=a")));
    }

    /** Calls each shard of the query with its item, and returns the branches of the last. */
    private void route(HttpExchange call) throws IOException {
        presented = String.valueOf(call.getRequestHeaders().getFirst("Assent-Path"));
        String annexUrl = "http://127.0.0.1:" + annex.getEnvironment().getProperty("local.server.port") + "/store";
        try (call) {
            for (String sale : call.getRequestURI().getQuery().split("&", -1)) {
                List<String> branches = upstream.post()
                        .uri(sale.replace("depot=", depot("/sell/")).replace("annex=", annexUrl + "/sell/"))
                        .headers(headers -> call.getRequestHeaders().entrySet().stream()
                                .filter(header -> header.getKey().startsWith("Assent-"))
                                .forEach(header -> headers.addAll(header.getKey(), header.getValue())))
                        .retrieve()
                        .toBodilessEntity()
                        .getHeaders()
                        .getOrEmpty("Assent-Branch");
                call.getResponseHeaders().put("Assent-Branch", branches);
            }
            call.sendResponseHeaders(200, 1);
            call.getResponseBody().write('y');
        }
    }

    private String url(String sales) {
        return "http://127.0.0.1:" + gateway.getAddress().getPort() + path + "?" + sales;
    }

    private void assertSold(String atDepot, String... atAnnex) {
        assertThat(items()).isEqualTo(atDepot);
        assertThat(annex.getBean(JdbcClient.class)
                        .sql("select item from sale")
                        .query(String.class)
                        .list())
                .containsExactly(atAnnex);
    }

    @ParameterizedTest
    @EnumSource
    void firstCallToASecondShardCommits(Protocol protocol) {
        transactions.withProtocol(protocol).execute(transaction -> post(url("annex=b")));

        assertThat(presented).startsWith("proven;");
        assertSold("a", "b");
    }

    @Test
    void firstShardWorksBeforeAndAfterTheRevocationInOneTransaction() {
        transactions.execute(transaction -> post(url("depot=b")) + post(url("annex=c")) + post(url("depot=d")));

        assertThat(presented).isEqualTo("unproven");
        assertSold("a b d", "c");
    }

    @Test
    void webClientReceivesTheBodyAfterTheRevocation() {
        transactions.executeWithoutResult(
                transaction -> assertThat(mono(url("annex=b")).block()).isEqualTo("y"));

        assertSold("a", "b");
    }

    @Test
    void responseThatReplacesThatOfTheFirstShardAborts() {
        assertThatThrownBy(() -> transactions.execute(transaction -> post(url("depot=b&annex=c"))))
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("may hide work of depot")
                .hasMessageContaining("it has executed the call");

        assertSold("a");
    }
}
