package io.assent.system;

import io.assent.launcher.Command;
import io.assent.launcher.Server;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Closes the connections between a test's servers with {@code ss}, which needs Linux and root. */
final class TcpConnections {

    /** The groups are the local address, the peer's address and the process. */
    private static final Pattern LINE = Pattern.compile("(\\S+:\\d+) +(\\S+:\\d+) +users:\\S+?pid=(\\d+)");

    /** One end of a connection. */
    private record End(String local, String peer) {}

    private TcpConnections() {}

    /** Closes every connection that has both ends in these servers, and prints a notice if that is not possible. */
    static void closeAmong(List<Server> servers) {
        if (!Command.isInstalled("ss")) {
            System.out.println("The connections between the servers stay open, because ss is not installed.");
            return;
        }
        Set<End> ends = endsIn(servers);
        List<End> shared = ends.stream()
                .filter(end -> ends.contains(new End(/* local= */ end.peer(), /* peer= */ end.local())))
                .toList();
        shared.forEach(end -> Command.of("ss", "--kill", "--tcp", "src", end.local(), "dst", end.peer())
                .run());
        if (shared.stream().anyMatch(endsIn(servers)::contains)) {
            System.out.println("The connections between the servers stay open, because ss may not close them.");
        }
    }

    private static Set<End> endsIn(List<Server> servers) {
        Set<Long> processes = servers.stream().map(Server::pid).collect(Collectors.toSet());
        return LINE.matcher(Command.of("ss", "-Htnp", "state", "established").output())
                .results()
                .filter(line -> processes.contains(Long.parseLong(line.group(3))))
                .map(line -> new End(asIpv4(line.group(1)), asIpv4(line.group(2))))
                .collect(Collectors.toSet());
    }

    private static String asIpv4(String address) {
        return address.replaceFirst("^\\[::ffff:(.+)]", "$1");
    }
}
