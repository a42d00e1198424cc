package io.assent.checkout;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;

/** Reports the work that the shop has yet to complete. The demo waits for it before it audits the orders. */
@Component
@Endpoint(id = "pending")
class PendingEndpoint {

    private final MeterRegistry meters;
    private final JdbcClient shop;
    private final JdbcClient stock;

    PendingEndpoint(MeterRegistry meters, JdbcClient shop, @Qualifier("stockDataSource") DataSource stock) {
        this.meters = meters;
        this.shop = shop;
        this.stock = JdbcClient.create(stock);
    }

    record Pending(long branches, long actions, long events) {}

    /** Counts the branches first, because a branch that ends can leave actions and events. */
    @ReadOperation
    Pending pending() {
        double branches = meters.get("assent.participant.branches").gauges().stream()
                .mapToDouble(Gauge::value)
                .sum();
        return new Pending(
                (long) branches,
                count(shop, "assent_action") + count(stock, "assent_action"),
                count(shop, "EVENT_PUBLICATION"));
    }

    private static long count(JdbcClient database, String table) {
        return database.sql("select count(*) from " + table).query(Long.class).single();
    }
}
