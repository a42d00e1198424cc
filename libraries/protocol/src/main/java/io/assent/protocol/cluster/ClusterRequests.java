package io.assent.protocol.cluster;

import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import io.assent.protocol.state.ClusterNode.State;
import io.assent.protocol.state.GroupPlacement;
import io.assent.protocol.state.GroupPlacement.Change;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;

/**
 * Applies requests to change the cluster to its catalog. A request only sets the target, which the {@link Planner} then
 * approaches.
 *
 * <p>Each method returns an equal catalog if the request has been applied before, and otherwise one that must be stored
 * with the next epoch. It throws {@link UnsafeRequestException} if the request must be rejected.
 */
public final class ClusterRequests {

    /** The highest number of replicas that a request may set. More only slow down every commit. */
    public static final int MAX_REPLICAS = 9;

    private ClusterRequests() {}

    /**
     * Returns the first stored form of a configured catalog, with the replica ids and zones that the nodes report. The
     * configured placement ignores zones, so its target spreads the replicas over them.
     *
     * @param cluster a random id other than 0
     */
    public static Catalog seed(Catalog configured, long cluster, Survey survey) {
        Catalog catalog = configured.ofCluster(cluster);
        for (ClusterNode listed : configured.nodes()) {
            NodeReport report = survey.node(listed.id()).orElse(null);
            if (report != null) {
                require(
                        report.hosted().equals(configured.groupsOn(listed.id())),
                        "Node " + listed.id() + " hosts the groups " + report.hosted() + ", but the configuration of"
                                + " the leader of group 0 assigns it " + configured.groupsOn(listed.id())
                                + ". Give all nodes the same assent.cluster properties.");
                catalog = catalog.withNode(report.node());
            }
        }
        return catalog.nodes().stream().anyMatch(node -> node.zone() != null)
                ? Placement.retarget(catalog, null)
                : catalog;
    }

    /**
     * Makes a configured node wait for the others before its registration stores the first catalog. Afterwards, a node
     * that starts for the first time would be taken for one that has lost its data.
     */
    public static void requireFounders(Catalog catalog, String registering, Survey survey) {
        List<String> silent = survey.silent(catalog);
        require(
                catalog.isStored() || catalog.node(registering).isEmpty() || silent.isEmpty(),
                "The replicas are spread over the zones once the nodes " + silent + " respond. Start them.");
    }

    /** Adds a node, or updates the replica id, URL or zone of a listed one. */
    public static Catalog register(Catalog catalog, ClusterNode node) {
        for (ClusterNode other : catalog.withoutNode(node.id()).nodes()) {
            require(
                    other.url() != null && other.raft() != null,
                    "Node " + other.id() + " has no address at which other nodes can reach it. Restart it with"
                            + " assent.node.url and assent.node.raft.");
            require(
                    !Objects.equals(other.url(), node.url()) && !Objects.equals(other.raft(), node.raft()),
                    "Node " + other.id() + " has the same URL or Raft address. Use other addresses, or remove that"
                            + " node first.");
        }
        ClusterNode listed = catalog.node(node.id()).orElse(null);
        if (listed == null) {
            require(
                    catalog.nodes().size() < Catalog.MAX_NODES,
                    "The cluster has the maximum of " + Catalog.MAX_NODES + " nodes. Remove one first.");
            return Placement.retarget(catalog.withNode(node), node.id());
        }
        require(
                listed.state() != State.LOST,
                "Node " + node.id()
                        + " is being removed. It can join with an empty data directory once it is no longer listed.");
        require(
                catalog.nodes().size() == 1 || Objects.equals(listed.raft(), node.raft()),
                "Node " + node.id() + " is listed with the Raft address " + listed.raft() + ", which cannot change."
                        + " Use another node ID, or remove the listed node first.");
        Catalog updated = catalog.withNode(node.withState(listed.state()));
        return Objects.equals(listed.zone(), node.zone()) ? updated : Placement.retarget(updated, null);
    }

    /** Moves all replicas away from a node. */
    public static Catalog drain(Catalog catalog, String id, Survey survey) {
        ClusterNode node = listed(catalog, id);
        if (node.state() != State.ACTIVE) {
            return catalog;
        }
        requireAllResponding(catalog, survey);
        int remaining = catalog.nodesIn(State.ACTIVE).size() - 1;
        int needed = catalog.groups().stream()
                .mapToInt(group ->
                        Math.min(group.target().size(), group.nodesAfterChange().size()))
                .max()
                .orElseThrow();
        require(
                remaining >= needed,
                "Draining node " + id + " would leave " + remaining + " nodes for " + needed + " replicas of each"
                        + " group. Add a node first"
                        + (needed > 1 ? ", or lower \"replicas\" with PATCH /v1/cluster." : "."));
        return withdraw(catalog, node.withState(State.DRAINING));
    }

    /** Lets a draining or drained node host replicas again. */
    public static Catalog cancelDrain(Catalog catalog, String id) {
        ClusterNode node = listed(catalog, id);
        require(node.state() != State.LOST, "Node " + id + " is being removed, which cannot be cancelled.");
        return node.state() == State.ACTIVE
                ? catalog
                : Placement.retarget(catalog.withNode(node.withState(State.ACTIVE)), id);
    }

    /**
     * Removes a node that has been drained.
     *
     * @param force whether to accept a node that does not respond, and that may still have replicas
     */
    public static Catalog remove(Catalog catalog, String id, boolean force, Survey survey) {
        // Before the first change, an unknown ID cannot be the retry of a removal.
        ClusterNode node = catalog.isStored() ? catalog.node(id).orElse(null) : listed(catalog, id);
        if (node == null || node.state() == State.LOST) {
            return catalog;
        }
        List<Integer> hosted = catalog.groupsOn(id);
        if (node.state() == State.DRAINING && hosted.isEmpty()) {
            return catalog.withoutNode(id);
        }
        String obstacle = node.state() == State.DRAINING
                ? "Node " + id + " is still draining the groups " + hosted + ". Wait until it is DRAINED."
                : "Node " + id + " has not been drained. Drain it first.";
        require(
                survey.node(id).isEmpty(),
                obstacle + (force ? " Only a node that does not respond can be removed by force." : ""));
        require(force, obstacle + " It does not respond. If it will never return, add force=true.");
        require(
                catalog.nodesIn(State.ACTIVE).stream().anyMatch(other -> !other.equals(id)),
                "Node " + id + " is the last active node. Add a node or cancel a drain first.");
        for (int group : hosted) {
            require(
                    survey.group(group).isPresent()
                            || isLostBeforeFounding(catalog.groups().get(group), id),
                    "Group " + group + " has no leader, so it cannot remove node " + id + ". Retry after the election."
                            + " If a majority of its replicas is lost, restore the cluster from backups.");
        }
        Catalog next = withdraw(catalog, node.withState(State.LOST));
        return next.withGroups(
                next.groups().stream().map(group -> afterLoss(next, group, id)).toList());
    }

    private static boolean isLostBeforeFounding(GroupPlacement group, String lost) {
        return group.founding() && group.nodes().equals(List.of(lost));
    }

    /**
     * Renews a change in progress, so that it no longer waits for the lost node's acceptor. Reverses a removal that
     * would leave the live replicas without a majority.
     */
    private static GroupPlacement afterLoss(Catalog catalog, GroupPlacement group, String lost) {
        Change change = group.change();
        if (isLostBeforeFounding(group, lost)) {
            return founding(group.target());
        }
        if (change == null || !group.nodes().contains(lost)) {
            return group;
        }
        boolean adds = change.adds() || isNeededForMajority(catalog, group, change.node());
        return group.withChange(new Change(catalog.epoch() + 1, change.node(), adds));
    }

    /** Returns whether the changing replica is live, and the group's other replicas have no live majority. */
    private static boolean isNeededForMajority(Catalog catalog, GroupPlacement group, String changing) {
        List<String> dead = catalog.nodesIn(State.LOST);
        long live = group.nodes().stream().filter(node -> !dead.contains(node)).count();
        return 2 * live <= group.nodes().size() && !dead.contains(changing);
    }

    /**
     * Takes a node out of all targets. Reverses the additions to it, which may never complete, unless a group needs the
     * replica for its majority.
     */
    private static Catalog withdraw(Catalog catalog, ClusterNode node) {
        Catalog next = Placement.retarget(catalog.withNode(node), null);
        Change removal = new Change(catalog.epoch() + 1, node.id(), false);
        return next.withGroups(next.groups().stream()
                .map(group -> group.isChanging(node.id()) && !isNeededForMajority(next, group, node.id())
                        ? group.withChange(removal)
                        : group)
                .toList());
    }

    /** Sets the number of groups and the number of replicas of each. */
    public static Catalog resize(Catalog catalog, int groups, int replicas, Survey survey) {
        int current = catalog.groups().size();
        if (groups == current && replicas == catalog.replicas()) {
            return catalog;
        }
        require(
                groups >= current,
                "The cluster has " + current
                        + " groups. Their number cannot be lowered, because transaction IDs name their group.");
        int active = catalog.nodesIn(State.ACTIVE).size();
        require(
                replicas <= Math.max(active, catalog.replicas()),
                "The cluster has " + active + " active nodes, which is too few for " + replicas
                        + " replicas. Add nodes first.");
        requireAllResponding(catalog, survey);
        List<GroupPlacement> all = new ArrayList<>(catalog.groups());
        all.addAll(Collections.nCopies(groups - current, founding(List.of())));
        Catalog next = Placement.retarget(catalog.withReplicas(replicas).withGroups(all), null);
        return next.withGroups(next.groups().stream()
                .map(group -> group.hosts().isEmpty() ? founding(group.target()) : group)
                .toList());
    }

    private static GroupPlacement founding(List<String> nodes) {
        return new GroupPlacement(nodes, nodes, null, true);
    }

    private static ClusterNode listed(Catalog catalog, String id) {
        return catalog.node(id)
                .orElseThrow(() -> new UnsafeRequestException(
                        "The cluster has no node " + id + ". GET /v1/cluster/layout lists its nodes."));
    }

    private static void requireAllResponding(Catalog catalog, Survey survey) {
        List<String> silent = survey.silent(catalog);
        require(
                silent.isEmpty(),
                "The nodes " + silent + " do not respond. Start them, or remove those that will never return with"
                        + " DELETE /v1/cluster/nodes/{id}?force=true.");
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new UnsafeRequestException(message);
        }
    }
}
