package com.example;

import io.assent.participant.initiator.DistributedTransactional;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

@SpringBootApplication
@RestController
public class Shop {

    private final RestClient http;

    Shop(RestClient.Builder http) {
        this.http = http.build();
    }

    public static void main(String[] args) {
        SpringApplication.run(Shop.class, args);
    }

    /** Takes one piece of each item out of the stock, or of none. */
    @DistributedTransactional
    @PostMapping("/orders")
    public void order(@RequestParam String stock, @RequestParam String[] item) {
        for (String each : item) {
            http.post().uri(stock + "/items/{item}/take", each).retrieve().toBodilessEntity();
        }
    }
}
