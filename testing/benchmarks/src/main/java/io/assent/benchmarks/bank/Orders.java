package io.assent.benchmarks.bank;

import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.process.Control;
import java.io.IOException;
import java.net.URI;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import tools.jackson.databind.json.JsonMapper;

/**
 * Places orders of ten lines, and audits them. The orders take the districts and their items in turn, so concurrent
 * orders change separate rows. As in TPC-C, one order in a hundred is invalid: it names an unknown customer, which the
 * sales service notices only after the items have been reserved.
 */
public final class Orders {

    /** The endpoint that places an order in one distributed transaction. */
    public static final String JOINT = "/joint/orders";

    /** Like {@link #JOINT}, but the call is marked as the last one, so that its response includes the vote. */
    public static final String LAST_CALL = "/joint/last-call/orders";

    /** The number of districts and of customers in {@code tables.sql}, which has ten times as many items. */
    private static final int DISTRICTS = 1_000;

    private static final int LINES = 10;
    private static final int QUANTITY = 5;
    private static final int UNKNOWN_CUSTOMER = -1;
    private static final JsonMapper JSON = JsonMapper.builder().build();

    private final HttpCalls http;
    private final URI sales;
    private final URI inventory;
    private final FailedTransfers failures;

    /** Unlike the number of an attempt, this one continues from loop to loop, so that short turns reach every row. */
    private final AtomicLong numbers = new AtomicLong();

    private final LongAdder confirmed = new LongAdder();

    /** A service's quantity of an item in all orders. */
    record Total(int item, long quantity) {}

    /**
     * Creates the workloads of a pair of services.
     *
     * @param services the base URLs of the sales service and the inventory service
     */
    public Orders(HttpCalls http, List<URI> services, FailedTransfers failures) {
        this.http = http;
        this.sales = services.getFirst();
        this.inventory = services.getLast();
        this.failures = failures;
    }

    /** Returns a workload that sends orders to the route. */
    public Workload to(String route) {
        return attempt -> new Attempt(place(route, numbers.getAndIncrement()), null, 0);
    }

    private String place(String route, long number) {
        int district = (int) (number % DISTRICTS);
        boolean valid = number % 100 != 99;
        Map<Integer, Integer> quantities = new HashMap<>();
        for (int line = 0; line < LINES; line++) {
            quantities.put(line * DISTRICTS + district, QUANTITY);
        }
        Map<String, Object> order = Map.of(
                "inventory",
                inventory,
                "customer",
                valid ? district : UNKNOWN_CUSTOMER,
                "reservation",
                Map.of("district", district, "quantities", quantities));
        try {
            HttpCalls.Response response = http.post(sales.resolve(route), JSON.writeValueAsBytes(order));
            if (response.status() / 100 == 2) {
                confirmed.increment();
                return Attempt.COMMITTED;
            }
            return !valid && response.status() == 422
                    ? Attempt.ABORTED
                    : fail(route, HttpCalls.failureLabel(response), response.body());
        } catch (IOException e) {
            return fail(route, e.getClass().getSimpleName(), e.toString());
        }
    }

    private String fail(String route, String label, String cause) {
        failures.add(route, label, cause);
        return label;
    }

    /**
     * Returns whether no order is partial or lost: both services have the same total of each item, and the totals cover
     * the confirmed orders. The services are not asked if no order has been sent.
     */
    public boolean areComplete() {
        if (numbers.get() == 0) {
            return true;
        }
        Control control = new Control();
        Optional<Total[]> ordered = control.get(sales.resolve("/sales/totals"), Total[].class);
        Optional<Total[]> reserved = control.get(inventory.resolve("/inventory/totals"), Total[].class);
        return ordered.isPresent()
                && reserved.isPresent()
                && Arrays.equals(ordered.get(), reserved.get())
                && Arrays.stream(ordered.get()).mapToLong(Total::quantity).sum() >= confirmed.sum() * LINES * QUANTITY;
    }
}
