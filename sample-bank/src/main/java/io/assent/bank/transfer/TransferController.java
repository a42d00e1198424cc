package io.assent.bank.transfer;

import jakarta.validation.Valid;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;

/** REST endpoint that starts a transfer. It accepts only bank URLs whose host is allowed. */
@RestController
class TransferController {

    private final Transfers transfers;
    private final BankUrls bankUrls;

    TransferController(Transfers transfers, BankUrls bankUrls) {
        this.transfers = transfers;
        this.bankUrls = bankUrls;
    }

    @PostMapping("/transfers")
    Receipt transfer(
            @Valid @RequestBody Transfer transfer,
            @RequestHeader(name = "Idempotency-Key", required = false) @Nullable String key) {
        if (key != null && key.isBlank()) {
            throw BankUrls.badRequest(
                    "Idempotency-Key is empty. Send a value that identifies the transfer, or omit the header");
        }
        bankUrls.validate("from.bank", transfer.from().bank());
        bankUrls.validate("to.bank", transfer.to().bank());
        return transfers.execute(transfer, key);
    }
}
