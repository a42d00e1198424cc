package io.assent.checkout;

import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.server.ResponseStatusException;

/** The customers' prepaid accounts, whose balances are cached. */
@Service
class Customers {

    private final JdbcClient jdbc;

    Customers(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    void open(String customer, long cents) {
        jdbc.sql("insert into customer (id, cents) values (?, ?)")
                .params(customer, cents)
                .update();
    }

    @Cacheable(cacheNames = "balances", sync = true)
    long balance(String customer) {
        return jdbc.sql("select cents from customer where id = ?")
                .param(customer)
                .query(Long.class)
                .optional()
                .orElseThrow(() -> new ResponseStatusException(
                        HttpStatus.NOT_FOUND, "The customer does not exist. Create it with PUT /customers/{id}."));
    }

    @Transactional
    @CacheEvict(cacheNames = "balances", key = "#customer")
    void debit(String customer, long cents) {
        int updated = jdbc.sql("update customer set cents = cents - ? where id = ? and cents >= ?")
                .params(cents, customer, cents)
                .update();
        if (updated == 0) {
            throw new ResponseStatusException(
                    HttpStatus.UNPROCESSABLE_CONTENT, "The customer does not exist or has insufficient funds.");
        }
    }
}
