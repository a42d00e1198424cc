package io.assent.coordinator.routing;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.leader.StoredVersion;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/** Builds a view of the cluster from this node's local state, without contacting other nodes. */
@Component
public final class LocalClusterView {

    public static final String UP = "UP";
    public static final String DOWN = "DOWN";
    public static final String UNKNOWN = "UNKNOWN";

    private final ClusterLayout layout;
    private final Logs logs;
    private final OwnUrl ownUrl;
    private final VoteProperties votes;
    private final StoredVersion storedVersion;
    private final @Nullable String version;

    LocalClusterView(
            ClusterLayout layout,
            Logs logs,
            OwnUrl ownUrl,
            VoteProperties votes,
            StoredVersion storedVersion,
            Environment environment) {
        this.layout = layout;
        this.logs = logs;
        this.ownUrl = ownUrl;
        this.votes = votes;
        this.storedVersion = storedVersion;
        this.version = environment.getProperty("spring.application.version");
    }

    /** Returns the current view, in which the state of every other node is unknown. */
    public ClusterView snapshot() {
        List<ClusterView.Node> nodes = new ArrayList<>();
        for (ClusterLayout.Node node : layout.nodes()) {
            if (node.url() == null && !node.equals(layout.self())) {
                continue; // A single node without an address, as seen by a node that is waiting to join it.
            }
            nodes.add(
                    node.equals(layout.self())
                            ? new ClusterView.Node(
                                    node.id(), ownUrl.get(), UP, version, ClusterVersion.LATEST, storedVersion.get())
                            : new ClusterView.Node(node.id(), String.valueOf(node.url()), UNKNOWN, null));
        }
        return new ClusterView(
                nodes,
                layout.groups().stream().map(this::group).toList(),
                votes.handedOver().wireName());
    }

    private ClusterView.Group group(ClusterLayout.Group placed) {
        Optional<Log> log = logs.of(placed.id());
        if (log.isEmpty()) {
            List<ClusterView.Replica> replicas = placed.replicas().stream()
                    .map(node -> new ClusterView.Replica(node.id(), UNKNOWN, null, null))
                    .toList();
            return new ClusterView.Group(placed.id(), null, null, 0, replicas);
        }
        Log.Status status = log.get().status();
        return new ClusterView.Group(
                placed.id(),
                incarnation(log.get()),
                status.leadership().leader(),
                status.leadership().term(),
                status.replicas().stream()
                        .map(r -> new ClusterView.Replica(r.node(), r.role().name(), r.lastIndex(), r.lag()))
                        .toList(),
                log.get().state().version(),
                null,
                layout.self().id().equals(status.leadership().leader())
                        ? log.get().canCommit()
                        : null);
    }

    /** Returns the transaction ID prefix for the group and incarnation, which participants can compare as a string. */
    private static @Nullable String incarnation(Log log) {
        LogRecord.Founded founded = log.state().founded();
        return founded == null
                ? null
                : TransactionId.upperBound(new TransactionId.Birth(log.state().group(), founded.incarnation(), 0, 0))
                        .substring(0, TransactionId.INCARNATION_TEXT_LENGTH);
    }
}
