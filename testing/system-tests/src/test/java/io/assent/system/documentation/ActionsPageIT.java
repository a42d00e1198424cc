package io.assent.system.documentation;

import static io.assent.system.documentation.PageExample.get;
import static io.assent.system.documentation.PageExample.post;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.PaymentProvider;
import io.assent.demo.cluster.PaymentProvider.State;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import io.assent.system.compatibility.Release;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the manual's example of an action, an external call that is confirmed on commit and cancelled on abort. The
 * example is a shop that takes card payments. It is compiled from the page, and runs with a coordinator and an
 * unreliable payment provider.
 */
@FullTierTest
@Tag(FullTierPart.PAGES)
class ActionsPageIT {

    private static final String BEANS = """
            import io.assent.participant.action.*;
            import org.springframework.web.client.*;

            %s

            @Service
            class Orders {
                @Autowired JdbcClient jdbc;
                @Autowired Actions actions;
                @Autowired Payment payment;
                %s
            }

            @RestController
            class Routes {
                @Autowired JdbcClient jdbc;
                @Autowired Orders orders;

                @PostMapping("/orders/{id}")
                String place(@PathVariable String id, @RequestBody Payment.Charge charge) {
                    return orders.place(id, charge);
                }

                @GetMapping("/orders")
                List<String> list() { return jdbc.sql("SELECT id FROM orders").query(String.class).list(); }
            }
            """;

    @TempDir
    static Path directory;

    @AutoClose
    private static ServerGroup servers;

    @AutoClose
    private static PaymentProvider provider;

    private static String transactions;
    private static Server coordinator;
    private static List<String> program;
    private static Server shop;

    @BeforeAll
    static void start() throws IOException {
        provider = new PaymentProvider();
        servers = new ServerGroup(directory);
        coordinator = servers.startCoordinator(TestJars.coordinator().program());
        transactions = coordinator.url() + "/v1/transactions";
        program = PageExample.compileExample("actions.md", BEANS, TestJars.bank(), "", directory);
        servers.awaitReady();
        shop = startShop(Ports.freeUrl(), program);
        awaitShop();
    }

    private static Server startShop(URI url, List<String> release, String... arguments) {
        List<String> common = List.of(
                "--assent.coordinators=" + coordinator.url(),
                "--provider.url=" + provider.url(),
                "--spring.datasource.url=jdbc:h2:file:" + directory.resolve("shop") + ";DB_CLOSE_ON_EXIT=FALSE",
                "--assent.actions.scan-interval=100ms");
        return servers.start(
                Server.springBoot("shop", url, Timeouts.withLongServiceTimeouts(release), common, directory),
                arguments);
    }

    private static void awaitShop() {
        shop.awaitReady(Timeouts.CONDITION, () -> PlainHttp.status(shop.url() + "/orders") == 200);
    }

    @AfterEach
    void providerSawOnlyValidRequests() {
        assertThat(provider.violations()).isEmpty();
    }

    @Test
    void theCardPaymentIsCapturedBeforeTheOrderRequestReturns() {
        assertThat(order("valid").statusCode()).isEqualTo(200);

        assertThat(provider.holdsOf("valid")).containsExactly(State.CAPTURED);
        assertThat(orders()).contains("\"valid\"");
    }

    @Test
    void declinedCardLeavesNoOrder() {
        assertThat(order(PaymentProvider.DECLINED).statusCode()).isEqualTo(500);

        awaitHold(PaymentProvider.DECLINED, State.VOIDED);
        assertThat(orders()).doesNotContain(PaymentProvider.DECLINED);
    }

    @Test
    void aRejectedPaymentCaptureFailsTheRequestAndFlagsTheTransactionForAnOperator() {
        assertThat(order(PaymentProvider.EXPIRED).statusCode()).isEqualTo(500);

        Polling.until(
                "the transaction needs attention",
                Timeouts.CONDITION,
                () -> get(transactions + "?attention=ANY").contains("HEURISTIC"));
        assertThat(provider.holdsOf(PaymentProvider.EXPIRED)).containsExactly(State.HELD);
        assertThat(orders()).contains(PaymentProvider.EXPIRED);
        Polling.until(
                "the action is listed",
                Timeouts.CONDITION,
                () -> get(coordinator.url() + "/v1/actions").contains("has expired"));
    }

    @Test
    void completesTheActionsThatAReleasedSdkLeftPending(@TempDir Path classes) throws IOException {
        List<String> released = PageExample.compileExample("actions.md", BEANS, Release.LAST.bank(), "", classes);
        replaceShop(released, "--assent.actions.paused=true");
        String committed = begin(Protocol.TWO_PHASE);
        commit(committed, order("pending", "Assent-Transaction", committed));
        order("abandoned", "Assent-Transaction", begin(Protocol.TWO_PHASE));
        Polling.until("the branch has committed", Timeouts.CONDITION, () -> orders().contains("pending"));
        assertThat(provider.holdsOf("pending")).containsExactly(State.HELD);
        assertThat(provider.holdsOf("abandoned")).containsExactly(State.HELD);

        replaceShop(program);

        awaitState(transactions + "/" + committed, "COMMITTED");
        assertThat(provider.holdsOf("pending")).containsExactly(State.CAPTURED);
        awaitHold("abandoned", State.VOIDED);
    }

    private static void replaceShop(List<String> release, String... arguments) {
        shop.kill();
        shop = startShop(shop.url(), release, arguments);
        awaitShop();
    }

    @Test
    void afterAShopCrashCommittedPaymentsAreCapturedAndOthersVoidedUnderEveryProtocol() {
        List<String> committed = new ArrayList<>();
        for (Protocol protocol : Protocol.values()) {
            String slow = begin(protocol);
            commit(slow, order(PaymentProvider.SLOW + protocol, "Assent-Transaction", slow));
            committed.add(transactions + "/" + slow);

            String late = begin(protocol);
            Thread.ofVirtual()
                    .uncaughtExceptionHandler((thread, killedShop) -> {})
                    .start(() -> order(PaymentProvider.LATE + protocol, "Assent-Transaction", late));
            awaitHold(PaymentProvider.LATE + protocol, State.UNKNOWN);
        }
        committed.forEach(url -> awaitState(url, "COMMITTING"));
        Polling.until(
                "the branches have committed",
                Timeouts.CONDITION,
                () -> Stream.of(Protocol.values())
                        .allMatch(protocol -> orders().contains(PaymentProvider.SLOW + protocol)));
        committed.forEach(url -> assertThat(get(url)).contains("\"state\":\"COMMITTING\""));

        shop.kill();
        shop.start();
        provider.releaseCaptures();
        awaitShop();

        committed.forEach(url -> awaitState(url, "COMMITTED"));
        for (Protocol protocol : Protocol.values()) {
            assertThat(provider.holdsOf(PaymentProvider.SLOW + protocol)).containsExactly(State.CAPTURED);
            awaitHold(PaymentProvider.LATE + protocol, State.VOIDED);
            assertThat(orders()).contains(PaymentProvider.SLOW + protocol).doesNotContain(PaymentProvider.LATE);
        }
    }

    private static String begin(Protocol protocol) {
        return post(transactions, "{\"timeout\":\"PT120S\",\"protocol\":\"" + protocol + "\"}")
                .body()
                .replaceAll(".*\"id\":\"([^\"]*)\".*", "$1");
    }

    /** Commits the branch that the response reports, without waiting for its acknowledgement. */
    private static void commit(String transaction, HttpResponse<String> response) {
        assertThat(response.statusCode()).isEqualTo(200);
        String token = response.headers()
                .firstValue("Assent-Branch")
                .orElseThrow()
                .replaceFirst(".*token=\"([^\"]*)\".*", "$1");
        String request = """
                {"await":"DECISION","branches":[{"participant":"shop","endpoint":"%s/assent/v1/branches",
                "protocols":["TWO_PHASE","THREE_PHASE","PAXOS_COMMIT"],"token":"%s","calls":1}]}""".formatted(shop.url(), token);
        assertThat(post(transactions + "/" + transaction + "/commit", request).body())
                .contains("\"outcome\":\"COMMITTED\"");
    }

    private static HttpResponse<String> order(String card, String... headers) {
        return post(shop.url() + "/orders/" + card, "{\"card\":\"" + card + "\",\"cents\":1999}", headers);
    }

    private static String orders() {
        return get(shop.url() + "/orders");
    }

    private static void awaitHold(String card, State state) {
        Polling.until(
                "the hold of " + card + " is " + state,
                Timeouts.CONDITION,
                () -> provider.holdsOf(card).equals(List.of(state)));
    }

    /** The transaction's own state precedes those of its branches in the response. */
    private static void awaitState(String url, String state) {
        Polling.until(
                url + " is " + state,
                Timeouts.CONDITION,
                () -> get(url).replaceFirst(".*?\"state\":\"(\\w+)\".*", "$1").equals(state));
    }
}
