package io.assent.participant.internal.http.coordinator;

import io.assent.protocol.api.ClusterView;
import java.net.URI;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Detects the loss of one coordinator's host, which neither responds to requests nor refuses them.
 *
 * <p>A <i>silence</i> lasts while requests wait for the node and no response arrives. After one interval of silence,
 * the watch <i>probes</i> the node: it requests the node's own view of the cluster, which a running node returns at
 * once. After each further interval, it also probes the other nodes. The node is <i>lost</i> if it is still silent when
 * their views show that other nodes lead all groups. A slow node responds to its probe, and a stalled leader is still
 * named in the views, so their requests keep waiting.
 *
 * <p>A silence has one watching thread, and at most one probe in flight for each node. This class is thread-safe.
 */
final class NodeWatch {

    /** The rest of the cluster, as the watch needs it. */
    interface Cluster {

        List<URI> nodes();

        /** Requests a node's own view, and returns empty if none arrives. */
        Optional<ClusterView> probe(URI node);

        /** Ends the requests that wait for a node. */
        void abandon(URI node);
    }

    private final URI node;
    private final Cluster cluster;
    private final long intervalNanos;
    private final Executor threads;

    // The monitor guards these fields.
    private final Set<URI> probed = new HashSet<>();
    private final Map<URI, ClusterView> views = new HashMap<>();
    private int waiting;
    private boolean watching;

    /** The {@link System#nanoTime} at which the current silence began, which also identifies it. */
    private long silentSince;

    NodeWatch(URI node, Cluster cluster, Duration interval, Executor threads) {
        this.node = node;
        this.cluster = cluster;
        this.intervalNanos = interval.toNanos();
        this.threads = threads;
    }

    /** Counts a request as waiting for the node until it {@linkplain #leave leaves}. */
    synchronized void enter() {
        if (!watching && cluster.nodes().size() > 1) {
            threads.execute(this::watch);
            watching = true;
        }
        if (waiting++ == 0) {
            restartSilence();
        }
    }

    synchronized void leave() {
        waiting--;
    }

    /** Records a response of the node, whatever its status. */
    synchronized void recordResponse() {
        restartSilence();
    }

    private void restartSilence() {
        silentSince = System.nanoTime();
        views.clear();
    }

    private synchronized boolean isSilent(long since) {
        return waiting > 0 && silentSince == since;
    }

    private synchronized long silentSince() {
        return silentSince;
    }

    private synchronized boolean keepsWatching() {
        watching = waiting > 0;
        return watching;
    }

    private void watch() {
        try {
            do {
                long since = silentSince();
                TimeUnit.NANOSECONDS.sleep(since + intervalNanos - System.nanoTime());
                if (isSilent(since)) {
                    probe(node, since);
                    TimeUnit.NANOSECONDS.sleep(intervalNanos);
                    cluster.nodes().stream()
                            .filter(other -> !other.equals(node))
                            .forEach(other -> probe(other, since));
                }
            } while (keepsWatching());
        } catch (InterruptedException e) {
            synchronized (this) {
                watching = false;
            }
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void probe(URI target, long since) {
        if (isSilent(since) && probed.add(target)) {
            threads.execute(() -> {
                try {
                    if (cluster.probe(target)
                            .filter(view -> provesLoss(target, view, since))
                            .isPresent()) {
                        cluster.abandon(node);
                    }
                } finally {
                    synchronized (this) {
                        probed.remove(target);
                    }
                }
            });
        }
    }

    /** Adds a view to those of the silence, and returns whether the node is now lost. */
    private synchronized boolean provesLoss(URI source, ClusterView view, long since) {
        if (!isSilent(since)) {
            return false;
        }
        views.put(source, view);
        if (!othersLeadAllGroups(node, views.values())) {
            return false;
        }
        restartSilence();
        return true;
    }

    /**
     * Returns whether the views name a leader other than the silent node for every group. If the cluster lists that
     * node under another URL, it can be any node whose view is missing.
     */
    static boolean othersLeadAllGroups(URI silent, Collection<ClusterView> views) {
        List<ClusterView.Node> nodes =
                views.stream().flatMap(view -> view.nodes().stream()).toList();
        Set<String> suspects = nodes.stream()
                .filter(node -> CoordinatorHttp.url(node.url())
                        .map(CoordinatorDirectory::base)
                        .equals(Optional.of(silent)))
                .map(ClusterView.Node::id)
                .collect(Collectors.toCollection(HashSet::new));
        if (suspects.isEmpty()) {
            nodes.forEach(node -> suspects.add(node.id()));
            nodes.stream().filter(node -> "UP".equals(node.state())).forEach(node -> suspects.remove(node.id()));
        }
        Map<Integer, Boolean> ledByOther = views.stream()
                .flatMap(view -> view.groups().stream())
                .collect(Collectors.toMap(
                        ClusterView.Group::id,
                        group -> group.leader() != null && !suspects.contains(group.leader()),
                        Boolean::logicalOr));
        return !suspects.isEmpty() && !ledByOther.isEmpty() && !ledByOther.containsValue(false);
    }
}
