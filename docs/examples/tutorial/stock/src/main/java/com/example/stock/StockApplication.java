package com.example.stock;

import io.assent.participant.Branch;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

@SpringBootApplication
@RestController
public class StockApplication {

    public record Item(String name, int quantity) {}

    private final JdbcClient jdbc;

    StockApplication(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    public static void main(String[] args) {
        SpringApplication.run(StockApplication.class, args);
    }

    @Branch
    @PostMapping("/items/{name}/take")
    public void take(@PathVariable String name) {
        int updated = jdbc.sql("update item set quantity = quantity - 1 where name = ? and quantity > 0")
                .param(name)
                .update();
        if (updated == 0) {
            throw new ResponseStatusException(HttpStatus.CONFLICT, name + " is out of stock");
        }
    }

    @GetMapping("/items")
    public List<Item> items() {
        return jdbc.sql("select name, quantity from item order by name")
                .query(Item.class)
                .list();
    }
}
