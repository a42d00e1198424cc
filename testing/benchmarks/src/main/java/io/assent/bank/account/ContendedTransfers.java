package io.assent.bank.account;

import io.assent.participant.initiator.DistributedTransactional;
import java.math.BigDecimal;
import java.net.URI;
import java.util.Map;
import org.springframework.http.MediaType;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** Transfers that debit, pause and credit without sorting their accounts, between two banks or inside this one. */
@RestController
class ContendedTransfers {

    private static final BigDecimal AMOUNT = new BigDecimal("0.01");

    private final PlainAccounts accounts;
    private final RestClient banks;

    ContendedTransfers(PlainAccounts accounts, RestClient.Builder banks) {
        this.accounts = accounts;
        this.banks = banks.build();
    }

    @DistributedTransactional
    @Transactional
    @PostMapping("/contended/distributed")
    void distributed(String from, URI bank, String to, long pause) throws InterruptedException {
        accounts.move(from, AMOUNT.negate());
        Thread.sleep(pause);
        banks.post()
                .uri(bank + "/accounts/{account}/credit", to)
                .contentType(MediaType.APPLICATION_JSON)
                .body(Map.of("amount", AMOUNT))
                .retrieve()
                .toBodilessEntity();
    }

    @Transactional
    @PostMapping("/contended/local")
    void local(String from, String to, long pause) throws InterruptedException {
        accounts.move(from, AMOUNT.negate());
        Thread.sleep(pause);
        accounts.move(to, AMOUNT);
    }
}
