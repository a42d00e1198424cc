package io.assent.bank;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.bank.account.AccountView;
import io.assent.launcher.Polling;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.system.Timeouts;
import io.assent.test.AssentTest;
import io.assent.test.AssentTestInitializer;
import io.assent.test.AssentTestKit;
import io.assent.test.Point;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.http.MediaType;
import org.springframework.test.web.servlet.client.RestTestClient;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests that a transfer changes both banks or neither. The banks run in the JVM of the test. Bank A holds the payer's
 * account and initiates the transfers.
 */
@FullTierTest
@AssentTest(
        properties = {
            "assent.participant.id=bank-a",
            "spring.datasource.url=jdbc:h2:mem:bank-a",
            "assent.initiator.timeout=60s",
            "spring.http.clients.connect-timeout=60s",
            "spring.http.clients.read-timeout=60s"
        })
class TransferIT {

    @AutoClose
    private static ConfigurableApplicationContext bankB;

    private final RestTestClient http = RestTestClient.bindToServer().build();
    private Account payer;
    private Account payee;

    record Account(String bank, String account) {}

    @BeforeAll
    static void startBankB() {
        bankB = new SpringApplicationBuilder(BankApplication.class)
                .initializers(new AssentTestInitializer())
                .run("--server.port=0", "--assent.participant.id=bank-b", "--spring.datasource.url=jdbc:h2:mem:bank-b");
    }

    @BeforeEach
    void openAccounts(ApplicationContext bankA) {
        payer = open(bankA, 100);
        payee = open(bankB, 0);
    }

    @ParameterizedTest
    @EnumSource
    void movesTheMoneyOnceAlthoughThePayeesFirstCommitFails(Protocol protocol, AssentTestKit assent) {
        assent.failOnce("bank-b", Point.BEFORE_COMMIT);

        transfer(30, protocol).expectStatus().isOk();

        assertThat(assent.assertCommitted().protocol()).isEqualTo(protocol.name());
        assertBalances(70, 30);
    }

    @ParameterizedTest
    @EnumSource
    void movesNothingIfThePayeesBankCannotPrepare(Protocol protocol, AssentTestKit assent) {
        assent.failOnce("bank-b", Point.BEFORE_PREPARE);

        transfer(30, protocol).expectBody().jsonPath("$.outcome").isEqualTo("ABORTED");

        assent.assertAborted();
        assertBalances(100, 0);
    }

    @Test
    void movesNothingIfThePayeesBankRejectsTheCall(AssentTestKit assent) {
        assent.failOnce("bank-b", Point.BEFORE_WORK);

        transfer(30, Protocol.TWO_PHASE).expectStatus().isEqualTo(503);

        assent.assertAborted();
        assertBalances(100, 0);
    }

    @Test
    void movesNothingIfFundsAreInsufficient(AssentTestKit assent) {
        transfer(101, Protocol.TWO_PHASE).expectStatus().is4xxClientError();

        assent.assertAborted();
        assertBalances(100, 0);
    }

    @Test
    void consistentTotalIncludesACommittedTransferAtBothBanks() {
        String before = totalOf("/total/consistent?bank-a={a}&bank-b={b}");

        transfer(30, Protocol.TWO_PHASE).expectStatus().isOk();

        assertThat(totalOf("/total/consistent?bank-a={a}&bank-b={b}")).isEqualTo(before);
        assertThat(totalOf("/total/consistent?bank-a={a}"))
                .isEqualTo(totalOf("/total"))
                .isNotEqualTo(before);
    }

    /** Retries, because a pause can reach its limit on a busy machine. */
    private String totalOf(String path) {
        return Polling.untilPresent(
                "the bank serves " + path,
                Timeouts.CONDITION,
                () -> Optional.of(http.get()
                                .uri(payer.bank() + path, payer.bank(), payee.bank())
                                .exchange()
                                .returnResult(String.class))
                        .filter(result -> result.getStatus().is2xxSuccessful())
                        .map(result -> result.getResponseBody()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "http://localhost@127.0.0.1", "http://127.0.0.2", "not a URL"})
    void consistentTotalRejectsAUrlThatATransferCouldNotUse(String url) {
        http.get()
                .uri(payer.bank() + "/total/consistent?bank-b={url}", url)
                .exchange()
                .expectStatus()
                .isBadRequest();
    }

    /** The endpoint's URL leads to bank B, which ignores the messages for another participant. */
    @Test
    void initiatorCommitsAndReadsBothBanksWithoutReceivingARequest() {
        try (ConfigurableApplicationContext bank = new SpringApplicationBuilder(BankApplication.class)
                .initializers(new AssentTestInitializer())
                .run(
                        "--server.port=0",
                        "--assent.participant.id=bank-c",
                        "--spring.datasource.url=jdbc:h2:mem:bank-c",
                        "--assent.participant.url=" + payee.bank(),
                        "--assent.participant.lookup.after=1h",
                        "--assent.participant.lookup.longest=1h")) {
            payer = open(bank, 100);
            for (int i = 1; i <= 100; i++) {
                byte[] body = transfer(1, Protocol.TWO_PHASE)
                        .expectStatus()
                        .isOk()
                        .expectBody()
                        .returnResult()
                        .getResponseBody();
                TransactionId id = TransactionId.parse(
                        JsonMapper.shared().readTree(body).path("transaction").asString());
                assertBalances(100 - i, i);
                if (i % 20 == 0) {
                    assertThat(bank.getBean(CoordinatorClient.class)
                                    .get(id, Deadline.in(Duration.ofMinutes(1)))
                                    .state())
                            .isEqualTo("COMMITTED");
                }
            }
        }
    }

    private Account open(ApplicationContext bank, int balance) {
        String url = "http://127.0.0.1:" + bank.getEnvironment().getRequiredProperty("local.server.port");
        Account account = new Account(url, UUID.randomUUID().toString());
        http.put()
                .uri(url + "/accounts/{id}", account.account())
                .contentType(MediaType.APPLICATION_JSON)
                .body(Map.of("balance", balance))
                .exchange()
                .expectStatus()
                .isCreated();
        return account;
    }

    private RestTestClient.ResponseSpec transfer(int amount, Protocol protocol) {
        return http.post()
                .uri(payer.bank() + "/transfers")
                .contentType(MediaType.APPLICATION_JSON)
                .body(Map.of("from", payer, "to", payee, "amount", amount, "protocol", protocol))
                .exchange();
    }

    private void assertBalances(int ofPayer, int ofPayee) {
        assertBalance(payer, ofPayer);
        assertBalance(payee, ofPayee);
    }

    private void assertBalance(Account account, int expected) {
        http.get()
                .uri(account.bank() + "/accounts/{id}", account.account())
                .exchange()
                .expectBody(AccountView.class)
                .value(found -> assertThat(found.balance()).isEqualByComparingTo(String.valueOf(expected)));
    }
}
