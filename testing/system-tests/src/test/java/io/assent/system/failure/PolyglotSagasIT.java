package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.ClientLibrary;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Runs sagas through a Spring, a Node.js and a Python service in every order, while it kills each service and the
 * leader. Each step and compensation appends a row, which the audit compares with the initiator's response. There is
 * no resolver, and the database server allows no prepared transactions.
 */
@FullTierTest
class PolyglotSagasIT {

    private static final int NO_RESPONSE = 0;
    private static final int OUTCOME_UNKNOWN = 504;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private ServerGroup servers;

    private final ClusterClient client = new ClusterClient(Timeouts.REQUEST);
    private final List<Server> nodes = new ArrayList<>();
    private final List<Server> services = new ArrayList<>();
    private final List<JdbcTemplate> databases = new ArrayList<>();
    private final Set<Transfer> transfers = ConcurrentHashMap.newKeySet();
    private final Set<Route> working = ConcurrentHashMap.newKeySet();
    private volatile boolean stopped;

    private record Route(Server initiator, Server middle, Server last, boolean declined) {}

    private record Transfer(String id, Route route, int status) {}

    @BeforeEach
    void startServers() {
        servers = new ServerGroup(directory);
        nodes.addAll(servers.startCluster(
                List.of("n1", "n2", "n3"),
                TestJars.coordinator().program(),
                List.of("--assent.lra.url=http://127.0.0.1:${server.port}/lra-coordinator")));
        services.add(servers.start(Ledgers.ofSpring(newDatabase(), nodes, directory)));
        for (ClientLibrary library : ClientLibrary.values()) {
            services.add(servers.start(Ledgers.ofClient(library, newDatabase(), nodes, directory)));
        }
        services.forEach(PolyglotSagasIT::awaitHealthy);
    }

    @Test
    void everySagaIsKeptOrCompensatedOnceAlthoughEachServiceAndTheLeaderAreKilled() throws Exception {
        List<Future<?>> load = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                routes().forEach(route -> load.add(threads.submit(() -> repeat(route))));
                killEachInTurn();
            } finally {
                stopped = true;
            }
        }
        for (Future<?> worker : load) {
            worker.get();
        }

        Polling.until(
                "every step is released or compensated",
                Timeouts.CONDITION,
                () -> databases.stream().noneMatch(PolyglotSagasIT::hasOpenSteps));
        List<Map<String, String>> ledgers =
                databases.stream().map(PolyglotSagasIT::entries).toList();
        for (Transfer transfer : transfers) {
            audit(
                    transfer,
                    ledgers.stream()
                            .map(ledger -> ledger.getOrDefault(transfer.id(), ""))
                            .toList());
        }
        assertThat(ledgers)
                .allSatisfy(ledger -> assertThat(transfers)
                        .as("Transfers that only a kill has cancelled")
                        .anyMatch(transfer ->
                                !transfer.route().declined() && "do undo".equals(ledger.get(transfer.id()))));
    }

    private void killEachInTurn() {
        awaitEveryRoute();
        for (Server service : services) {
            JdbcTemplate database = databases.get(services.indexOf(service));
            Polling.until(
                    service.name() + " has steps in open sagas", Timeouts.CONDITION, () -> hasOpenSteps(database));
            service.kill();
            service.start();
            awaitHealthy(service);
            awaitEveryRoute();
        }
        client.awaitLeader(nodes).kill();
        // The first round can consist of sagas that had ended before the kill.
        awaitEveryRoute();
        awaitEveryRoute();
    }

    private static void audit(Transfer transfer, List<String> legs) {
        boolean unknown = transfer.status() == NO_RESPONSE || transfer.status() == OUTCOME_UNKNOWN;
        if (transfer.status() == 200 || (unknown && legs.contains("do"))) {
            assertThat(legs).as("%s", transfer).containsOnly("do");
            assertThat(transfer.route().declined()).as("%s", transfer).isFalse();
        } else {
            assertThat(legs).as("%s", transfer).isSubsetOf("", "do undo");
        }
    }

    private List<Route> routes() {
        List<Route> routes = new ArrayList<>();
        for (Server initiator : services) {
            List<Server> others = new ArrayList<>(services);
            others.remove(initiator);
            for (boolean declined : List.of(false, true)) {
                routes.add(new Route(initiator, others.getFirst(), others.getLast(), declined));
                routes.add(new Route(initiator, others.getLast(), others.getFirst(), declined));
            }
        }
        return routes;
    }

    private void awaitEveryRoute() {
        working.clear();
        Polling.until("every route has its usual result", Timeouts.CONDITION, () -> working.containsAll(routes()));
    }

    private void repeat(Route route) {
        while (!stopped) {
            String id = UUID.randomUUID().toString();
            int status = send(id, route);
            transfers.add(new Transfer(id, route, status));
            if (status == (route.declined() ? 502 : 200)) {
                working.add(route);
            }
            if (status != 200) {
                Polling.until(
                        "the services are running",
                        Timeouts.CONDITION,
                        () -> stopped || services.stream().allMatch(PolyglotSagasIT::isHealthy));
            }
        }
    }

    private static int send(String id, Route route) {
        String body = "{\"transfer\":\"%s\",\"leg\":0,\"next\":[\"%s\",\"%s\"],\"fail\":%s}"
                .formatted(id, route.middle().url(), route.last().url(), route.declined());
        try {
            return PlainHttp.post(route.initiator().url() + "/transfers", body).statusCode();
        } catch (IOException e) {
            return NO_RESPONSE;
        }
    }

    private static boolean hasOpenSteps(JdbcTemplate database) {
        return !database.queryForList("select 1 from assent_saga_step").isEmpty();
    }

    /** Returns the kinds of each transfer's rows, such as "do undo". */
    private static Map<String, String> entries(JdbcTemplate database) {
        Map<String, String> entries = new HashMap<>();
        database.query("select transfer, string_agg(kind, ' ' order by kind) from entry group by transfer", row -> {
            entries.put(row.getString(1), row.getString(2));
        });
        return entries;
    }

    private static boolean isHealthy(Server service) {
        return PlainHttp.status(service.url() + "/health") == 200;
    }

    private static void awaitHealthy(Server service) {
        service.awaitReady(Timeouts.CONDITION, () -> isHealthy(service));
    }

    private String newDatabase() {
        String url = DatabaseServer.postgresWithoutPreparedTransactions().newDatabase();
        databases.add(new JdbcTemplate(new DriverManagerDataSource(url, DatabaseServer.USER, DatabaseServer.PASSWORD)));
        databases.getLast().execute("create table entry (transfer text, leg int, kind text)");
        return url;
    }
}
