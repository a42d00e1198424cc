package io.assent.benchmarks.bank;

import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Workload;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import tools.jackson.databind.json.JsonMapper;

/**
 * A workload of transfers between arbitrary accounts at two banks, in alternating directions.
 *
 * @param banks the base URLs of the two banks
 * @param route the path of the transfer endpoint
 */
public record Transfers(HttpCalls http, List<URI> banks, String route) implements Workload {

    /** The sample bank's endpoint, which calls both banks in one distributed transaction. */
    public static final String DISTRIBUTED = "/transfers";

    /** A benchmark endpoint that updates a local account and calls the other bank, in two local transactions. */
    public static final String PLAIN = "/plain/transfers";

    /** Like {@link #PLAIN}, but in one distributed transaction. */
    public static final String JOINT = "/joint/transfers";

    private static final JsonMapper JSON = JsonMapper.builder().build();

    public Transfers {
        banks = List.copyOf(banks);
    }

    @Override
    public Attempt attempt(long number) {
        int from = (int) (number % 2);
        Map<String, Object> body =
                Map.of("from", account(banks.get(from)), "to", account(banks.get(1 - from)), "amount", "0.01");
        try {
            HttpCalls.Response response = http.post(banks.get(from).resolve(route), JSON.writeValueAsBytes(body));
            boolean good = response.status() / 100 == 2;
            return new Attempt(good ? Attempt.COMMITTED : HttpCalls.failureLabel(response), null, 0);
        } catch (IOException e) {
            return new Attempt(e.getClass().getSimpleName(), null, 0);
        }
    }

    private Map<String, Object> account(URI bank) {
        char kind = route.equals(PLAIN) ? Banks.NON_ATOMIC : Banks.ATOMIC;
        return Map.of(
                "bank",
                bank,
                "account",
                kind + Integer.toString(ThreadLocalRandom.current().nextInt(Banks.ACCOUNTS)));
    }
}
