package io.assent.coordinator.cluster;

import io.assent.coordinator.routing.LocalClusterView;
import io.assent.protocol.api.ClusterView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Merges the cluster views of several nodes, each of which is authoritative only about itself.
 *
 * @param all the views, starting with this node's
 */
record ClusterViewMerger(List<ClusterView> all) {

    ClusterView view() {
        ClusterView own = all.getFirst();
        return new ClusterView(
                own.nodes().stream().map(this::node).toList(),
                own.groups().stream().map(this::group).toList(),
                own.handedOverVotes());
    }

    /** Merges the state of a node, which is up only if it has reported so itself. */
    private ClusterView.Node node(ClusterView.Node seen) {
        return all.stream()
                .flatMap(view -> view.nodes().stream())
                .filter(node -> node.id().equals(seen.id()) && node.state().equals(LocalClusterView.UP))
                .findFirst()
                .map(self -> new ClusterView.Node(
                        seen.id(),
                        seen.url(),
                        LocalClusterView.UP,
                        self.version(),
                        self.supportedClusterVersion(),
                        self.persistedClusterVersion()))
                .orElseGet(() -> new ClusterView.Node(seen.id(), seen.url(), LocalClusterView.DOWN, null));
    }

    /** Merges the state of a group. The leader is taken from the view with the highest term that names one. */
    private ClusterView.Group group(ClusterView.Group seen) {
        List<ClusterView.Group> views = all.stream()
                .flatMap(view -> view.groups().stream())
                .filter(group -> group.id() == seen.id())
                .toList();
        long term = views.stream().mapToLong(ClusterView.Group::term).max().orElse(seen.term());
        String leader = views.stream()
                .filter(view -> view.leader() != null)
                .max(Comparator.comparingLong(ClusterView.Group::term))
                .map(ClusterView.Group::leader)
                .orElse(null);
        String incarnation = views.stream()
                .map(ClusterView.Group::incarnation)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
        Integer version = views.stream()
                .flatMap(view -> Stream.ofNullable(view.version()))
                .max(Comparator.naturalOrder())
                .orElse(null);
        return new ClusterView.Group(
                seen.id(),
                incarnation,
                leader,
                term,
                replicas(seen, leader),
                version,
                reportedInTerm(views, term, ClusterView.Group::failover),
                reportedInTerm(views, term, ClusterView.Group::commits));
    }

    /** Returns a value that only a leader reports, or null if the leader of the term has not reported it. */
    private static <T> @Nullable T reportedInTerm(
            List<ClusterView.Group> views, long term, Function<ClusterView.Group, @Nullable T> value) {
        return views.stream()
                .filter(view -> view.term() == term)
                .flatMap(view -> Stream.<T>ofNullable(value.apply(view)))
                .findFirst()
                .orElse(null);
    }

    private List<ClusterView.Replica> replicas(ClusterView.Group seen, @Nullable String leader) {
        List<ClusterView.Replica> replicas = new ArrayList<>();
        for (ClusterView.Replica replica : seen.replicas()) {
            Optional<ClusterView.Replica> byItself = reportedBy(replica.node(), seen.id(), replica.node());
            Optional<ClusterView.Replica> byLeader =
                    leader == null ? Optional.empty() : reportedBy(leader, seen.id(), replica.node());
            ClusterView.Replica best = byLeader.or(() -> byItself).orElse(replica);
            replicas.add(new ClusterView.Replica(
                    replica.node(),
                    byItself.map(ClusterView.Replica::role).orElse(LocalClusterView.UNKNOWN),
                    best.lastIndex(),
                    best.lag()));
        }
        return replicas;
    }

    /** Returns a replica as reported by the observer, or empty if the observer did not report it. */
    private Optional<ClusterView.Replica> reportedBy(String observer, int group, String node) {
        return all.stream()
                .filter(view -> view.nodes().stream()
                        .anyMatch(n -> n.id().equals(observer) && n.state().equals(LocalClusterView.UP)))
                .flatMap(view -> view.groups().stream())
                .filter(view -> view.id() == group)
                .flatMap(view -> view.replicas().stream())
                .filter(replica -> replica.node().equals(node))
                .findFirst();
    }
}
