package io.assent.benchmarks.process;

import io.assent.launcher.Command;
import java.util.List;
import java.util.regex.Pattern;

/**
 * One end of a TCP connection.
 *
 * @param minRoundTrip the shortest round trip that the kernel has recently measured, in milliseconds
 */
public record TcpSocket(int localPort, int peerPort, double minRoundTrip) {

    private static final Pattern LINE =
            Pattern.compile("(?m)^\\d+ +\\d+ +\\S+:(\\d+) +\\S+:(\\d+) .* minrtt:([\\d.]+)");

    /** Returns the established sockets of this network namespace. */
    static List<TcpSocket> established() {
        return parse(Command.of("ss", "--tcp", "--info", "--numeric", "--oneline", "state", "established")
                .output());
    }

    static List<TcpSocket> parse(String output) {
        return LINE.matcher(output)
                .results()
                .map(line -> new TcpSocket(
                        Integer.parseInt(line.group(1)),
                        Integer.parseInt(line.group(2)),
                        Double.parseDouble(line.group(3))))
                .toList();
    }

    boolean uses(int port) {
        return localPort == port || peerPort == port;
    }
}
