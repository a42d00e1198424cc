package io.assent.coordinator;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Handles the command-line options that do not start a node: {@code --help} and {@code --version}. */
final class CommandLine {

    private static final String HELP = """
            Usage: java -jar assent-coordinator.jar [--PROPERTY=VALUE]...
                   java -jar assent-coordinator.jar --help | --version

            Starts a coordinator node. By default, it runs as a single-node cluster on http://127.0.0.1:8080 and stores
            its data in ./data.

            Common properties (defaults in parentheses):

              server.port                       Port of the REST API (8080)
              server.address                    Bind address (127.0.0.1); a non-loopback address requires a secret
              assent.security.secret-file       File with the secret shared by coordinators, participants and clients
              assent.delivery.allowed-hosts     Allowed participant hosts, such as *.bank.internal or 10.1.0.0/16
              assent.node.id                    ID of this node (n1)
              assent.node.data-dir              Data directory of this node (./data)
              assent.cluster.nodes[0].id        ID of the first node; list every node, including this one, as [1], [2]
              assent.cluster.nodes[0].url       Base URL of that node's REST API
              assent.cluster.nodes[0].raft      Raft address of that node, as host:port
              assent.raft.ssl-bundle            SSL bundle for mutual TLS on Raft connections
              assent.log.retention              Retention period of transaction outcomes (24h)
              assent.cluster.restore            Backup directory, to restore a cluster that has lost all its data

            To join a running cluster as a new node, or to rejoin after this node has lost its data:

              assent.cluster.join               Base URL of a running node
              assent.node.url                   Base URL of this node's REST API, unless assent.cluster.nodes lists it
              assent.node.raft                  Raft address of this node, as host:port; set it together with the URL
              assent.node.zone                  Optional failure domain of this node, such as an availability zone

            Set a property as an argument (--assent.node.id=n1), as an environment variable (ASSENT_NODE_ID=n1), or in
            application.yaml or application.properties in the working directory or in ./config.

            See docs/operating/cluster.md to run a cluster, and docs/reference/configuration.md for all properties.
            A running node serves the console at /console/ and the API documentation at /swagger-ui.html.
            """;

    private CommandLine() {}

    /** Returns the text to print instead of starting a node, or {@code null} if a node should start. */
    static @Nullable String outputFor(List<String> arguments) {
        if (arguments.contains("--help")) {
            return HELP;
        }
        return arguments.contains("--version") ? version() : null;
    }

    private static String version() {
        String version = CommandLine.class.getPackage().getImplementationVersion();
        return "Assent coordinator " + (version == null ? "(development build)" : version) + ", Java "
                + Runtime.version() + "\n";
    }
}
