package io.assent.bank.account;

import java.math.BigDecimal;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** REST endpoint that sums the balances of this bank. */
@RestController
class TotalController {

    private final AccountRepository accounts;

    TotalController(AccountRepository accounts) {
        this.accounts = accounts;
    }

    record Total(BigDecimal total) {}

    @GetMapping("/total")
    Total total() {
        return new Total(accounts.total());
    }
}
