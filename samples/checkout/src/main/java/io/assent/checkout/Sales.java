package io.assent.checkout;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.assent.participant.file.TransactionalFiles;
import java.math.BigDecimal;
import java.util.Map;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.client.RestClient;

/** Records a sale in the shop's database, in a receipt, in an event and at the bank. */
@Service
class Sales {

    private final JdbcClient jdbc;
    private final TransactionalFiles receipts;
    private final ApplicationEventPublisher events;
    private final RestClient merchantAccount;

    Sales(
            JdbcClient jdbc,
            TransactionalFiles receipts,
            ApplicationEventPublisher events,
            RestClient.Builder http,
            CheckoutProperties properties) {
        this.jdbc = jdbc;
        this.receipts = receipts;
        this.events = events;
        this.merchantAccount = http.baseUrl(properties.merchantAccount()).build();
    }

    @Transactional
    void record(Order order) {
        jdbc.sql("insert into sale (order_id, customer, account_cents) values (?, ?, ?)")
                .params(order.id(), order.customer(), order.accountCents())
                .update();
        String receipt = "Order " + order.id() + ": " + order.item() + ", " + amountOf(order) + "\n";
        receipts.write(order.id() + ".txt", receipt.getBytes(UTF_8));
        events.publishEvent(new OrderEvents.OrderPlaced(order.id()));
    }

    void creditMerchant(Order order) {
        merchantAccount
                .post()
                .uri("/credit")
                .header("Call-Id", order.id())
                .body(Map.of("amount", amountOf(order)))
                .retrieve()
                .toBodilessEntity();
    }

    private static BigDecimal amountOf(Order order) {
        return BigDecimal.valueOf(order.totalCents(), 2);
    }
}
