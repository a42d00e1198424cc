package io.assent.benchmarks.stage;

import io.assent.benchmarks.process.DelayedNetwork;
import io.assent.benchmarks.process.TcpSocket;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Rounds;
import io.assent.benchmarks.report.Table;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Verifies with the kernel's own measurements that no connection has bypassed a {@link DelayedNetwork}. */
final class NetworkAudit {

    /** Allows for the resolution of the kernel's clock. A connection without the delay needs less than 0.1 ms. */
    private static final double TOLERANCE = 0.95;

    private final double minMillis;

    /** The shortest round trip of each connection, by its two ports in ascending order. */
    private final Map<List<Integer>, Double> connections = new HashMap<>();

    NetworkAudit(Duration roundTrip) {
        this.minMillis = TOLERANCE * roundTrip.toNanos() / 1e6;
    }

    void add(List<TcpSocket> sockets) {
        for (TcpSocket socket : sockets) {
            int low = Math.min(socket.localPort(), socket.peerPort());
            int high = Math.max(socket.localPort(), socket.peerPort());
            connections.merge(List.of(low, high), socket.minRoundTrip(), Math::min);
        }
    }

    /**
     * Reports the round trips, and fails the stage if a connection was too fast.
     *
     * @param samples round trips under load, in milliseconds
     */
    void report(String stage, List<Double> samples, Report report) {
        Rounds<Double> sampled = new Rounds<>();
        samples.forEach(sampled::add);
        double shortest = connections.values().stream()
                .min(Double::compare)
                .orElseThrow(() -> new IllegalStateException("ss listed no connection with a round trip."));
        String underLoad = samples.isEmpty()
                ? ""
                : "Under load, a round trip took " + sampled.withRange(Double::doubleValue) + " ms in " + samples.size()
                        + " samples. ";
        report.paragraph(underLoad + "The shortest round trip on any of the " + connections.size()
                + " connections of callers, banks and coordinators took " + Table.number(shortest) + " ms.");
        report.requireZero(
                stage,
                "Connections that bypassed the delay",
                connections.values().stream()
                        .filter(millis -> millis < minMillis)
                        .count());
    }
}
