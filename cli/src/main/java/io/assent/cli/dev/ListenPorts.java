package io.assent.cli.dev;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.launcher.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.util.HashSet;
import java.util.Set;

/** Assigns loopback ports to the servers, and rejects a port that is in use. */
final class ListenPorts {

    private static final String HOST = "127.0.0.1";

    private final Set<Integer> assigned = new HashSet<>();

    /** Returns the URL at the offset from the option's port, or at a free port if the option is 0. */
    URI assign(String option, int first, int offset) {
        if (first < 0 || first > 65_535 - offset) {
            throw new CommandException(
                    ExitCode.USAGE, "%s must be from 0 to %d, but is %d.".formatted(option, 65_535 - offset, first));
        }
        int port = first == 0 ? Ports.free() : first + offset;
        if (!assigned.add(port)) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "The coordinator and a resolver both have port " + port + ". Change " + option + ".");
        }
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), port));
        } catch (IOException e) {
            throw new CommandException(
                    ExitCode.FAILED,
                    "Port %d is not available (%s). Stop the program that uses it, or choose another port with %s."
                            .formatted(port, e.getMessage(), option));
        }
        return URI.create("http://" + HOST + ":" + port);
    }
}
