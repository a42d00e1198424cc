package io.assent.demo.cluster;

import io.assent.launcher.BankDatabase;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Coordinators;
import io.assent.launcher.Host;
import io.assent.launcher.Jvm;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Three coordinators, the sample shop with its two databases, the merchant's bank and a payment provider. */
public final class CheckoutCluster implements AutoCloseable {

    private static final String MERCHANT = "merchant";

    private final List<Server> coordinators;
    private final BankDatabase shopDatabase;
    private final BankDatabase stockDatabase;
    private final BankDatabase bankDatabase;
    private final PaymentProvider provider;
    private final Path shopDirectory;
    private final Server bank;
    private final Server shop;
    private final ClusterClient client = new ClusterClient(Duration.ofSeconds(15));

    /** The {@linkplain Jvm#command programs} of the three applications. */
    public record Programs(List<String> coordinator, List<String> bank, List<String> shop) {}

    /**
     * Creates a cluster that is not started yet.
     *
     * @param databases the first engine is that of the shop and the bank, and the second that of the stock
     * @param shopArguments additional arguments, for example for Redis and Kafka
     */
    public CheckoutCluster(Programs programs, Path directory, Databases databases, List<String> shopArguments)
            throws IOException {
        coordinators = Coordinators.create(
                LocalCluster.NODES, programs.coordinator(), List.of(), directory, name -> Host.LOOPBACK);
        shopDatabase = databases.create(0, "sales", directory);
        stockDatabase = databases.create(1, "stock", directory);
        bankDatabase = databases.create(0, "bank", directory);
        provider = new PaymentProvider();
        shopDirectory = directory.resolve("shop");
        List<String> ofBank = new ArrayList<>(bankDatabase.arguments());
        ofBank.addAll(List.of("--assent.participant.id=bank", Coordinators.argumentFor(coordinators)));
        bank = Server.springBoot("bank", programs.bank(), ofBank, directory);
        List<String> ofShop = new ArrayList<>(shopArguments);
        ofShop.addAll(List.of(
                Coordinators.argumentFor(coordinators),
                "--assent.actions.scan-interval=200ms",
                "--assent.actions.max-retry-delay=2s",
                "--checkout.data-dir=" + shopDirectory,
                "--checkout.merchant-account=" + bank.url() + "/accounts/" + MERCHANT,
                "--assent.propagation.hosts=" + bank.url().getAuthority(),
                "--checkout.payment-provider=" + provider.url(),
                "--spring.datasource.url=" + shopDatabase.ownerUrl(),
                "--stock.datasource.jdbc-url=" + stockDatabase.ownerUrl()));
        shop = Server.springBoot("shop", programs.shop(), ofShop, directory);
    }

    /** Starts all servers, waits until they are ready, and opens the merchant's account. */
    public void start() {
        databaseServers().forEach(Server::start);
        coordinators.forEach(Server::start);
        databases().forEach(BankDatabase::awaitUp);
        services().forEach(Server::start);
        all().forEach(client::awaitReady);
        client.openAccount(bank, MERCHANT, BigDecimal.ZERO);
    }

    /** Waits until no service has a branch, an action or an event left to complete. */
    public void settle(Duration timeout) {
        Polling.until(
                "all orders have completed",
                timeout,
                () -> client.isSettled(bank)
                        && client.get(shop, "/actuator/pending", Pending.class)
                                .equals(Optional.of(new Pending(0, 0, 0)))
                        && client.unacknowledgedBranches(coordinators) == 0);
    }

    private record Pending(long branches, long actions, long events) {}

    public List<Server> coordinators() {
        return coordinators;
    }

    public Server shop() {
        return shop;
    }

    public Server bank() {
        return bank;
    }

    public PaymentProvider provider() {
        return provider;
    }

    public Path receipts() {
        return shopDirectory.resolve("receipts");
    }

    /** Returns the file to which a shop without Kafka appends its events. */
    public Path eventLog() {
        return shopDirectory.resolve("events.log");
    }

    /** Returns the shop and the bank. */
    public List<Server> services() {
        return List.of(shop, bank);
    }

    /** Returns the coordinators and the services. */
    public List<Server> all() {
        return Stream.concat(coordinators.stream(), services().stream()).toList();
    }

    /** Returns the databases of the shop, the stock and the bank. */
    List<BankDatabase> databases() {
        return List.of(shopDatabase, stockDatabase, bankDatabase);
    }

    private List<Server> databaseServers() {
        return BankDatabase.serversOf(databases());
    }

    /** Kills the applications, and stops the database servers. */
    @Override
    public void close() {
        all().forEach(Server::kill);
        provider.close();
        ChildProcess.stopAll(databaseServers());
    }
}
