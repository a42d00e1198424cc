package io.assent.bank.account;

import io.assent.participant.initiator.DistributedTransactional;
import io.assent.protocol.api.Headers;
import jakarta.validation.Valid;
import jakarta.validation.constraints.NotNull;
import java.math.BigDecimal;
import java.net.URI;
import java.util.Map;
import java.util.function.Consumer;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/**
 * Runs a transfer in a distributed transaction: this bank updates its own account and calls the other bank.
 *
 * <p>The class also runs in {@link PlainBank}, where the JVM ignores the SDK's annotation.
 */
@RestController
class MeasuredTransfers {

    private final PlainAccounts accounts;
    private final RestClient banks;

    MeasuredTransfers(PlainAccounts accounts, RestClient.Builder banks) {
        this.accounts = accounts;
        this.banks = banks.build();
    }

    /** The same request body as for the sample bank's transfers. */
    record Transfer(
            @NotNull @Valid Place from,
            @NotNull @Valid Place to,
            @NotNull BigDecimal amount) {}

    /** An account at a bank. */
    record Place(@NotNull URI bank, @NotNull String account) {}

    @DistributedTransactional
    @PostMapping({"/joint/transfers", ParallelPrepareRoute.PATH})
    AccountView transferJointly(@Valid @RequestBody Transfer transfer) {
        return transfer(transfer, headers -> {});
    }

    @DistributedTransactional
    @PostMapping("/joint/last-call/transfers")
    AccountView transferWithLastCall(@Valid @RequestBody Transfer transfer) {
        // This is the header of LastCall, a class that a bank without the SDK does not have.
        return transfer(transfer, headers -> headers.set(Headers.PREPARE, "now"));
    }

    private AccountView transfer(Transfer transfer, Consumer<HttpHeaders> headers) {
        PlantedCost.waste();
        AccountView debited =
                accounts.move(transfer.from().account(), transfer.amount().negate());
        banks.post()
                .uri(
                        transfer.to().bank() + "/accounts/{account}/credit",
                        transfer.to().account())
                .contentType(MediaType.APPLICATION_JSON)
                .headers(headers)
                .body(Map.of("amount", transfer.amount()))
                .retrieve()
                .toBodilessEntity();
        return debited;
    }

    /** A credit in a local transaction, for {@link SlowTransfers}. */
    @PostMapping("/plain/accounts/{id}/credit")
    AccountView credit(@PathVariable String id, @Valid @RequestBody AccountController.Movement movement) {
        return accounts.move(id, movement.amount());
    }
}
