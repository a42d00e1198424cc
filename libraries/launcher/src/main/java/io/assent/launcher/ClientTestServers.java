package io.assent.launcher;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Runs a command while the servers for the tests of a client library are running. This is the program behind
 * {@code clients/with-servers}.
 *
 * <p>The participants {@code alpha} and {@code beta} use PostgreSQL, and {@code gamma} uses MariaDB. The command receives
 * the variable {@code ASSENT_TEST_COORDINATOR} and, for each participant, variables such as
 * {@code ASSENT_TEST_ALPHA_DATABASE} and {@code ASSENT_TEST_ALPHA_RESOLVER}. All values are URLs.
 *
 * <p>The database of {@code alpha} has a synchronous standby that never connects. Only a transaction that sets
 * {@code synchronous_commit = on} waits for it.
 */
public final class ClientTestServers {

    private static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(5);

    private final Server coordinator;
    private final List<ResolvedDatabase> participants;

    private ClientTestServers(Path directory, ExtractedJar coordinatorJar, ExtractedJar resolverJar, Path script) {
        coordinator = Coordinators.create(
                        List.of("n1"), coordinatorJar.program(), List.of(), directory, name -> Host.LOOPBACK)
                .getFirst();
        participants = Stream.of(
                        BankDatabase.withServer("alpha", Engine.POSTGRES, script, directory, List.of()),
                        BankDatabase.withServer("beta", Engine.POSTGRES, script, directory, List.of()),
                        BankDatabase.withServer("gamma", Engine.MARIADB, script, directory, List.of()))
                .map(database ->
                        ResolvedDatabase.create(database, resolverJar.program(), List.of(coordinator.url()), directory))
                .toList();
    }

    /**
     * Exits with the status of the command.
     *
     * @param arguments a directory for data and logs, the jars of the coordinator and the resolver, the path of
     *     {@code sample-bank/database}, the directory of the {@link ClassCache}, and the words of the command
     */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        ClassCache cache = new ClassCache(Path.of(arguments[4]));
        ClientTestServers servers = new ClientTestServers(
                Path.of(arguments[0]),
                cache.open(Path.of(arguments[1])).application(),
                cache.open(Path.of(arguments[2])).application(),
                Path.of(arguments[3]));
        Runtime.getRuntime().addShutdownHook(new Thread(servers::stop, "stop-servers"));
        servers.start();
        ProcessBuilder command = new ProcessBuilder(List.of(arguments).subList(5, arguments.length)).inheritIO();
        servers.describe(command.environment());
        System.exit(Watchdog.start(command).waitFor());
    }

    private void start() {
        coordinator.start("--assent.lra.url=" + coordinator.url() + "/lra-coordinator");
        List<Server> databases = databaseServers();
        databases.getFirst().start("--synchronous_standby_names=absent", "--synchronous_commit=local");
        databases.stream().skip(1).forEach(Server::start);
        for (ResolvedDatabase participant : participants) {
            participant.database().awaitUp();
            participant.resolver().start();
        }
        applications().forEach(server -> server.awaitReady(STARTUP_TIMEOUT, server::reportsReady));
    }

    private void describe(Map<String, String> environment) {
        environment.put("ASSENT_TEST_COORDINATOR", coordinator.url().toString());
        for (ResolvedDatabase participant : participants) {
            String prefix = "ASSENT_TEST_" + participant.database().bank().toUpperCase(Locale.ROOT);
            environment.put(prefix + "_DATABASE", participant.database().clientUrl());
            environment.put(prefix + "_RESOLVER", participant.resolver().url().toString());
        }
    }

    private void stop() {
        applications().forEach(Server::kill);
        ChildProcess.stopAll(databaseServers());
    }

    private List<Server> applications() {
        return Stream.concat(Stream.of(coordinator), participants.stream().map(ResolvedDatabase::resolver))
                .toList();
    }

    private List<Server> databaseServers() {
        return BankDatabase.serversOf(
                participants.stream().map(ResolvedDatabase::database).toList());
    }
}
