package io.assent.bank.account;

import java.net.URI;
import org.springframework.http.HttpStatus;
import org.springframework.resilience.InvocationRejectedException;
import org.springframework.resilience.annotation.ConcurrencyLimit;
import org.springframework.resilience.annotation.ConcurrencyLimit.ThrottlePolicy;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Offers {@link SlowTransfers}, with and without the limit that the guide to Spring Boot shows. */
@RestController
@EnableResilientMethods
class SlowTransferController {

    /** Three times the pool of the stage "overload". */
    private static final int LIMIT = 30;

    private final SlowTransfers transfers;

    SlowTransferController(SlowTransfers transfers) {
        this.transfers = transfers;
    }

    @ConcurrencyLimit(limit = LIMIT, policy = ThrottlePolicy.REJECT)
    @PostMapping("/slow/limited/distributed")
    public void limitedDistributed(String account, URI bank, long pause) throws InterruptedException {
        transfers.distributed(account, bank, pause);
    }

    @ConcurrencyLimit(limit = LIMIT, policy = ThrottlePolicy.REJECT)
    @PostMapping("/slow/limited/local")
    public void limitedLocal(String account, URI bank, long pause) throws InterruptedException {
        transfers.local(account, bank, pause);
    }

    @PostMapping("/slow/local")
    public void local(String account, URI bank, long pause) throws InterruptedException {
        transfers.local(account, bank, pause);
    }

    @PostMapping("/slow/distributed")
    public void distributed(String account, URI bank, long pause) throws InterruptedException {
        transfers.distributed(account, bank, pause);
    }

    @ExceptionHandler(InvocationRejectedException.class)
    @ResponseStatus(HttpStatus.SERVICE_UNAVAILABLE)
    public void overloaded() {}
}
