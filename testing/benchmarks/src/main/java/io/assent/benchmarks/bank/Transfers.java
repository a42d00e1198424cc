package io.assent.benchmarks.bank;

import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Workload;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.json.JsonMapper;

/**
 * A workload of transfers between two banks. They alternate in direction and take the accounts in turn, so
 * concurrent transfers change separate rows.
 *
 * <p>An account is either only debited or only credited. A {@link #JOINT} transfer locks its source before its target,
 * so two opposite transfers between the same accounts would deadlock. Neither database could detect that, and both
 * transfers would fail after a lock timeout.
 *
 * @param banks the base URLs of the two banks
 * @param route the path of the transfer endpoint
 * @param contended whether all transfers debit the same account instead
 * @param failures receives the causes of failed transfers
 */
public record Transfers(HttpCalls http, List<URI> banks, String route, boolean contended, FailedTransfers failures)
        implements Workload {

    /** A benchmark endpoint that updates a local account and calls the other bank, in one distributed transaction. */
    public static final String JOINT = "/joint/transfers";

    /** Like {@link #JOINT}, but the call is marked as the last one, so that its response includes the vote. */
    public static final String LAST_CALL = "/joint/last-call/transfers";

    /** Like {@link #JOINT}, but all branches prepare together. */
    public static final String PARALLEL_PREPARE = "/joint/parallel-prepare/transfers";

    /** The endpoint of the sample bank and of the clients' example banks. It calls both banks in one transaction. */
    public static final String REMOTE = "/transfers";

    private static final int ACCOUNTS_PER_SIDE = Banks.ACCOUNTS / 2;

    private static final JsonMapper JSON = JsonMapper.builder().build();

    public Transfers {
        banks = List.copyOf(banks);
    }

    @Override
    public Attempt attempt(long number) {
        int from = contended ? 0 : (int) (number % 2);
        int index = (int) ((contended ? number : number / 2) % ACCOUNTS_PER_SIDE);
        Map<String, Object> body = Map.of(
                "from",
                account(banks.get(from), contended ? 0 : index),
                "to",
                account(banks.get(1 - from), ACCOUNTS_PER_SIDE + index),
                "amount",
                "0.01");
        try {
            HttpCalls.Response response = http.post(banks.get(from).resolve(route), JSON.writeValueAsBytes(body));
            return response.status() / 100 == 2
                    ? new Attempt(Attempt.COMMITTED, null, 0)
                    : fail(HttpCalls.failureLabel(response), response.body());
        } catch (IOException e) {
            return fail(e.getClass().getSimpleName(), e.toString());
        }
    }

    private Attempt fail(String label, String cause) {
        failures.add(route, label, cause);
        return new Attempt(label, null, 0);
    }

    private static Map<String, Object> account(URI bank, int index) {
        return Map.of("bank", bank, "account", Banks.ATOMIC + Integer.toString(index));
    }
}
