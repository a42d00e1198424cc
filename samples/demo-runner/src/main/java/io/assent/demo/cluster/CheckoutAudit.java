package io.assent.demo.cluster;

import io.assent.launcher.BankDatabase;
import io.assent.launcher.ChildProcess;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * What the orders have left in each resource. The databases are read with SQL, so that the result does not depend on
 * the code under test.
 *
 * @param effects the IDs of the orders that have taken effect, by resource
 * @param violations every partial order, contradicted response, stale cache entry and leftover
 */
public record CheckoutAudit(Map<String, Set<String>> effects, List<String> violations) {

    /**
     * Reads the cached balances, stops the services, and reads all other resources.
     *
     * @param events the IDs of the orders whose event has been delivered
     */
    public static CheckoutAudit of(CheckoutCluster cluster, ShopClient client, Collection<String> events)
            throws IOException {
        List<String> cached = client.customers().stream()
                .map(customer -> customer + " " + client.balance(customer).orElse(-1L))
                .toList();
        ChildProcess.stopAll(cluster.services());
        BankDatabase shop = cluster.databases().get(0);
        BankDatabase stock = cluster.databases().get(1);
        Map<String, List<String>> found = new LinkedHashMap<>();
        found.put("sale", column(shop, "select order_id from sale"));
        found.put("stock", column(stock, "select order_id from shipment"));
        found.put("bank", column(cluster.databases().get(2), "select call_id from ledger"));
        found.put("card", cluster.provider().cardsWith(PaymentProvider.State.CAPTURED));
        found.put("receipt", receipts(cluster.receipts()));
        found.put("event", List.copyOf(Set.copyOf(events))); // Delivery is at least once.

        List<String> violations = new ArrayList<>(cluster.provider().violations());
        Map<String, Set<String>> effects = new LinkedHashMap<>();
        found.forEach((resource, orders) -> {
            Set<String> distinct = new TreeSet<>();
            report(
                    violations,
                    "Orders took effect twice in the " + resource,
                    orders.stream().filter(order -> !distinct.add(order)).toList());
            effects.put(resource, distinct);
        });
        checkOrders(effects, client.results(), violations);
        checkBalances(shop, cached, violations);
        checkLeftovers(cluster, violations);
        return new CheckoutAudit(effects, violations);
    }

    private static void checkOrders(
            Map<String, Set<String>> effects, Map<String, Attempt.Result> results, List<String> violations) {
        Set<String> orders = new TreeSet<>(results.keySet());
        effects.values().forEach(orders::addAll);
        for (String order : orders) {
            List<String> present = effects.entrySet().stream()
                    .filter(resource -> resource.getValue().contains(order))
                    .map(Map.Entry::getKey)
                    .toList();
            Attempt.Result told = results.get(order);
            boolean consistent = present.isEmpty()
                    ? told != Attempt.Result.COMMITTED
                    : present.size() == effects.size() && told != Attempt.Result.ABORTED;
            if (!consistent) {
                violations.add("Order " + order + " was reported as " + told + ", and has taken effect in " + present);
            }
        }
    }

    private static void checkBalances(BankDatabase shop, List<String> cached, List<String> violations) {
        List<String> stored = column(shop, "select concat(id, ' ', cents) from customer");
        report(
                violations,
                "Cached balances are stale",
                cached.stream().filter(balance -> !stored.contains(balance)).toList());
        report(
                violations,
                "Balances do not match the sales",
                column(
                        shop,
                        "select id from customer c where cents <> " + ShopClient.OPENING_CENTS
                                + " - (select coalesce(sum(account_cents), 0) from sale s where s.customer = c.id)"));
    }

    private static void checkLeftovers(CheckoutCluster cluster, List<String> violations) throws IOException {
        report(violations, "Card holds remain", cluster.provider().cardsWith(PaymentProvider.State.HELD));
        try (Stream<Path> files = Files.walk(cluster.receipts().resolve(".assent"))) {
            int depth = cluster.receipts().getNameCount() + 2;
            report(
                    violations,
                    "Staged files remain",
                    files.filter(file -> file.getNameCount() > depth).toList());
        }
        for (BankDatabase database : cluster.databases()) {
            report(
                    violations,
                    "Branches are in doubt in " + database.bank(),
                    column(database, database.engine().inDoubtQuery()));
        }
        for (BankDatabase database : cluster.databases().subList(0, 2)) {
            report(
                    violations,
                    "Actions or their locks remain in " + database.bank(),
                    column(
                            database,
                            "select action_id from assent_action union select action_id from assent_action_result"));
        }
    }

    private static void report(List<String> violations, String problem, List<?> instances) {
        if (!instances.isEmpty()) {
            violations.add(problem + ": " + instances);
        }
    }

    /** Returns the order that each file's content names. */
    private static List<String> receipts(Path directory) throws IOException {
        List<String> orders = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.txt")) {
            for (Path file : files) {
                orders.add(Files.readString(file).replaceFirst("(?s)^Order ([^:]+):.*\n$", "$1"));
            }
        }
        return orders;
    }

    private static List<String> column(BankDatabase database, String query) {
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            List<String> values = new ArrayList<>();
            while (rows.next()) {
                values.add(rows.getString(1));
            }
            return values;
        } catch (SQLException e) {
            throw new DemoException("Failed to read the database " + database.url() + ": " + e.getMessage(), e);
        }
    }
}
