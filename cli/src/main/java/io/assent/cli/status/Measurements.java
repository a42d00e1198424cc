package io.assent.cli.status;

import io.assent.cli.client.ApiClient;
import io.assent.protocol.api.MeasurementsView;
import io.assent.protocol.api.MissingNodeView;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The clocks and replica sizes of the nodes that have reported them. */
public record Measurements(List<MeasurementsView.Node> nodes, List<MissingNodeView> missing) {

    public static Measurements fetch(ApiClient client) {
        return ApiClient.ifSupported(client::measurements)
                .map(view -> new Measurements(view.nodes(), view.missing()))
                .orElseGet(() -> new Measurements(List.of(), List.of()));
    }

    boolean rejectsCredentials(String node) {
        return missing.contains(new MissingNodeView(node, MissingNodeView.REJECTS_CREDENTIALS));
    }

    Optional<MeasurementsView.Node> of(String node) {
        return nodes.stream().filter(measured -> measured.id().equals(node)).findFirst();
    }

    /** Returns the size of one replica. */
    public Optional<Long> bytes(int group, String node) {
        return of(node).stream().flatMap(measured -> sizes(measured, group)).findFirst();
    }

    /** Returns the size of a group's largest replica. */
    public Optional<Long> bytes(int group) {
        return nodes.stream().flatMap(measured -> sizes(measured, group)).max(Long::compare);
    }

    private static Stream<Long> sizes(MeasurementsView.Node node, int group) {
        return node.replicas().stream()
                .filter(replica -> replica.group() == group)
                .map(MeasurementsView.Replica::bytes);
    }

    /** Compares a clock with the median, so that a wrong clock at the queried node is attributed to that node. */
    StatusReport.Skew skewOf(MeasurementsView.Node node) {
        MeasurementsView.Node median = nodes.stream()
                .sorted(Comparator.comparingLong(MeasurementsView.Node::clockOffsetMillis))
                .toList()
                .get((nodes.size() - 1) / 2);
        return new StatusReport.Skew(
                node.clockOffsetMillis() - median.clockOffsetMillis(),
                node.clockErrorMillis() + median.clockErrorMillis());
    }
}
