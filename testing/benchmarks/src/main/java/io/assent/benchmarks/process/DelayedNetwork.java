package io.assent.benchmarks.process;

import io.assent.launcher.ChildProcess;
import io.assent.launcher.Command;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Delays the packets between all processes, as if each ran on a host of its own.
 *
 * <p>A traffic filter diverts everything on the loopback interface to a TUN device, from which {@code delay.c} returns
 * it later. The processes keep their addresses, so an address that they learn from each other is delayed too. This
 * needs a network namespace without other users, which {@code testing/benchmarks/run} creates.
 */
public final class DelayedNetwork implements AutoCloseable {

    private static final String PROGRAM = "testing/benchmarks/target/delay";
    private static final String DEVICE = "delay0";
    private static final int MAX_SAMPLES = 500;

    private final ChildProcess relay;
    private final Set<Integer> exemptPorts = new HashSet<>();
    private final ServerSocket sampleServer;
    private final List<Socket> samples = new ArrayList<>();

    /** Starts to delay packets. The relay's log goes to the directory. */
    public DelayedNetwork(Duration roundTrip, Pinning pinning, Path directory) throws IOException {
        if (!NetworkNamespace.isSeparate()) {
            throw new IllegalStateException(
                    "Delaying packets needs a separate network namespace. Use testing/benchmarks/run.");
        }
        List<String> command = List.of(PROGRAM, DEVICE, Long.toString(roundTrip.toNanos() / 2_000));
        relay = new ChildProcess("delay", pinning.on(pinning.all(), command), directory).startPiped();
        relay.readLine();
        for (String device : List.of("lo", DEVICE)) {
            run("ip link set " + device + " up mtu 9000");
        }
        // The kernel usually drops a packet from 127.0.0.1 that arrives on another device.
        set("conf/" + DEVICE + "/route_localnet", "1");
        set("conf/" + DEVICE + "/accept_local", "1");
        set("conf/" + DEVICE + "/rp_filter", "0");
        set("conf/all/rp_filter", "0");
        // The host's algorithm may be BBR, whose pacing adds delays of its own.
        set("tcp_congestion_control", "reno");
        run("tc qdisc add dev lo clsact");
        run("tc filter add dev lo egress prio 2 protocol ip u32 match u32 0 0 action mirred egress redirect dev "
                + DEVICE);
        sampleServer = new ServerSocket(0, MAX_SAMPLES, InetAddress.getLoopbackAddress());
    }

    private static String run(String command) {
        return Command.of(command.split(" ", -1)).output();
    }

    private static void set(String name, String value) throws IOException {
        Files.writeString(Path.of("/proc/sys/net/ipv4", name), value);
    }

    /** Lets the packets to and from a port pass without a delay. */
    public void exempt(int port) {
        exemptPorts.add(port);
        for (String end : List.of("sport", "dport")) {
            run("tc filter add dev lo egress prio 1 protocol ip u32 match ip " + end + " " + port
                    + " 0xffff flowid 1:1");
        }
    }

    /** Opens a connection that stays idle, so that the kernel keeps the round trip of its handshake. */
    public void sampleRoundTrip() {
        try {
            if (samples.size() < MAX_SAMPLES) {
                samples.add(new Socket(sampleServer.getInetAddress(), sampleServer.getLocalPort()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("Failed to measure the round trip", e);
        }
    }

    /** Returns the round trip of each {@linkplain #sampleRoundTrip sample} in milliseconds. */
    public List<Double> sampledRoundTrips() {
        return TcpSocket.established().stream()
                .filter(socket -> socket.peerPort() == sampleServer.getLocalPort())
                .map(TcpSocket::minRoundTrip)
                .toList();
    }

    /** Returns the sockets whose packets must be delayed: all except the samples and those of exempt ports. */
    public List<TcpSocket> delayedSockets() {
        return TcpSocket.established().stream()
                .filter(socket -> !socket.uses(sampleServer.getLocalPort()))
                .filter(socket -> exemptPorts.stream().noneMatch(socket::uses))
                .toList();
    }

    /** Returns the CPU time of the relay, which includes the kernel's work to receive the packets. */
    public Duration cpu() {
        return relay.cpu();
    }

    @Override
    public void close() throws IOException {
        run("tc qdisc delete dev lo clsact");
        relay.close();
        for (Socket sample : samples) {
            sample.close();
        }
        sampleServer.close();
    }
}
