package io.assent.benchmarks.scaling;

import io.assent.benchmarks.report.Limit;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import io.assent.protocol.api.Sha256;
import io.assent.protocol.cluster.ClusterRequests;
import io.assent.protocol.cluster.Placement;
import io.assent.protocol.cluster.Survey;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterNode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Counts the replicas that the planner moves when a node joins. It starts no processes. */
final class ReplicaMoves {

    private static final int GROUPS = Catalog.MAX_GROUPS;
    private static final int REPLICAS = 3;
    private static final int ZONES = 3;

    /** The size of the cluster that is created at once instead of growing node by node. */
    private static final int CREATED_WITH = 30;

    private ReplicaMoves() {}

    /**
     * The replicas that move when a node joins.
     *
     * @param nodes the number of nodes, including the new one
     */
    private record Join(int nodes, long moved) {

        double fairShare() {
            return (double) GROUPS * REPLICAS / nodes;
        }

        double ratio() {
            return moved / fairShare();
        }

        Join orWorse(Join other) {
            return other.ratio() > ratio() ? other : this;
        }
    }

    static void measure(Report report) {
        report.progress("placing " + GROUPS + " groups on up to " + Catalog.MAX_NODES + " nodes");
        Join plain = worstJoin(REPLICAS, Catalog.MAX_NODES, false);
        Join zoned = worstJoin(REPLICAS, Catalog.MAX_NODES, true);
        Table table = new Table("Placement", "Worst at node", "Replicas moved", "Fair share", "Ratio");
        addRow(table, "Grown from three nodes, no zones", plain);
        addRow(table, "Grown from three nodes, three zones", zoned);
        String created = "First join after creation with " + CREATED_WITH + " nodes, ";
        addRow(table, created + "no zones", worstJoin(CREATED_WITH, CREATED_WITH + 1, false));
        addRow(table, created + "three zones", worstJoin(CREATED_WITH, CREATED_WITH + 1, true));
        addRow(table, "Plain rendezvous hashing", worstRendezvousJoin(Catalog.MAX_NODES));
        report.section("Replicas moved when a node joins, of " + GROUPS + " groups", table);
        report.target(
                "scaling",
                "replicas moved over the fair share, grown from three nodes",
                Limit.atMost(1.2, " x"),
                plain.orWorse(zoned).ratio());
    }

    private static void addRow(Table table, String placement, Join join) {
        table.row(placement, join.nodes(), join.moved(), join.fairShare(), join.ratio());
    }

    /** Creates a cluster, grows it node by node, and returns the join that moves most relative to its share. */
    private static Join worstJoin(int initialNodes, int finalNodes, boolean zoned) {
        List<ClusterNode> founders = IntStream.rangeClosed(1, initialNodes)
                .mapToObj(number -> node(number, zoned))
                .toList();
        // Nodes with zones create the catalog when they first start, before any node joins.
        Catalog catalog = ClusterRequests.seed(Placement.initial(founders, GROUPS, REPLICAS), 1, new Survey(List.of()));
        Join worst = new Join(initialNodes, 0);
        for (int number = initialNodes + 1; number <= finalNodes; number++) {
            Catalog next = ClusterRequests.register(catalog, node(number, zoned));
            worst = worst.orWorse(new Join(number, countMoved(catalog, next)));
            catalog = next;
        }
        return worst;
    }

    private static long countMoved(Catalog before, Catalog after) {
        long moved = 0;
        for (int group = 0; group < GROUPS; group++) {
            List<String> previous = before.groups().get(group).target();
            moved += after.groups().get(group).target().stream()
                    .filter(node -> !previous.contains(node))
                    .count();
        }
        return moved;
    }

    /** Returns the worst join if each group is always on the nodes with the lowest weights. */
    private static Join worstRendezvousJoin(int finalNodes) {
        long[] moved = new long[finalNodes + 1];
        for (int group = 0; group < GROUPS; group++) {
            TreeSet<Long> lowest = new TreeSet<>();
            for (int number = 1; number <= finalNodes; number++) {
                long weight = ByteBuffer.wrap(Sha256.of(group + "/n" + number)).getLong();
                lowest.add(weight);
                if (lowest.size() > REPLICAS && lowest.removeLast() != weight) {
                    moved[number]++;
                }
            }
        }
        return IntStream.rangeClosed(REPLICAS + 1, finalNodes)
                .mapToObj(number -> new Join(number, moved[number]))
                .reduce(Join::orWorse)
                .orElseThrow();
    }

    private static ClusterNode node(int number, boolean zoned) {
        String id = "n" + number;
        String zone = zoned ? "zone-" + number % ZONES : null;
        return new ClusterNode(id, id, "http://" + id, id + ":1", zone, ClusterNode.State.ACTIVE);
    }
}
