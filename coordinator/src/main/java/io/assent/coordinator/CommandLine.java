package io.assent.coordinator;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Handles the command-line options that do not start a node: {@code --help} and {@code --version}. */
final class CommandLine {

    private static final String HELP = """
            Usage: java -jar assent-coordinator.jar [--SETTING=VALUE]...
                   java -jar assent-coordinator.jar --help | --version

            Starts one coordinator. Without settings it is a cluster of its own, on http://127.0.0.1:8080 with its data
            in ./data. What most clusters set:

              server.port                       port of the REST API (8080)
              server.address                    address that it listens on (127.0.0.1); another one needs a secret
              assent.security.secret-file       file with the secret of coordinators, participants and clients
              assent.delivery.allowed-hosts     hosts of the participants, as *.bank.internal or 10.1.0.0/16
              assent.node.id                    name of this node (n1)
              assent.node.data-dir              directory of its log (./data)
              assent.cluster.nodes[0].id        the nodes, this one included, each with its id,
              assent.cluster.nodes[0].url         the URL of its REST API,
              assent.cluster.nodes[0].raft        and host:port of its log; then [1], [2]
              assent.raft.ssl-bundle            certificate by which the nodes know each other
              assent.log.retention              how long outcomes are kept (24h)
              assent.cluster.join               URL of another node, for one that comes back without its data
              assent.cluster.restore            directory of backups, for the first node of a cluster without any data

            Each is an argument (--assent.node.id=n1), a variable of the environment (ASSENT_NODE_ID=n1), or a line of
            application.yaml or application.properties in the working directory or in ./config.

            See docs/operating/cluster.md to run a cluster, and docs/reference/configuration.md for all properties.
            A running node serves its API documentation at /swagger-ui.html.
            """;

    private CommandLine() {}

    /** Returns the text to print instead of starting a node, or {@code null} if a node should start. */
    static @Nullable String answer(List<String> arguments) {
        if (arguments.contains("--help")) {
            return HELP;
        }
        return arguments.contains("--version") ? version() : null;
    }

    private static String version() {
        String built = CommandLine.class.getPackage().getImplementationVersion();
        return "Assent coordinator " + (built == null ? "(not built as a jar)" : built) + ", Java " + Runtime.version()
                + "\n";
    }
}
