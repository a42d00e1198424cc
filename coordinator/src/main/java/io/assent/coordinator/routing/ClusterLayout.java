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
 * Which node holds which group, computed by every node from the same configuration with the same result. Replicas are
 * placed by rendezvous hashing (Thaler and Ravishankar 1998), so a node more or less moves few of them.
 * Immutable.
 */
@Component
public final class ClusterLayout {

    private final Node self;
    private final List<Node> nodes;
    private final List<Group> groups;
    private final @Nullable String joinedThrough;

    /**
     * A node.
     *
     * @param id its name
     * @param url base URL of its REST API, or null for a node alone, which knows its own only when it listens
     * @param raft host and port of its replicated log, or null for a node alone, which needs none
     */
    public record Node(
            String id, @Nullable String url, @Nullable String raft) {}

    /**
     * A group.
     *
     * @param id its number
     * @param replicas the nodes that hold it
     */
    public record Group(int id, List<Node> replicas) {
        public Group {
            replicas = List.copyOf(replicas);
        }
    }

    /**
     * The layout that the configuration describes.
     *
     * @throws InvalidConfigurationPropertyValueException when this node is not among the nodes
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
                        "No node of assent.cluster.nodes has this id: name one of them, or add this node to them."));
        groups = IntStream.range(0, cluster.groups())
                .mapToObj(group -> place(group, cluster.replicas()))
                .toList();
        joinedThrough = cluster.join() == null ? null : ClusterProperties.baseUrl(cluster.join());
        if (joinedThrough != null
                && nodes.stream().noneMatch(n -> joinedThrough.equals(n.url()) && !n.id().equals(node.id()))) {
            throw new InvalidConfigurationPropertyValueException(
                    "assent.cluster.join",
                    joinedThrough,
                    "It is the URL of another one of assent.cluster.nodes, through which this node asks to be let in.");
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

    /** This node. */
    public Node self() {
        return self;
    }

    /** Base URL of another node through which this one joins if it has no data, or null when it does not. */
    public @Nullable String joinedThrough() {
        return joinedThrough;
    }

    /** All nodes, sorted by id. */
    public List<Node> nodes() {
        return nodes;
    }

    /** All groups, by number. */
    public List<Group> groups() {
        return groups;
    }

    /** The hash slots that a group owns, an even share: it begins the transactions of their idempotency keys. */
    public SlotRange slotsOf(int group) {
        int end = (group + 1) * SlotRange.SLOTS / groups.size();
        return new SlotRange(group * SlotRange.SLOTS / groups.size(), end - 1);
    }

    /** The group that begins the transaction of this idempotency key (rule D2). */
    public int groupOf(String key) {
        return ((SlotRange.slotOf(key) + 1) * groups.size() - 1) / SlotRange.SLOTS;
    }

    /** The group with this number, or nothing when the cluster has none. */
    public Optional<Group> group(int id) {
        return id >= 0 && id < groups.size() ? Optional.of(groups.get(id)) : Optional.empty();
    }

    /**
     * The group whose number a request names.
     *
     * @throws RefusedRequestException when the cluster has none of this number
     */
    public Group namedGroup(String number) {
        return Optional.of(number)
                .filter(text -> text.matches("[0-9]{1,5}"))
                .flatMap(text -> group(Integer.parseInt(text)))
                .orElseThrow(() -> RefusedRequestException.ofField("group", "must be a group of the cluster"));
    }

    /** The node with this name, or nothing. */
    public Optional<Node> node(@Nullable String id) {
        return nodes.stream().filter(node -> Objects.equals(node.id(), id)).findFirst();
    }

    /** Base URLs of those of these nodes that are not this one. */
    public List<String> others(Collection<Node> among) {
        return among.stream()
                .filter(node -> !node.equals(self))
                .flatMap(node -> Optional.ofNullable(node.url()).stream())
                .toList();
    }

    /** Whether this node is the only one. */
    public boolean isAlone() {
        return nodes.size() == 1;
    }
}
