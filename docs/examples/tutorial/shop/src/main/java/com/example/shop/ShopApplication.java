package com.example.shop;

import io.assent.participant.initiator.DistributedTransactional;
import java.util.List;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientResponseException;

@SpringBootApplication
@RestController
public class ShopApplication {

    private final RestClient stock;

    ShopApplication(RestClient.Builder builder, @Value("${shop.stock-url}") String stockUrl) {
        this.stock = builder.baseUrl(stockUrl).build();
    }

    public static void main(String[] args) {
        SpringApplication.run(ShopApplication.class, args);
    }

    @DistributedTransactional
    @PostMapping("/orders")
    public String order(@RequestParam List<String> items) {
        for (String item : items) {
            stock.post().uri("/items/{name}/take", item).retrieve().toBodilessEntity();
        }
        return "Ordered " + items;
    }

    @ExceptionHandler
    @ResponseStatus(HttpStatus.CONFLICT)
    public String rejected(RestClientResponseException e) {
        return "Order aborted: the stock service responded with "
                + e.getStatusCode().value();
    }
}
