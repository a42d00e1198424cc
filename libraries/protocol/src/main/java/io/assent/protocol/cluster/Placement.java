package io.assent.protocol.cluster;

import io.assent.protocol.api.Sha256;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.SlotTable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the nodes that should host each group.
 *
 * <p>A new cluster uses plain rendezvous hashing (Thaler and Ravishankar 1998). Later choices prefer the zone that the
 * group uses least, then the node with the fewest replicas, and then the rendezvous order. Plain rendezvous hashing
 * would give a new node its share only on average: with a few replicas per node, it often moves twice as many.
 */
public final class Placement {

    private final Catalog catalog;

    /** The zone of each node that may host replicas. Nodes without a zone share the empty name. */
    private final Map<String, String> zones = new TreeMap<>();

    private final Map<String, List<String>> nodesByZone = new TreeMap<>();
    private final Map<String, Integer> load = new TreeMap<>();
    private final List<List<String>> targets = new ArrayList<>();

    private Placement(Catalog catalog) {
        this.catalog = catalog;
        for (ClusterNode node : catalog.nodes()) {
            if (node.state() == ClusterNode.State.ACTIVE) {
                zones.put(node.id(), Objects.requireNonNullElse(node.zone(), ""));
            }
        }
        zones.forEach((node, zone) ->
                nodesByZone.computeIfAbsent(zone, any -> new ArrayList<>()).add(node));
        for (GroupPlacement group : catalog.groups()) {
            targets.add(new ArrayList<>());
            group.target().stream().filter(zones::containsKey).forEach(node -> add(targets.size() - 1, node));
        }
    }

    /** Returns the catalog with epoch 0 that a configuration describes. The placement must never change. */
    public static Catalog initial(List<ClusterNode> nodes, int groups, int replicas) {
        List<GroupPlacement> placements = IntStream.range(0, groups)
                .mapToObj(group -> GroupPlacement.on(nodes.stream()
                        .map(ClusterNode::id)
                        .sorted(rendezvous(group))
                        .limit(replicas)
                        .toList()))
                .toList();
        return new Catalog(0, 0, replicas, nodes, placements, SlotTable.even(groups), null);
    }

    private static Comparator<String> rendezvous(int group) {
        return Comparator.comparingLong((String node) -> weight(group, node)).thenComparing(Comparator.naturalOrder());
    }

    private static long weight(int group, String node) {
        return ByteBuffer.wrap(Sha256.of(group + "/" + node)).getLong();
    }

    /**
     * Returns the catalog with new targets. A replica moves only if its node is no longer active, its group has the wrong
     * size or could use more zones, or the newcomer needs it for its share.
     *
     * @param newcomer a node that has become active, or null
     */
    static Catalog retarget(Catalog catalog, @Nullable String newcomer) {
        Placement placement = new Placement(catalog);
        IntStream.range(0, catalog.groups().size()).forEach(placement::repair);
        if (newcomer != null && placement.zones.size() > catalog.replicas()) {
            placement.giveShareTo(newcomer);
        }
        return catalog.withGroups(IntStream.range(0, catalog.groups().size())
                .mapToObj(group -> catalog.groups().get(group).withTarget(placement.targets.get(group)))
                .toList());
    }

    private void repair(int group) {
        List<String> target = targets.get(group);
        int size = sizeOf(group);
        while (target.size() > size) {
            remove(group, worst(group));
        }
        while (target.size() < size) {
            add(group, best(group));
        }
        while (canUseMoreZones(group)) {
            String replacement = best(group);
            remove(group, worst(group));
            add(group, replacement);
        }
    }

    /** With too few nodes, a group grows only to an odd size, because an even one tolerates no more failures. */
    private int sizeOf(int group) {
        int available = zones.size();
        if (available >= catalog.replicas()) {
            return catalog.replicas();
        }
        int current = catalog.groups().get(group).nodesAfterChange().size();
        return available % 2 == 1 || current >= available ? available : available - 1;
    }

    private boolean canUseMoreZones(int group) {
        List<String> target = targets.get(group);
        int most = target.stream().mapToInt(node -> inZoneOf(group, node)).max().orElse(0);
        return most > 1
                && nodesByZone.values().stream().anyMatch(nodes -> {
                    int used = inZoneOf(group, nodes.getFirst());
                    return used < most - 1 && used < nodes.size();
                });
    }

    private Stream<String> outsiders(int group) {
        return zones.keySet().stream().filter(node -> !targets.get(group).contains(node));
    }

    private String best(int group) {
        return outsiders(group).min(preference(group)).orElseThrow();
    }

    private String worst(int group) {
        return Collections.max(targets.get(group), preference(group));
    }

    private Comparator<String> preference(int group) {
        List<String> hosts = catalog.groups().get(group).nodesAfterChange();
        return Comparator.comparingInt((String node) -> inZoneOf(group, node))
                .thenComparing(node -> !hosts.contains(node))
                .thenComparingInt(this::loadOf)
                .thenComparing(rendezvous(group));
    }

    /** Moves replicas from the busiest nodes until the newcomer has the average number, rounded down. */
    private void giveShareTo(String newcomer) {
        int share = targets.stream().mapToInt(List::size).sum() / zones.size();
        List<Integer> preferred = IntStream.range(0, targets.size())
                .mapToObj(group -> Map.entry(weight(group, newcomer), group))
                .sorted(Map.Entry.comparingByKey())
                .map(Map.Entry::getValue)
                .toList();
        while (loadOf(newcomer) < share) {
            int chosen = -1;
            String donor = null;
            int donorLoad = loadOf(newcomer) + 1;
            for (int group : preferred) {
                for (String holder : targets.get(group)) {
                    if (loadOf(holder) > donorLoad && mayReplace(group, holder, newcomer)) {
                        chosen = group;
                        donor = holder;
                        donorLoad = loadOf(holder);
                    }
                }
            }
            if (donor == null) {
                return;
            }
            remove(chosen, donor);
            add(chosen, newcomer);
        }
    }

    private boolean mayReplace(int group, String holder, String newcomer) {
        return !targets.get(group).contains(newcomer)
                && (isSameZone(holder, newcomer) || inZoneOf(group, newcomer) < inZoneOf(group, holder));
    }

    /** Returns how many of the group's target nodes are in the zone of the given node. */
    private int inZoneOf(int group, String node) {
        return (int) targets.get(group).stream()
                .filter(other -> isSameZone(node, other))
                .count();
    }

    private boolean isSameZone(String one, String other) {
        return Objects.equals(zones.get(one), zones.get(other));
    }

    private int loadOf(String node) {
        return load.getOrDefault(node, 0);
    }

    private void add(int group, String node) {
        targets.get(group).add(node);
        load.merge(node, 1, Integer::sum);
    }

    private void remove(int group, String node) {
        targets.get(group).remove(node);
        load.merge(node, -1, Integer::sum);
    }
}
