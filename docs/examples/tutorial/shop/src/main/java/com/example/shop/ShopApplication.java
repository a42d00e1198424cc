package com.example.shop;

import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClientResponseException;

@SpringBootApplication
@RestController
public class ShopApplication {

    private final OrderService orders;

    ShopApplication(OrderService orders) {
        this.orders = orders;
    }

    public static void main(String[] args) {
        SpringApplication.run(ShopApplication.class, args);
    }

    @PostMapping("/orders")
    public String order(@RequestParam List<String> items) {
        orders.place(items);
        return "Ordered " + items;
    }

    @GetMapping("/orders")
    public List<OrderService.Order> orders() {
        return orders.orders();
    }

    @ExceptionHandler
    @ResponseStatus(HttpStatus.CONFLICT)
    public String rejected(RestClientResponseException e) {
        return "Order aborted: the stock service responded with "
                + e.getStatusCode().value();
    }
}
