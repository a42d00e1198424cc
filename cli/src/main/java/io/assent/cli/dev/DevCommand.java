package io.assent.cli.dev;

import io.assent.cli.database.PostgresDefaults;
import io.assent.cli.database.ServerProbe;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.ExitCode;
import io.assent.launcher.ClassCache;
import io.assent.launcher.Polling;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code assent dev}. */
@Command(name = "dev", description = "Run a coordinator, and a resolver for each database, on this machine.")
public final class DevCommand implements Callable<Integer> {

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description = "The coordinator's port, or 0 for a free one. Default: 8080.")
    int port = 8080;

    @Option(
            names = "--resolver-port",
            paramLabel = "PORT",
            description = "The first resolver's port, or 0 for free ones. The others follow it. Default: 8090.")
    int resolverPort = 8090;

    @Option(
            names = "--data",
            paramLabel = "DIRECTORY",
            description = "The directory for the coordinator's data and the logs. Git ignores a directory that"
                    + " the command creates. Each start replaces the logs. Default: .assent-dev.")
    Path directory = Path.of(".assent-dev");

    @Option(
            names = "--cache",
            paramLabel = "DIRECTORY",
            description = "The directory for the class cache, which shortens later starts."
                    + " Default: assent in XDG_CACHE_HOME, or else ~/.cache/assent.")
    @Nullable
    Path cache;

    @Option(names = "--cache-home", hidden = true, defaultValue = "${env:XDG_CACHE_HOME}")
    @Nullable
    Path cacheHome;

    @Parameters(
            paramLabel = "[ID=]URL",
            description = "A service's database, such as postgres://user:password@127.0.0.1/wallet."
                    + " The participant ID defaults to the name of the database."
                    + " A database keeps the ID of its first start.")
    List<String> arguments = new ArrayList<>();

    @Mixin
    final PostgresDefaults defaults = new PostgresDefaults();

    private final GlobalOptions options;

    public DevCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() throws IOException, URISyntaxException {
        List<Participant> given = Participant.parseAll(arguments, defaults);
        ListenPorts ports = new ListenPorts();
        URI coordinator = ports.assign("--port", port, 0);
        List<Settings.Resolver> resolvers = new ArrayList<>();
        for (Participant participant : given) {
            URI url = ports.assign("--resolver-port", resolverPort, resolvers.size());
            resolvers.add(
                    new Settings.Resolver(participant.id(), participant.url().toString(), url));
        }
        List<Participant> participants = given.stream()
                .map(each -> new Participant(each.id(), ServerProbe.check(each.id(), each.url())))
                .toList();
        ServerJars jars = ServerJars.ofThisTool();
        Path coordinatorJar = jars.find("coordinator");
        ServerPrograms programs = new ServerPrograms(new ClassCache(cacheDirectory()), options.printer());
        try (DataDirectory data = DataDirectory.open(directory);
                Servers servers = new Servers(data)) {
            options.printer().progress("Starting the servers...");
            servers.startCoordinator(programs.of(coordinatorJar), coordinator);
            for (int i = 0; i < participants.size(); i++) {
                servers.startResolver(
                        programs.of(jars.find("resolver")),
                        resolvers.get(i).resolver(),
                        coordinator,
                        participants.get(i));
            }
            if (servers.awaitReady()) {
                Settings settings = new Settings(
                        coordinator,
                        coordinator.resolve("/console"),
                        resolvers,
                        data.path().toString(),
                        data.logs().toString());
                options.printer().result(settings, settings.lines());
                programs.fillCache(servers::isStopping);
            }
            while (servers.areRunning()) {
                options.printer().warn(servers.newWarnings());
                Polling.pause(CHECK_INTERVAL);
            }
        }
        return ExitCode.OK.code();
    }

    private Path cacheDirectory() {
        if (cache != null) {
            return cache;
        }
        // The XDG specification has programs ignore an empty or relative value.
        return cacheHome != null && cacheHome.isAbsolute()
                ? cacheHome.resolve("assent")
                : Path.of(System.getProperty("user.home"), ".cache", "assent");
    }
}
