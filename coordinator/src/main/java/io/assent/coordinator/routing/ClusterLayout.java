package io.assent.coordinator.routing;

import io.assent.protocol.cluster.Placement;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.SlotRange;
import java.net.URI;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.stereotype.Component;

/**
 * This node's view of the cluster's nodes, groups and slots. It starts as the configuration describes it, and follows
 * the {@link Catalog} once the cluster has been changed. Any thread may read it.
 */
@Component
public final class ClusterLayout {

    /** How long a stored catalog counts as current. The planner confirms it every five seconds. */
    private static final long CURRENT_NANOS = Duration.ofSeconds(15).toNanos();

    private final ClusterNode configuredSelf;
    private final @Nullable String joinedThrough;
    private volatile View view;
    private volatile long currentAt = System.nanoTime();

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
     * @param replicas the nodes that host a replica, including one that is being added or removed
     */
    public record Group(int id, List<Node> replicas) {

        public Group {
            replicas = List.copyOf(replicas);
        }
    }

    /** A catalog and what is derived from it. The nodes include this one, even if the catalog does not. */
    private record View(Catalog catalog, Node self, Map<String, Node> byId, List<Node> nodes, List<Group> groups) {}

    /**
     * Computes the layout from the configuration.
     *
     * @throws InvalidConfigurationPropertyValueException if this node is not among the configured nodes, or cannot join
     *     through {@code assent.cluster.join}
     */
    public ClusterLayout(NodeProperties node, ClusterProperties cluster) {
        configuredSelf = selfOf(node, cluster);
        joinedThrough = cluster.join() == null ? null : ClusterProperties.baseUrl(cluster.join());
        if (joinedThrough != null && (configuredSelf.url() == null || joinedThrough.equals(configuredSelf.url()))) {
            throw new InvalidConfigurationPropertyValueException(
                    "assent.cluster.join",
                    joinedThrough,
                    configuredSelf.url() == null
                            ? "The value must be the URL of another node, and this node needs addresses of its own."
                                    + " Set assent.node.url and"
                                    + " assent.node.raft, or list this node in assent.cluster.nodes."
                            : "This is the node's own URL. The value must be the URL of another node.");
        }
        List<ClusterNode> nodes = cluster.nodes().isEmpty()
                ? List.of(configuredSelf)
                : cluster.nodes().stream()
                        .map(listed -> member(String.valueOf(listed.id()), listed.url(), listed.raft(), null))
                        .toList();
        view = viewOf(Placement.initial(nodes, cluster.groups(), cluster.replicas()));
    }

    private static ClusterNode selfOf(NodeProperties node, ClusterProperties cluster) {
        ClusterProperties.Node listed = cluster.nodes().stream()
                .filter(candidate -> node.id().equals(candidate.id()))
                .findFirst()
                .orElse(null);
        if (listed == null && !cluster.nodes().isEmpty() && (cluster.join() == null || node.url() == null)) {
            throw new InvalidConfigurationPropertyValueException(
                    "assent.node.id",
                    node.id(),
                    "No entry of assent.cluster.nodes has this ID. Use the ID of a listed node, or add this node to"
                            + " the list. To add a node to a running cluster, set assent.cluster.join, assent.node.url"
                            + " and assent.node.raft instead.");
        }
        return listed == null || node.url() != null
                ? member(node.id(), node.url(), node.raft(), node.zone())
                : member(node.id(), listed.url(), listed.raft(), node.zone());
    }

    private static ClusterNode member(String id, @Nullable URI url, @Nullable String raft, @Nullable String zone) {
        return new ClusterNode(
                id, id, url == null ? null : ClusterProperties.baseUrl(url), raft, zone, ClusterNode.State.ACTIVE);
    }

    private View viewOf(Catalog catalog) {
        Map<String, Node> byId = new TreeMap<>();
        catalog.nodes().forEach(node -> byId.put(node.id(), new Node(node.id(), node.url(), node.raft())));
        Node self = new Node(configuredSelf.id(), configuredSelf.url(), configuredSelf.raft());
        byId.put(self.id(), self);
        List<Group> groups = IntStream.range(0, catalog.groups().size())
                .mapToObj(group -> new Group(
                        group,
                        catalog.groups().get(group).hosts().stream()
                                .map(byId::get)
                                .toList()))
                .toList();
        return new View(catalog, self, byId, List.copyOf(byId.values()), groups);
    }

    /** Replaces the layout. */
    public void adopt(Catalog catalog) {
        view = viewOf(catalog);
    }

    /** Returns the catalog, whose epoch is 0 unless the cluster has been changed. */
    public Catalog catalog() {
        return view.catalog();
    }

    /** Returns this node as it is configured, with the given replica id. */
    public ClusterNode selfAs(String replica) {
        ClusterNode self = configuredSelf;
        return new ClusterNode(self.id(), replica, self.url(), self.raft(), self.zone(), self.state());
    }

    /** Returns this node. */
    public Node self() {
        return view.self();
    }

    /** Notes that the planner has contacted this node, and so still counts it as a member. */
    public void markCurrent() {
        currentAt = System.nanoTime();
    }

    /**
     * Returns whether this node knows every group that is in use (E2). A node that has not joined yet, or that may have been
     * removed, does not.
     */
    public boolean isCurrent() {
        return listsSelf() && (!catalog().isStored() || System.nanoTime() - currentAt < CURRENT_NANOS);
    }

    /** Returns whether the catalog lists this node. */
    public boolean listsSelf() {
        return catalog().node(configuredSelf.id()).isPresent();
    }

    /** Returns the base URL of the node through which this node joins if it has no data, or {@code null} if not set. */
    public @Nullable String joinedThrough() {
        return joinedThrough;
    }

    /** Returns all nodes, sorted by ID. */
    public List<Node> nodes() {
        return view.nodes();
    }

    /** Returns all groups, sorted by number. */
    public List<Group> groups() {
        return view.groups();
    }

    /** Returns whether a group may begin transactions, which it may not until every node knows it (E2). */
    public boolean isInUse(int group) {
        return !catalog().groups().get(group).founding();
    }

    /** Returns whether this node's replica of a group is being added or removed, so that it may not know the leader. */
    public boolean isChangingHere(int group) {
        return catalog().groups().get(group).isChanging(configuredSelf.id());
    }

    /** Returns the group that begins the transaction with the given idempotency key (rule D2). */
    public int groupOf(String key) {
        return catalog().slots().ownerOf(SlotRange.slotOf(key));
    }

    /** Returns the group to try after one that does not own the slot of a key. It may be the same group. */
    public int groupAfter(int rejecting, String key) {
        Catalog catalog = catalog();
        int slot = SlotRange.slotOf(key);
        Catalog.SlotMove move = catalog.move();
        return move != null && move.source() == rejecting && move.slots().contains(slot)
                ? move.target()
                : catalog.slots().ownerOf(slot);
    }

    /** Returns the group with the given number, or empty if there is none. */
    public Optional<Group> group(int id) {
        List<Group> groups = groups();
        return id >= 0 && id < groups.size() ? Optional.of(groups.get(id)) : Optional.empty();
    }

    /** Returns the group whose number is given as text, or empty if there is none. */
    public Optional<Group> group(@Nullable String number) {
        return number != null && number.matches("[0-9]{1,5}") ? group(Integer.parseInt(number)) : Optional.empty();
    }

    /**
     * Returns the group whose number is given in a request.
     *
     * @throws RejectedRequestException if the cluster has no such group
     */
    public Group namedGroup(String number) {
        return group(number)
                .orElseThrow(
                        () -> RejectedRequestException.ofField("group", "must be the number of an existing group"));
    }

    /** Returns the node with the given ID, or empty if there is none. */
    public Optional<Node> node(@Nullable String id) {
        return id == null ? Optional.empty() : Optional.ofNullable(view.byId().get(id));
    }

    /** Returns the base URLs of the given nodes, excluding this node. */
    public List<String> others(Collection<Node> among) {
        return among.stream()
                .filter(node -> !node.id().equals(configuredSelf.id()))
                .flatMap(node -> Optional.ofNullable(node.url()).stream())
                .toList();
    }

    /** Returns whether this is the only node of the cluster. */
    public boolean isAlone() {
        return nodes().size() == 1;
    }
}
