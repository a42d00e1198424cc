package io.assent.coordinator.routing;

import io.assent.protocol.api.ClusterView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/** Remembers the leaders that other nodes have reported, for the groups that this node does not follow itself. */
@Component
final class LeaderHints {

    /** The pause between the end of one query to a node and the next. */
    private static final Duration QUERY_PAUSE = Duration.ofMillis(150);

    private static final Executor AFTER_PAUSE =
            CompletableFuture.delayedExecutor(QUERY_PAUSE.toNanos(), TimeUnit.NANOSECONDS, Runnable::run);

    private final ClusterLayout layout;
    private final NodeClient client;
    private final Map<Integer, String> leaders = new ConcurrentHashMap<>();
    private final Set<String> queried = ConcurrentHashMap.newKeySet();

    LeaderHints(ClusterLayout layout, NodeClient client) {
        this.layout = layout;
        this.client = client;
    }

    /** Returns the base URL of the group's last reported leader. */
    Optional<String> get(int group) {
        return Optional.ofNullable(leaders.get(group));
    }

    /** Returns the base URLs of the other nodes that host the group. */
    List<String> hostsOf(int group) {
        return layout.group(group).map(known -> layout.others(known.replicas())).orElse(List.of());
    }

    /** Remembers the reported leader only if it hosts the group, because credentials will be sent to that URL. */
    void remember(int group, @Nullable String url) {
        if (url != null && hostsOf(group).contains(url)) {
            leaders.put(group, url);
        } else {
            leaders.remove(group);
        }
    }

    /** Forgets a leader that has not responded, unless another one has been reported meanwhile. */
    void forget(int group, String url) {
        leaders.remove(group, url);
    }

    /**
     * Queries the group's other hosts for their leaders in the background. All groups and requests share one query to
     * each node.
     *
     * @param silent the base URL of the host whose response is outstanding
     */
    void refresh(int group, String silent) {
        for (String host : hostsOf(group)) {
            if (!host.equals(silent) && queried.add(host)) {
                var _ = client.localView(host)
                        .thenAccept(view -> view.ifPresent(this::rememberAll))
                        .whenCompleteAsync((result, failure) -> queried.remove(host), AFTER_PAUSE);
            }
        }
    }

    private void rememberAll(ClusterView view) {
        for (ClusterView.Group group : view.groups()) {
            layout.node(group.leader()).ifPresent(leader -> remember(group.id(), leader.url()));
        }
    }
}
