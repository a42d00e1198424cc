package io.assent.demo.cluster;

import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Configures a cluster of three coordinator processes. */
final class Coordinators {

    private static final List<String> IDS = List.of("n1", "n2", "n3");

    private Coordinators() {}

    /** Creates the servers, which are not started yet. Each has a data directory of its own name. */
    static List<Server> create(List<String> program, Path directory, Function<String, LocalCluster.Host> hosts) {
        List<URI> urls = IDS.stream().map(id -> hosts.apply(id).freeUrl()).toList();
        List<String> membership = new ArrayList<>();
        for (int i = 0; i < urls.size(); i++) {
            String node = "--assent.cluster.nodes[" + i + "].";
            membership.add(node + "id=" + IDS.get(i));
            membership.add(node + "url=" + urls.get(i));
            membership.add(node + "raft=" + urls.get(i).getHost() + ":" + Ports.free());
        }
        List<Server> servers = new ArrayList<>();
        for (int i = 0; i < urls.size(); i++) {
            String id = IDS.get(i);
            List<String> arguments = new ArrayList<>(membership);
            arguments.add("--assent.node.id=" + id);
            arguments.add("--assent.node.data-dir=" + directory.resolve(id));
            servers.add(hosts.apply(id).server(id, urls.get(i), program, arguments, directory));
        }
        return List.copyOf(servers);
    }

    /** Returns the command-line argument that points a service to these coordinators. */
    static String argumentFor(List<Server> coordinators) {
        return coordinators.stream()
                .map(server -> server.url().toString())
                .collect(Collectors.joining(",", "--assent.coordinators=", ""));
    }
}
