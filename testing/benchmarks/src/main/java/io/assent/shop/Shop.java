package io.assent.shop;

import io.assent.participant.initiator.DistributedTransactional;
import io.assent.protocol.api.Headers;
import java.math.BigDecimal;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.springframework.boot.persistence.autoconfigure.EntityScan;
import org.springframework.context.annotation.Import;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/**
 * The routes of both services of an order. The sales service has the inventory service reserve the items, and then
 * records the order. With ten lines, that takes 26 statements, of which four are queries that return 22 rows.
 *
 * <p>The same classes run with Seata in a bank without the SDK, where the JVM ignores the SDK's annotations.
 */
@EntityScan({"io.assent.bank", "io.assent.shop"})
@Import({Sales.class, Inventory.class})
@RestController
class Shop {

    private final Sales sales;
    private final Inventory inventory;
    private final RestClient services;

    Shop(Sales sales, Inventory inventory, RestClient.Builder services) {
        this.sales = sales;
        this.inventory = inventory;
        this.services = services.build();
    }

    /**
     * The request for an order.
     *
     * @param inventory the base URL of the inventory service
     */
    record NewOrder(URI inventory, int customer, Reservation reservation) {}

    /** The quantities that a district needs, by item. */
    record Reservation(int district, Map<Integer, Integer> quantities) {}

    /** The district's shipping label for each item. */
    record Labels(Map<Integer, String> byItem) {}

    /** The response to an order. */
    record Confirmation(long order, BigDecimal total, List<Sales.Line> lines) {}

    /** The quantity of an item in all orders, on which both services must agree. */
    public record Total(Integer item, Long quantity) {}

    @DistributedTransactional
    @Transactional
    @PostMapping("/joint/orders")
    Confirmation orderJointly(@RequestBody NewOrder order) {
        return order(order, headers -> {});
    }

    @DistributedTransactional
    @Transactional
    @PostMapping("/joint/last-call/orders")
    Confirmation orderWithLastCall(@RequestBody NewOrder order) {
        // This is the header of LastCall, a class that a service without the SDK does not have.
        return order(order, headers -> headers.set(Headers.PREPARE, "now"));
    }

    private Confirmation order(NewOrder order, Consumer<HttpHeaders> headers) {
        Labels labels = services.post()
                .uri(order.inventory() + "/inventory/reservations")
                .contentType(MediaType.APPLICATION_JSON)
                .headers(headers)
                .body(order.reservation())
                .retrieve()
                .body(Labels.class);
        return sales.place(order.customer(), order.reservation(), Objects.requireNonNull(labels));
    }

    @PostMapping("/inventory/reservations")
    Labels reserve(@RequestBody Reservation reservation) {
        return inventory.reserve(reservation);
    }

    @GetMapping("/sales/totals")
    List<Total> ordered() {
        return sales.totals();
    }

    @GetMapping("/inventory/totals")
    List<Total> reserved() {
        return inventory.totals();
    }
}
