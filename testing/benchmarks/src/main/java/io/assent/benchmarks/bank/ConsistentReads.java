package io.assent.benchmarks.bank;

import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Workload;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URI;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.hc.core5.http.io.support.ClassicRequestBuilder;
import tools.jackson.databind.json.JsonMapper;

/**
 * A workload that has a bank sum the balances of all banks in a commit pause. A read that returns the right total counts
 * as committed.
 *
 * @param banks the base URLs of the banks
 * @param failures receives the causes of failed reads, and the wrong totals
 */
public record ConsistentReads(HttpCalls http, List<URI> banks, FailedTransfers failures) implements Workload {

    /** The result label of a read that succeeds with a total that the banks never had. */
    public static final String WRONG = "a wrong total";

    private static final String ROUTE = "/total/consistent";

    public ConsistentReads {
        banks = List.copyOf(banks);
    }

    record Sum(BigDecimal total) {}

    @Override
    public Attempt attempt(long number) {
        String query = IntStream.range(0, banks.size())
                .mapToObj(i -> Banks.NAMES.get(i) + "=" + banks.get(i))
                .collect(Collectors.joining("&"));
        try {
            HttpCalls.Response response =
                    http.send(ClassicRequestBuilder.get(banks.getFirst().resolve(ROUTE + "?" + query))
                            .build());
            if (response.status() != 200) {
                return fail(HttpCalls.failureLabel(response), response.body());
            }
            BigDecimal total =
                    JsonMapper.shared().readValue(response.body(), Sum.class).total();
            return total.compareTo(Banks.TOTAL) == 0
                    ? new Attempt(Attempt.COMMITTED, null, 0)
                    : fail(WRONG, response.body());
        } catch (IOException e) {
            return fail(e.getClass().getSimpleName(), e.toString());
        }
    }

    private Attempt fail(String label, String cause) {
        failures.add(ROUTE, label, cause);
        return new Attempt(label, null, 0);
    }
}
