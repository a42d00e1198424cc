package io.assent.system.failure;

import io.assent.demo.cluster.ClusterClient;
import io.assent.demo.cluster.LocalCluster;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs one bank of a cluster as a typical deployment does: several instances share its database, each on its own port,
 * behind a load balancer that listens at the bank's URL.
 */
final class BankInstances implements AutoCloseable {

    /** Exceeds the time for which a stopping bank waits for its branches and then for its requests. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

    private final Server bank;
    private final List<String> program;
    private final List<String> arguments;
    private final Path directory;
    private final LoadBalancer balancer;
    private final List<Server> instances = new ArrayList<>();
    private int started;

    /**
     * Starts the load balancer, but no instance.
     *
     * @param index 0 for bank-a, 1 for bank-b
     * @param program the Java arguments that run an instance
     * @param directory the directory for the instances' logs
     */
    BankInstances(LocalCluster cluster, int index, List<String> program, Path directory) throws IOException {
        this.bank = cluster.banks().get(index);
        this.program = program;
        this.directory = directory;
        this.balancer = new LoadBalancer(bank.url());
        arguments = new ArrayList<>(cluster.databases().get(index).arguments());
        arguments.addAll(List.of(
                "--assent.participant.id=" + bank.name(),
                "--assent.participant.fallback-url=" + bank.url(),
                // Scan often for branches that other instances left behind, to avoid a wait of half a minute.
                "--assent.participant.lookup.scan=2s",
                // A transaction that a dead instance began holds its locks until this timeout.
                "--assent.initiator.timeout=8s",
                "--assent.participant.connections=24",
                "--spring.datasource.hikari.maximum-pool-size=16",
                cluster.coordinatorsArgument()));
    }

    /** Starts one more instance and returns immediately. */
    void start() {
        started++;
        Server instance = Server.springBoot(bank.name() + "-" + started, program, arguments, directory);
        instance.start();
        instances.add(instance);
        balancer.add(instance);
    }

    /** Waits until the load balancer routes requests to every running instance. */
    void awaitReady() {
        for (Server instance : running()) {
            instance.awaitReady(ClusterClient.STARTUP_TIMEOUT, () -> balancer.routesTo(instance));
        }
    }

    /** Returns the running instances, oldest first. */
    List<Server> running() {
        return instances.stream().filter(Server::isAlive).toList();
    }

    /** Stops the oldest instance gracefully, as SIGTERM does, and waits until it exits. */
    void stopOldest() {
        stop(running().getFirst());
    }

    void stopAll() {
        running().forEach(BankInstances::stop);
    }

    private static void stop(Server instance) {
        instance.requestStop();
        Polling.until(instance.name() + " exits", STOP_TIMEOUT, () -> !instance.isAlive());
    }

    /** Kills the remaining instances and stops the load balancer. */
    @Override
    public void close() {
        instances.forEach(Server::kill);
        balancer.close();
    }
}
