package io.assent.system.failure;

import io.assent.launcher.ClientLibrary;
import io.assent.launcher.Coordinators;
import io.assent.launcher.ExtractedJar;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.Repository;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.File;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Creates the servers of the clients' example {@code saga_ledger}, and of {@link SagaLedger}. */
final class Ledgers {

    private Ledgers() {}

    /** Installs the library, and returns its ledger on the PostgreSQL database with this JDBC URL. */
    static Server ofClient(ClientLibrary library, String jdbcUrl, List<Server> coordinators, Path directory) {
        Path clients = Repository.path("clients");
        library.install(clients);
        String name = library.name().toLowerCase(Locale.ROOT);
        URI url = Ports.freeUrl();
        URI database = URI.create(jdbcUrl.substring("jdbc:".length()));
        List<String> command = new ArrayList<>(List.of(
                "env",
                "PORT=" + url.getPort(),
                "DATABASE_URL=postgresql://" + database.getAuthority() + database.getPath(),
                "PGUSER=" + DatabaseServer.USER,
                "PGPASSWORD=" + DatabaseServer.PASSWORD,
                "ASSENT_COORDINATORS="
                        + Coordinators.join(
                                coordinators.stream().map(Server::url).toList()),
                "ASSENT_PARTICIPANT=" + name));
        command.addAll(library.example(clients, "saga_ledger"));
        return new Server(name, url, command, directory);
    }

    /** Returns the Spring ledger, which takes the bank's libraries, but not its configuration. */
    static Server ofSpring(String jdbcUrl, List<Server> coordinators, Path directory) {
        ExtractedJar bank = TestJars.bank();
        List<String> program = new ArrayList<>(bank.options());
        program.addAll(List.of(
                "-cp",
                bank.jar() + File.pathSeparator + Path.of("target", "test-classes"),
                SagaLedger.class.getName()));
        List<String> arguments = List.of(
                "--spring.config.name=ledger",
                "--spring.datasource.url=" + jdbcUrl,
                "--spring.datasource.username=" + DatabaseServer.USER,
                "--spring.datasource.password=" + DatabaseServer.PASSWORD,
                "--assent.participant.id=spring",
                Coordinators.argumentFor(coordinators));
        return Server.springBoot("spring", Timeouts.withLongServiceTimeouts(program), arguments, directory);
    }
}
