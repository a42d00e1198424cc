package io.assent.system.transport;

import io.assent.launcher.BankDatabase;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.participant.autoconfigure.GrpcAutoConfiguration;
import io.assent.participant.autoconfigure.InitiatorAutoConfiguration;
import io.assent.participant.autoconfigure.SagaAutoConfiguration;
import io.assent.protocol.Repository;
import io.assent.system.ServerGroup;
import io.assent.system.TestDatabases;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import io.grpc.ManagedChannel;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.grpc.client.autoconfigure.GrpcClientAutoConfiguration;
import org.springframework.boot.restclient.autoconfigure.RestClientAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.grpc.client.GrpcChannelFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Runs a coordinator, two instances of a {@link Wallet}, and a ledger, which is a third instance with its own database.
 * Their caller runs in this JVM, and lists only the host 127.0.0.1.
 */
final class Wallets implements AutoCloseable {

    static final int OPENING_BALANCE = 100;

    private static final Pattern GRPC_LIBRARY =
            Pattern.compile(".*(grpc|proto-google|protobuf|netty|guava|failureaccess|gson|perfmark)[^/]*\\.jar");

    /** A running service. */
    record Instance(Server server, int grpcPort, JdbcTemplate database) {

        int balance(int account) {
            return database.queryForObject("SELECT balance FROM wallet WHERE id = ?", Integer.class, account);
        }

        /** Returns the balance once no branch holds the account. */
        int settledBalance(int account) {
            return database.queryForObject(
                    "SELECT balance FROM wallet WHERE id = ? FOR UPDATE", Integer.class, account);
        }
    }

    @ImportAutoConfiguration({
        InitiatorAutoConfiguration.class,
        SagaAutoConfiguration.class,
        GrpcAutoConfiguration.class,
        GrpcClientAutoConfiguration.class,
        RestClientAutoConfiguration.class,
        SslAutoConfiguration.class
    })
    static class Caller {}

    final Instance first;
    final Instance second;
    final Instance ledger;

    private final ServerGroup servers;
    private final BankDatabase postgres;
    private final URI coordinator = Ports.freeUrl();
    private final URI ledgerUrl = Ports.freeUrl();
    private final int ledgerPort = Ports.free();
    private final ConfigurableApplicationContext caller;
    private final AtomicInteger accounts = new AtomicInteger();

    Wallets(Path directory) throws IOException {
        servers = new ServerGroup(directory);
        postgres = TestDatabases.startPostgres(directory);
        servers.start(
                "coordinator",
                coordinator,
                Timeouts.withLongCoordinatorTimeouts(TestJars.coordinator().program()),
                List.of(
                        "--assent.node.data-dir=" + directory.resolve("coordinator"),
                        "--assent.lra.url=" + coordinator + "/lra-coordinator"));
        createDatabase("wallet");
        createDatabase("ledger");
        ledger = start("ledger", "ledger", ledgerUrl, ledgerPort);
        first = start("wallet-1", "wallet", Ports.freeUrl(), Ports.free());
        servers.awaitReady();
        second = start("wallet-2", "wallet", Ports.freeUrl(), Ports.free());
        caller = new SpringApplicationBuilder(Caller.class)
                .web(WebApplicationType.NONE)
                .run(
                        "--spring.config.name=none",
                        "--spring.main.banner-mode=off",
                        "--spring.application.name=shop",
                        "--spring.grpc.client.channel.hurried.target=static://127.0.0.1:" + first.grpcPort(),
                        "--spring.grpc.client.channel.hurried.default.deadline=40s",
                        "--assent.coordinators=" + coordinator,
                        "--assent.initiator.timeout=90s",
                        "--assent.initiator.connect-timeout=30s",
                        "--assent.initiator.request-timeout=60s",
                        "--assent.propagation.hosts=127.0.0.1");
        servers.awaitReady();
    }

    private void createDatabase(String name) {
        jdbc("bank").execute("CREATE DATABASE " + name);
        jdbc(name)
                .execute("CREATE TABLE wallet AS SELECT id, " + OPENING_BALANCE
                        + " AS balance FROM generate_series(1, 200) id");
    }

    private String urlOf(String database) {
        return postgres.url().replace("/bank", "/" + database);
    }

    private JdbcTemplate jdbc(String database) {
        JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(urlOf(database), "bank", ""));
        jdbc.setQueryTimeout((int) Timeouts.CONDITION.toSeconds());
        return jdbc;
    }

    private Instance start(String name, String participant, URI url, int grpcPort) {
        Server server = servers.start(
                name,
                url,
                Timeouts.withLongServiceTimeouts(List.of("-cp", classPath(), Wallet.class.getName())),
                List.of(
                        "--spring.autoconfigure.exclude="
                                + "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
                        "--spring.data.jpa.repositories.enabled=false",
                        "--spring.datasource.url=" + urlOf(participant),
                        "--spring.datasource.username=bank",
                        "--spring.grpc.server.address=127.0.0.1",
                        "--spring.grpc.server.port=" + grpcPort,
                        "--spring.grpc.client.channel.ledger.target=static://127.0.0.1:" + ledgerPort,
                        "--spring.lifecycle.timeout-per-shutdown-phase=2m",
                        "--ledger=" + ledgerUrl,
                        "--assent.coordinators=" + coordinator,
                        "--assent.initiator.request-timeout=60s",
                        "--assent.participant.database-timeout=60s",
                        "--assent.participant.drain=60s",
                        "--assent.participant.id=" + participant));
        return new Instance(server, grpcPort, jdbc(participant));
    }

    /** The bank's libraries, and those of gRPC. */
    private static String classPath() {
        Stream<String> grpc = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(GRPC_LIBRARY.asMatchPredicate());
        String classes =
                Repository.path("testing/system-tests/target/test-classes").toString();
        return Stream.concat(Stream.of(classes, TestJars.bank().libraries() + File.separator + "*"), grpc)
                .collect(Collectors.joining(File.pathSeparator));
    }

    /** Returns an account that no other test uses. */
    int newAccount() {
        return accounts.incrementAndGet();
    }

    <T> T bean(Class<T> type) {
        return caller.getBean(type);
    }

    ManagedChannel channel(String target) {
        return bean(GrpcChannelFactory.class).createChannel(target);
    }

    /** Starts an instance again that has exited. */
    void restart(Instance instance) {
        instance.server().start();
        servers.awaitReady();
    }

    @Override
    public void close() {
        caller.close();
        servers.close();
        postgres.close();
    }
}
