package io.assent.demo;

import io.assent.demo.cluster.Attempt;
import io.assent.demo.cluster.CheckoutAudit;
import io.assent.demo.cluster.CheckoutCluster;
import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.DemoException;
import io.assent.demo.cluster.PaymentProvider;
import io.assent.demo.cluster.ShopClient;
import io.assent.launcher.Server;
import io.assent.protocol.Protocol;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The checkout demo: places four orders, kills the shop during two of them, and audits every resource. */
final class CheckoutScenario {

    private static final String CUSTOMER = "ada";
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final CheckoutCluster cluster;
    private final DemoOutput output;
    private final ShopClient shop;
    private final ClusterClient client = new ClusterClient(Duration.ofSeconds(15));

    CheckoutScenario(CheckoutCluster cluster, DemoOutput output) {
        this.cluster = cluster;
        this.output = output;
        this.shop = new ShopClient(cluster);
    }

    /** Runs the scenario, which leaves the services stopped, and returns whether every check passed. */
    boolean run() throws IOException {
        output.heading("Starting three coordinators, a shop, a bank and a payment provider");
        cluster.start();
        output.event("Console: " + cluster.coordinators().getFirst().url() + "/console");
        shop.openAccount(CUSTOMER);
        reportBalance();

        output.heading("An order that succeeds, and one whose card is declined");
        order("plain", Attempt.Result.COMMITTED);
        order(PaymentProvider.DECLINED, Attempt.Result.ABORTED);
        killBetweenThePhases("killed-commit", true);
        killBetweenThePhases("killed-abort", false);
        return audit();
    }

    private void order(String id, Attempt.Result expected) {
        Attempt.Result result = shop.order(id, CUSTOMER, Protocol.TWO_PHASE);
        if (result != expected) {
            throw new DemoException("The order \"" + id + "\" is " + result + ". See "
                    + cluster.shop().log());
        }
        output.event("The order \"" + id + "\" is " + result + ".");
        reportBalance();
    }

    private void killBetweenThePhases(String id, boolean commit) {
        output.heading("kill -9 of the shop after its vote, before the " + (commit ? "commit" : "abort"));
        shop.orderInTwoPhases(
                id,
                CUSTOMER,
                () -> {
                    cluster.shop().kill();
                    output.event("Killed the shop. The card is "
                            + cluster.provider().holdsOf(id).getFirst() + ", and the receipt is "
                            + (Files.exists(cluster.receipts().resolve(id + ".txt")) ? "" : "not ") + "visible.");
                    cluster.shop().start();
                },
                commit);
        client.awaitReady(cluster.shop());
        cluster.settle(TIMEOUT);
        output.event("The shop has recovered the order. The card is "
                + cluster.provider().holdsOf(id).getFirst() + ".");
        reportBalance();
    }

    private void reportBalance() {
        shop.balance(CUSTOMER)
                .ifPresent(cents -> output.event(
                        "The shop reports a balance of " + BigDecimal.valueOf(cents, 2) + ", and caches it."));
    }

    private boolean audit() throws IOException {
        output.heading("Stopping the services and reading every resource");
        cluster.settle(TIMEOUT);
        CheckoutAudit audit = CheckoutAudit.of(cluster, shop, Files.readAllLines(cluster.eventLog()));
        output.line("");
        output.line(row("Order", audit.effects().keySet().stream()));
        for (String order : shop.results().keySet()) {
            output.line(
                    row(order, audit.effects().values().stream().map(orders -> orders.contains(order) ? "yes" : "-")));
        }
        return output.verdict(
                audit.violations(),
                "every order took effect everywhere or nowhere, and no hold, lock or staged file remains.");
    }

    private static String row(String title, Stream<String> cells) {
        return ("  %-16s".formatted(title) + cells.map("%-9s"::formatted).collect(Collectors.joining()))
                .stripTrailing();
    }

    /** Starts the services again and prints how to use them. */
    void leaveRunning() {
        output.heading("Starting the services again");
        cluster.services().forEach(Server::start);
        cluster.services().forEach(client::awaitReady);
        output.runningServers(cluster.all());
        output.line("Receipts are in " + cluster.receipts() + ". Try these commands:");
        output.line("  curl -s -H 'Content-Type: application/json' "
                + cluster.shop().url() + "/orders -d '{\"id\":\"mine\"," + "\"customer\":\"" + CUSTOMER
                + "\",\"item\":\"cup\",\"accountCents\":100,\"card\":\"mine\",\"cardCents\":250}'");
        output.line("  curl -s " + cluster.shop().url() + "/customers/" + CUSTOMER);
    }
}
