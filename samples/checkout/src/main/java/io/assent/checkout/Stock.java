package io.assent.checkout;

import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** The warehouse, which has a database of its own. */
@Service
class Stock {

    private final JdbcClient jdbc;

    Stock(@Qualifier("stockDataSource") DataSource dataSource) {
        this.jdbc = JdbcClient.create(dataSource);
    }

    @Transactional("stockTransactionManager")
    void take(Order order) {
        jdbc.sql("insert into shipment (order_id, item) values (?, ?)")
                .params(order.id(), order.item())
                .update();
    }
}
