package io.assent.protocol.cluster;

import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.Horizon;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The reports of the nodes that responded to one round of requests. */
public final class Survey {

    private final SortedMap<String, NodeReport> nodes = new TreeMap<>();
    private final SortedMap<Integer, GroupReport> groups = new TreeMap<>();
    private final SortedMap<Integer, String> leaders = new TreeMap<>();

    /** Collects reports. If several nodes claim to lead a group, the one with the highest term counts. */
    public Survey(Collection<NodeReport> reports) {
        for (NodeReport report : reports) {
            nodes.put(report.node().id(), report);
            for (GroupReport led : report.led()) {
                GroupReport other = groups.get(led.group());
                if (other == null || other.term() < led.term()) {
                    groups.put(led.group(), led);
                    leaders.put(led.group(), report.node().id());
                }
            }
        }
    }

    public Optional<NodeReport> node(String id) {
        return Optional.ofNullable(nodes.get(id));
    }

    /** Returns the report of a group's leader, or empty if no node has reported leading it. */
    public Optional<GroupReport> group(int number) {
        return Optional.ofNullable(groups.get(number));
    }

    /** Returns the leading node by group number. */
    public SortedMap<Integer, String> leaders() {
        return Collections.unmodifiableSortedMap(leaders);
    }

    /** Returns the reported horizons by group number. */
    public SortedMap<Integer, Horizon> horizons() {
        SortedMap<Integer, Horizon> horizons = new TreeMap<>();
        groups.forEach((number, report) -> horizons.put(number, report.horizon()));
        return horizons;
    }

    /** Returns the nodes of a catalog that have not been declared lost, and whose listed replica did not respond. */
    public List<String> silent(Catalog catalog) {
        return liveNodes(catalog)
                .filter(listed -> reportOf(listed).isEmpty())
                .map(ClusterNode::id)
                .toList();
    }

    /**
     * Returns whether every node that is not lost has applied the catalog, with the replica id that the catalog lists.
     * Only then may the catalog's changes be executed and the next ones be planned (E2).
     */
    public boolean confirms(Catalog catalog) {
        return unconfirmed(catalog).isEmpty();
    }

    /** Returns the nodes that keep the catalog from being {@linkplain #confirms confirmed}. */
    public List<String> unconfirmed(Catalog catalog) {
        return liveNodes(catalog)
                .filter(listed -> reportOf(listed)
                        .filter(report -> report.cluster() == catalog.cluster() && report.epoch() == catalog.epoch())
                        .isEmpty())
                .map(ClusterNode::id)
                .toList();
    }

    private Optional<NodeReport> reportOf(ClusterNode listed) {
        return node(listed.id()).filter(report -> report.node().replica().equals(listed.replica()));
    }

    private static Stream<ClusterNode> liveNodes(Catalog catalog) {
        return catalog.nodes().stream().filter(node -> node.state() != ClusterNode.State.LOST);
    }
}
