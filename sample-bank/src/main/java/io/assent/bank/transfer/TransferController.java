package io.assent.bank.transfer;

import jakarta.validation.Valid;
import java.net.URI;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.ErrorResponseException;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;

/** REST endpoint that starts a transfer. It accepts only bank URLs whose host is allowed. */
@RestController
class TransferController {

    private final Transfers transfers;
    private final TransferProperties properties;

    TransferController(Transfers transfers, TransferProperties properties) {
        this.transfers = transfers;
        this.properties = properties;
    }

    @PostMapping("/transfers")
    Receipt transfer(
            @Valid @RequestBody Transfer transfer,
            @RequestHeader(name = "Idempotency-Key", required = false) @Nullable String key) {
        if (key != null && key.isBlank()) {
            throw badRequest("Idempotency-Key is empty. Send a value that identifies the transfer, or omit the header");
        }
        validateBankUrl("from.bank", transfer.from().bank());
        validateBankUrl("to.bank", transfer.to().bank());
        return transfers.execute(transfer, key);
    }

    private void validateBankUrl(String field, URI bank) {
        boolean http = "http".equalsIgnoreCase(bank.getScheme()) || "https".equalsIgnoreCase(bank.getScheme());
        if (!http
                || bank.getHost() == null
                || bank.getRawUserInfo() != null
                || bank.getRawQuery() != null
                || bank.getRawFragment() != null) {
            throw badRequest(field + " must be the base URL of a bank, for example http://127.0.0.1:8091");
        }
        if (!properties.allowedHosts().contains(bank.getHost().toLowerCase(Locale.ROOT))) {
            throw badRequest(
                    field + ": the host " + bank.getHost() + " is not allowed. Add it to bank.transfer.allowed-hosts.");
        }
    }

    private static ErrorResponseException badRequest(String detail) {
        ProblemDetail problem = ProblemDetail.forStatusAndDetail(HttpStatus.BAD_REQUEST, detail);
        problem.setType(URI.create("urn:assent:bank:invalid-request"));
        return new ErrorResponseException(HttpStatus.BAD_REQUEST, problem, null);
    }
}
