package io.assent.coordinator.routing;

import io.assent.protocol.api.Sha256;
import io.assent.protocol.state.SlotRange;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.stereotype.Component;

/**
 * The assignment of groups to nodes. Every node computes the same layout from the same configuration. Immutable.
 *
 * <p>Replicas are placed by rendezvous hashing (Thaler and Ravishankar 1998), so adding or removing a node moves few of
 * them.
 */
@Component
public final class ClusterLayout {

    private final Node self;
    private final List<Node> nodes;
    private final List<Group> groups;
    private final @Nullable String joinedThrough;

    /**
     * A node of the cluster.
     *
     * @param url the base URL of its REST API, or {@code null} for a standalone node, whose URL is known only once it
     *     listens
     * @param raft the host and port of its replicated log, or {@code null} for a standalone node, which needs none
     */
    public record Node(
            String id, @Nullable String url, @Nullable String raft) {}

    /**
     * A replication group and its placement.
     *
     * @param id the group number
     * @param replicas the nodes that host a replica
     */
    public record Group(int id, List<Node> replicas) {
        public Group {
            replicas = List.copyOf(replicas);
        }
    }

    /**
     * Computes the layout from the configuration.
     *
     * @throws InvalidConfigurationPropertyValueException if this node is not among the configured nodes, or
     *     {@code assent.cluster.join} is not the URL of another configured node
     */
    public ClusterLayout(NodeProperties node, ClusterProperties cluster) {
        nodes = cluster.nodes().isEmpty()
                ? List.of(new Node(node.id(), null, null))
                : cluster.nodes().stream()
                        .map(n -> new Node(String.valueOf(n.id()), ClusterProperties.baseUrl(n.url()), n.raft()))
                        .sorted(Comparator.comparing(Node::id))
                        .toList();
        self = nodes.stream()
                .filter(n -> n.id().equals(node.id()))
                .findFirst()
                .orElseThrow(() -> new InvalidConfigurationPropertyValueException(
                        "assent.node.id",
                        node.id(),
                        "No entry of assent.cluster.nodes has this ID. Use the ID of a listed"
                                + " node, or add this node to the list."));
        groups = IntStream.range(0, cluster.groups())
                .mapToObj(group -> place(group, cluster.replicas()))
                .toList();
        joinedThrough = cluster.join() == null ? null : ClusterProperties.baseUrl(cluster.join());
        if (joinedThrough != null
                && nodes.stream().noneMatch(n -> joinedThrough.equals(n.url()) && !n.id().equals(node.id()))) {
            throw new InvalidConfigurationPropertyValueException(
                    "assent.cluster.join",
                    joinedThrough,
                    "The value must be the URL of another node in assent.cluster.nodes. This node joins"
                            + " the cluster through that node.");
        }
    }

    private Group place(int group, int replicas) {
        return new Group(
                group,
                nodes.stream()
                        .sorted(Comparator.comparingLong((Node node) -> weight(group, node))
                                .thenComparing(Node::id))
                        .limit(replicas)
                        .toList());
    }

    private static long weight(int group, Node node) {
        return ByteBuffer.wrap(Sha256.of(group + "/" + node.id())).getLong();
    }

    /** Returns this node. */
    public Node self() {
        return self;
    }

    /** Returns the base URL of the node through which this node joins if it has no data, or {@code null} if not set. */
    public @Nullable String joinedThrough() {
        return joinedThrough;
    }

    /** Returns all nodes, sorted by ID. */
    public List<Node> nodes() {
        return nodes;
    }

    /** Returns all groups, sorted by number. */
    public List<Group> groups() {
        return groups;
    }

    /**
     * Returns the hash slots that a group owns. Slots are divided evenly, and a group begins the transactions whose
     * idempotency keys hash to its slots.
     */
    public SlotRange slotsOf(int group) {
        int end = (group + 1) * SlotRange.SLOTS / groups.size();
        return new SlotRange(group * SlotRange.SLOTS / groups.size(), end - 1);
    }

    /** Returns the group that begins the transaction with the given idempotency key (rule D2). */
    public int groupOf(String key) {
        return ((SlotRange.slotOf(key) + 1) * groups.size() - 1) / SlotRange.SLOTS;
    }

    /** Returns the group with the given number, or empty if there is none. */
    public Optional<Group> group(int id) {
        return id >= 0 && id < groups.size() ? Optional.of(groups.get(id)) : Optional.empty();
    }

    /**
     * Returns the group whose number is given in a request.
     *
     * @throws RefusedRequestException if the cluster has no such group
     */
    public Group namedGroup(String number) {
        return Optional.of(number)
                .filter(text -> text.matches("[0-9]{1,5}"))
                .flatMap(text -> group(Integer.parseInt(text)))
                .orElseThrow(() -> RefusedRequestException.ofField("group", "must be the number of an existing group"));
    }

    /** Returns the node with the given ID, or empty if there is none. */
    public Optional<Node> node(@Nullable String id) {
        return nodes.stream().filter(node -> Objects.equals(node.id(), id)).findFirst();
    }

    /** Returns the base URLs of the given nodes, excluding this node. */
    public List<String> others(Collection<Node> among) {
        return among.stream()
                .filter(node -> !node.equals(self))
                .flatMap(node -> Optional.ofNullable(node.url()).stream())
                .toList();
    }

    /** Returns whether this is the only node of the cluster. */
    public boolean isAlone() {
        return nodes.size() == 1;
    }
}
