package io.assent.bank.transfer;

import java.net.URI;
import java.util.Locale;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.stereotype.Component;
import org.springframework.web.ErrorResponseException;

/** Validates the URLs of banks in a request, so that it cannot make this service call arbitrary hosts. */
@Component
class BankUrls {

    private final TransferProperties properties;

    BankUrls(TransferProperties properties) {
        this.properties = properties;
    }

    /** Rejects the request unless the field has the base URL of an allowed host. */
    void validate(String field, URI bank) {
        boolean http = "http".equalsIgnoreCase(bank.getScheme()) || "https".equalsIgnoreCase(bank.getScheme());
        if (!http
                || bank.getHost() == null
                || bank.getRawUserInfo() != null
                || bank.getRawQuery() != null
                || bank.getRawFragment() != null) {
            throw notABaseUrl(field);
        }
        if (!properties.allowedHosts().contains(bank.getHost().toLowerCase(Locale.ROOT))) {
            throw badRequest(
                    field + ": the host " + bank.getHost() + " is not allowed. Add it to bank.transfer.allowed-hosts.");
        }
    }

    /** Parses and validates the value of a field. */
    URI parse(String field, String value) {
        try {
            URI bank = URI.create(value);
            validate(field, bank);
            return bank;
        } catch (IllegalArgumentException e) {
            throw notABaseUrl(field);
        }
    }

    private static ErrorResponseException notABaseUrl(String field) {
        return badRequest(field + " must be the base URL of a bank, for example http://127.0.0.1:8091");
    }

    static ErrorResponseException badRequest(String detail) {
        ProblemDetail problem = ProblemDetail.forStatusAndDetail(HttpStatus.BAD_REQUEST, detail);
        problem.setType(URI.create("urn:assent:bank:invalid-request"));
        return new ErrorResponseException(HttpStatus.BAD_REQUEST, problem, null);
    }
}
