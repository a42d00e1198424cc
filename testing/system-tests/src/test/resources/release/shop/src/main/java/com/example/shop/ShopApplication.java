package com.example.shop;

import io.assent.participant.initiator.DistributedTransactional;
import java.net.URI;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

@SpringBootApplication
@RestController
public class ShopApplication {

    private final JdbcClient jdbc;
    private final RestClient http;

    ShopApplication(JdbcClient jdbc, RestClient.Builder builder) {
        this.jdbc = jdbc;
        this.http = builder.build();
    }

    public static void main(String[] args) {
        SpringApplication.run(ShopApplication.class, args);
    }

    /** Debits 10, and posts to each URL. */
    @DistributedTransactional
    @Transactional
    @PostMapping("/transfers")
    public void transfer(@RequestBody List<URI> credits) {
        jdbc.sql("update account set balance = balance - 10").update();
        credits.forEach(url -> http.post().uri(url).retrieve().toBodilessEntity());
    }

    @GetMapping("/balance")
    public int balance() {
        return jdbc.sql("select balance from account").query(Integer.class).single();
    }
}
