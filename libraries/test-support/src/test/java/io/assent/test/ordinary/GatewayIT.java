package io.assent.test.ordinary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.initiator.OptionalCall;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.test.AssentTestInitializer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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
import org.springframework.http.HttpMethod;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.HttpServerErrorException;
import org.springframework.web.client.RestClient;

/**
 * Tests a gateway that loses or replaces responses, in front of the participants "depot" and "annex". Each test begins
 * with a new path, on which the depot has already sold "a".
 */
@Tag("L9")
@SystemTest
@SuppressWarnings("NullAway.Init")
class GatewayIT extends ShopFixture {

    private final RestClient upstream = RestClient.create();
    private ConfigurableApplicationContext annex;
    private HttpServer gateway;
    private CompletableFuture<Void> stalledSale;
    private String path = "/";

    @Autowired
    private DistributedTransactionTemplate transactions;

    @Autowired
    private TransactionTemplate local;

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
    void usePath() {
        annex.getBean(JdbcClient.class).sql("delete from sale").update();
        path += "x";
        transactions.execute(transaction -> post(url("depot=/sell/a")));
    }

    /** Calls each service of the query at its path, and responds as the last one does. "lost" replaces that with 504. */
    private void route(HttpExchange call) throws IOException {
        String annexUrl = "http://127.0.0.1:" + annex.getEnvironment().getProperty("local.server.port") + "/store";
        try (call) {
            int status = 0;
            for (String target : call.getRequestURI().getQuery().split("&", -1)) {
                ResponseEntity<Void> response = target.equals("lost")
                        ? ResponseEntity.status(504).build()
                        : forward(call, target.replace("depot=", depot("")).replace("annex=", annexUrl));
                status = response.getStatusCode().value();
                call.getResponseHeaders()
                        .put("Assent-Branch", response.getHeaders().getOrEmpty("Assent-Branch"));
            }
            call.sendResponseHeaders(status, -1);
        }
    }

    private ResponseEntity<Void> forward(HttpExchange call, String url) {
        return upstream.method(HttpMethod.valueOf(call.getRequestMethod()))
                .uri(url)
                .headers(headers -> call.getRequestHeaders().entrySet().stream()
                        .filter(header -> header.getKey().startsWith("Assent-"))
                        .forEach(header -> headers.addAll(header.getKey(), header.getValue())))
                .retrieve()
                .onStatus(_ -> true, (_, _) -> {})
                .toBodilessEntity();
    }

    /** Runs the code in a transaction that has recorded the item "order" in the initiator's own database. */
    private void order(Protocol protocol, Runnable code) {
        transactions.withProtocol(protocol).withRepeatableCalls().executeWithoutResult(transaction -> {
            local.executeWithoutResult(
                    status -> own.sql("insert into sale values ('order')").update());
            code.run();
        });
    }

    private static void lost(Runnable call) {
        assertThatThrownBy(call::run).isInstanceOf(HttpServerErrorException.GatewayTimeout.class);
    }

    /** Starts a call whose branch has done its work, but which has not enlisted it yet. */
    private void startStalledSale() {
        String stalled = depot("/sell-and-stall/b?at=" + outside.url("/held/label"));
        stalledSale = CompletableFuture.runAsync(() -> post(stalled), PROPAGATING);
        outside.awaitRequest("/held/label");
    }

    private void finishStalledSale() {
        outside.reset();
        assertThatThrownBy(stalledSale::join).hasCauseInstanceOf(HttpClientErrorException.Conflict.class);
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
    void onePathReachesSeveralShards(Protocol protocol) {
        order(
                protocol,
                () -> List.of("depot=/sell/b", "annex=/sell/c", "depot=/sell/d").forEach(sale -> post(url(sale))));

        assertSold("a b d order", "c");
    }

    @Test
    void responseThatReplacesThatOfTheFirstShardAborts() {
        assertThatThrownBy(() -> transactions.execute(transaction -> post(url("depot=/sell/b&annex=/sell/c"))))
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("depot took part in this transaction, but no response reported its branch");

        assertSold("a");
    }

    @ParameterizedTest
    @EnumSource
    void retryOfTheGatewayThatFindsTheUncommittedRowAborts(Protocol protocol) {
        assertThatThrownBy(() -> order(protocol, () -> post(url("depot=/sell-once/b&depot=/sell-once/b"))))
                .isInstanceOf(TransactionAbortedException.class);

        assertSold("a");
    }

    @Test
    void retryOfTheCallerThatFindsTheUncommittedRowAborts() {
        assertThatThrownBy(() -> transactions.executeWithoutResult(transaction -> {
                    lost(() -> post(url("depot=/sell-once/b&lost")));
                    post(url("depot=/sell-once/b"));
                }))
                .isInstanceOf(TransactionAbortedException.class)
                .hasMessageContaining("was lost, and that call may have used the branch of depot");

        assertSold("a");
    }

    @Test
    void retryThatOvertakesTheEnlistmentOfTheFirstCallAborts() {
        assertThatThrownBy(() -> order(Protocol.TWO_PHASE, () -> {
                    startStalledSale();
                    post(url("depot=/sell-once/b"));
                }))
                .isInstanceOf(TransactionAbortedException.class);

        finishStalledSale();
        assertSold("a");
    }

    @Test
    void transactionCommitsWithoutACallThatIsNotRequiredAndStillRunning() {
        order(Protocol.TWO_PHASE, this::startStalledSale);

        finishStalledSale();
        assertSold("a order");
    }

    @ParameterizedTest
    @EnumSource
    void transactionCommitsAfterTheResponseOfAReadOnlyBranchIsLost(Protocol protocol) {
        order(protocol, () -> lost(() -> get(url("depot=/count&lost"))));

        assertSold("a order");
    }

    @Test
    void transactionCommitsAfterTheResponseOfAnUndoneCallIsLost() {
        order(
                Protocol.TWO_PHASE,
                () -> lost(() -> rest.post()
                        .uri(url("depot=/sell/bad&lost"))
                        .headers(OptionalCall::mark)
                        .retrieve()
                        .toBodilessEntity()));

        assertSold("a order");
    }
}
