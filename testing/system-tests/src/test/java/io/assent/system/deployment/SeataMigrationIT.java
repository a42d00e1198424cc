package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.Command;
import io.assent.launcher.Engine;
import io.assent.launcher.Jvm;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.system.Maven;
import io.assent.system.PlainHttp;
import io.assent.system.RequiredProgram;
import io.assent.system.ServerGroup;
import io.assent.system.TestDatabases;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import io.assent.system.documentation.CodeBlocks;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Tests the application that results from following the {@link SeataPage}, on MariaDB. It targets Java 17, as many
 * such applications do. Only the ports, the connection timeouts and the logging differ from the page.
 */
@FullTierTest
@Tag(FullTierPart.PAGES)
class SeataMigrationIT {

    private static final Pattern PORT = Pattern.compile("\\b(808\\d|3306)\\b");
    private static final int JAVA_17_CLASS_VERSION = 61;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    @AutoClose
    private static ServerGroup servers;

    @AutoClose
    private static BankDatabase database;

    private static Path project;
    private static JdbcTemplate jdbc;
    private static List<Server> stocks;
    private static Server orders;

    /** The replacement for each port of the page and the example. */
    private static Map<String, URI> urls;

    @BeforeAll
    static void migrateBuildAndStart() throws IOException {
        servers = new ServerGroup(directory);
        database = TestDatabases.start(Engine.MARIADB, directory);
        Server coordinator = servers.startCoordinator(Jvm.jar(TestJars.COORDINATOR));
        urls = Map.of(
                "3306",
                database.server().url(),
                "8080",
                coordinator.url(),
                "8081",
                Ports.freeUrl(),
                "8082",
                Ports.freeUrl(),
                "8083",
                Ports.freeUrl());
        migrateAndBuild();
        jdbc = new JdbcTemplate(new DriverManagerDataSource(database.url() + "?allowMultiQueries=true", "root", ""));
        jdbc.execute(Files.readString(project.resolve("schema.sql")));
        jdbc.execute(CodeBlocks.containing(SeataPage.PATH, "GRANT"));
        servers.awaitReady();

        stocks = List.of(start("stock", "8081"), start("stock", "8082"));
        orders = start("orders", "8083");
        for (Server service : List.of(stocks.getFirst(), stocks.getLast(), orders)) {
            service.awaitReady(
                    ClusterClient.STARTUP_TIMEOUT,
                    () -> contentOf(service.log().toFile()).contains("Application in "));
        }
    }

    @BeforeEach
    void restoreTheData() {
        jdbc.update("DELETE FROM orders.purchase");
        jdbc.update("UPDATE stock.item SET quantity = IF(name = 'pot', 5, 100)");
    }

    @Test
    void servicesTargetJava17AndRunWithDruid() throws IOException {
        byte[] compiled = Files.readAllBytes(project.resolve("orders/target/classes/orders/OrderService.class"));

        assertThat(ByteBuffer.wrap(compiled).getInt(4)).isEqualTo(JAVA_17_CLASS_VERSION);
        assertThat(List.of(orders, stocks.getFirst()))
                .allSatisfy(service -> assertThat(service.log()).content().contains("DruidDataSource"));
    }

    /** The load balancer alternates, so it sends the second call of each order to the instance without the branch. */
    @Test
    void requestsOfThePageCommitOneOrderAndAbortAnother() throws IOException {
        new RequiredProgram("curl", "curl").assumeInstalled();

        String output = Command.of("sh", "-ec", withPorts(CodeBlocks.containing(SeataPage.PATH, "curl")))
                .output();

        assertThat(output).containsSubsequence("HTTP/1.1 200", "HTTP/1.1 402");
        assertData(List.of("1 7"), "cup 99", "pot 5", "tea 99");
    }

    @Test
    void eightConcurrentCallersLeaveExactlyTheCommittedOrders() throws Exception {
        // The second kind exceeds its budget after its last call. The third fails in its second call once no pot is
        // left.
        List<String> kinds = List.of("tea,cup,tea&budget=11", "cup,tea&budget=6", "cup,pot,tea&budget=27");
        List<Callable<Integer>> requests = IntStream.range(0, 60)
                .<Callable<Integer>>mapToObj(id -> () -> post(orders, "/orders/" + id + "?items=" + kinds.get(id % 3)))
                .toList();
        List<Future<Integer>> statuses;
        try (ExecutorService callers = Executors.newFixedThreadPool(8)) {
            statuses = callers.invokeAll(requests);
        }

        assertThat(statuses.stream().collect(Collectors.groupingBy(Future::resultNow, Collectors.counting())))
                .isEqualTo(Map.of(200, 25L, 402, 20L, 409, 15L));
        List<String> committed = IntStream.range(0, statuses.size())
                .filter(id -> statuses.get(id).resultNow() == 200)
                .mapToObj(id -> id + (id % 3 == 0 ? " 11" : " 27"))
                .toList();
        assertData(committed, "cup 75", "pot 0", "tea 55");
        assertThat(stocks).allSatisfy(stock -> assertThat(stock.log()).content().contains("tea(String)"));
    }

    @Test
    void stockServesACallerWithoutATransaction() throws IOException {
        assertThat(post(stocks.getFirst(), "/items/cup/take")).isEqualTo(200);

        assertData(List.of(), "cup 99", "pot 5", "tea 100");
    }

    @Test
    void stockRejectsACallerInASeataTransaction() throws IOException {
        assertThat(post(stocks.getFirst(), "/items/cup/take", "TX_XID", "127.0.0.1:8091:1"))
                .isEqualTo(404);

        assertData(List.of(), "cup 100", "pot 5", "tea 100");
    }

    /** The locking reads wait for any branch that has not received its outcome yet. */
    private static void assertData(List<String> purchases, String... items) {
        assertThat(jdbc.queryForList("SELECT CONCAT(id, ' ', total) FROM orders.purchase FOR UPDATE", String.class))
                .containsExactlyInAnyOrderElementsOf(purchases);
        assertThat(jdbc.queryForList("SELECT CONCAT(name, ' ', quantity) FROM stock.item FOR UPDATE", String.class))
                .containsExactlyInAnyOrder(items);
    }

    private static int post(Server service, String path, String... headers) throws IOException {
        return PlainHttp.post(service.url() + path, "", headers).statusCode();
    }

    /** Building the Seata form first shows that it compiles, and downloads the libraries for the offline build. */
    private static void migrateAndBuild() throws IOException {
        Maven.command("-Dmaven.repo.local=" + Maven.localRepository(), "compile")
                .in(SeataPage.copyExample(directory.resolve("before")))
                .output();
        project = SeataPage.copyExample(directory.resolve("shop"));
        SeataPage.migrate(project);
        for (String service : List.of("stock", "orders")) {
            Path properties = project.resolve(service + "/src/main/resources/application.properties");
            Files.writeString(properties, withPorts(Files.readString(properties)));
        }
        ExternalBuild.in(directory).packaging(project).output();
    }

    private static String withPorts(String text) {
        return PORT.matcher(text)
                .replaceAll(port -> Integer.toString(urls.get(port.group()).getPort()));
    }

    private static Server start(String service, String port) {
        List<String> program = Jvm.jar(project.resolve(Path.of(service, "target", service + ".jar")));
        List<String> command = Jvm.springBoot(
                Timeouts.withLongServiceTimeouts(program),
                List.of("--logging.level.stock.ItemMapper=debug"),
                urls.get(port));
        return servers.start(new Server(service + "-" + port, urls.get(port), command, directory));
    }
}
