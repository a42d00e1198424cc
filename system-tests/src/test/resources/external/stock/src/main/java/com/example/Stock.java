package com.example;

import io.assent.participant.Branch;
import io.assent.participant.BranchOutside;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

@SpringBootApplication
@RestController
public class Stock {

    private final JdbcTemplate database;

    Stock(JdbcTemplate database) {
        this.database = database;
    }

    public static void main(String[] args) {
        SpringApplication.run(Stock.class, args);
    }

    @Branch
    @PostMapping("/items/{item}/take")
    public void take(@PathVariable String item) {
        if (database.update("update item set pieces = pieces - 1 where name = ?", item) == 0) {
            throw new ResponseStatusException(HttpStatus.NOT_FOUND, "There is no " + item);
        }
    }

    @Branch(readOnly = true, outside = BranchOutside.LOCAL)
    @GetMapping("/items/{item}")
    public int pieces(@PathVariable String item) {
        return database.queryForObject("select pieces from item where name = ?", Integer.class, item);
    }
}
