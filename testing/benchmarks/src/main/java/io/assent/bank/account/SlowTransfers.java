package io.assent.bank.account;

import io.assent.participant.initiator.DistributedTransactional;
import java.math.BigDecimal;
import java.net.URI;
import java.util.Map;
import org.springframework.http.MediaType;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.client.RestClient;

/** Transfers that pause while they hold a connection but no lock, so that the connection pool limits their rate. */
@Service
class SlowTransfers {

    private static final BigDecimal AMOUNT = new BigDecimal("0.01");

    private final AccountRepository repository;
    private final PlainAccounts accounts;
    private final RestClient banks;

    SlowTransfers(AccountRepository repository, PlainAccounts accounts, RestClient.Builder banks) {
        this.repository = repository;
        this.accounts = accounts;
        this.banks = banks.build();
    }

    @DistributedTransactional
    @Transactional
    public void distributed(String account, URI bank, long pause) throws InterruptedException {
        transfer(account, bank + "/accounts/{account}/credit", pause);
    }

    @Transactional
    public void local(String account, URI bank, long pause) throws InterruptedException {
        transfer(account, bank + "/plain/accounts/{account}/credit", pause);
    }

    private void transfer(String account, String credit, long pause) throws InterruptedException {
        if (!repository.existsById(account)) {
            throw AccountException.notFound(account);
        }
        Thread.sleep(pause);
        accounts.move(account, AMOUNT.negate());
        banks.post()
                .uri(credit, account)
                .contentType(MediaType.APPLICATION_JSON)
                .body(Map.of("amount", AMOUNT))
                .retrieve()
                .toBodilessEntity();
    }
}
