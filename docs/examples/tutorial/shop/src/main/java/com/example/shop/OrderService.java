package com.example.shop;

import io.assent.participant.initiator.DistributedTransactional;
import java.util.List;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.client.RestClient;

@Service
public class OrderService {

    public record Order(String items) {}

    private final JdbcClient jdbc;
    private final RestClient stock;

    OrderService(JdbcClient jdbc, RestClient.Builder builder, @Value("${shop.stock-url}") String stockUrl) {
        this.jdbc = jdbc;
        this.stock = builder.baseUrl(stockUrl).build();
    }

    @DistributedTransactional
    @Transactional
    public void place(List<String> items) {
        jdbc.sql("insert into purchase (items) values (?)")
                .param(String.join(",", items))
                .update();
        for (String item : items) {
            stock.post().uri("/items/{name}/take", item).retrieve().toBodilessEntity();
        }
    }

    public List<Order> orders() {
        return jdbc.sql("select items from purchase order by id")
                .query(Order.class)
                .list();
    }
}
