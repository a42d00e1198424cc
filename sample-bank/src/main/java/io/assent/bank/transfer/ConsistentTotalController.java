package io.assent.bank.transfer;

import io.assent.participant.CommitPause;
import io.assent.participant.CommitPauseException;
import io.assent.participant.CoordinatorRefusedException;
import java.math.BigDecimal;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;

/** REST endpoint that sums the balances of several banks in a commit pause, so that no transfer counts by half. */
@RestController
class ConsistentTotalController {

    private final CommitPause pause;
    private final RestClient http;
    private final BankUrls bankUrls;

    ConsistentTotalController(CommitPause pause, RestClient.Builder http, BankUrls bankUrls) {
        this.pause = pause;
        this.http = http.build();
        this.bankUrls = bankUrls;
    }

    record Total(BigDecimal total) {}

    /** Each query parameter has the participant ID of a bank as its name, and the bank's base URL as its value. */
    @GetMapping("/total/consistent")
    Total total(@RequestParam Map<String, String> banks) {
        if (banks.isEmpty()) {
            throw BankUrls.badRequest("Name each bank in the query, for example ?bank-a=http://127.0.0.1:8091");
        }
        List<URI> urls = banks.entrySet().stream()
                .map(bank -> bankUrls.parse(bank.getKey(), bank.getValue()))
                .toList();
        return new Total(pause.during(
                banks.keySet(), () -> urls.stream().map(this::totalAt).reduce(BigDecimal.ZERO, BigDecimal::add)));
    }

    private BigDecimal totalAt(URI bank) {
        Total total = http.get().uri(bank + "/total").retrieve().body(Total.class);
        return Objects.requireNonNull(total, "The response has no body").total();
    }

    @ExceptionHandler({CommitPauseException.class, CoordinatorRefusedException.class, RestClientException.class})
    ProblemDetail unavailable(RuntimeException failure) {
        ProblemDetail problem = ProblemDetail.forStatusAndDetail(
                HttpStatus.SERVICE_UNAVAILABLE,
                failure instanceof RestClientException ? "A bank did not report its total" : failure.getMessage());
        problem.setType(URI.create("urn:assent:bank:no-consistent-total"));
        return problem;
    }
}
