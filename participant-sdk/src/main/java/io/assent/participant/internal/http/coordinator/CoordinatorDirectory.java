package io.assent.participant.internal.http.coordinator;

import io.assent.participant.Deadline;
import io.assent.protocol.api.ClusterView;
import io.assent.protocol.wire.Urls;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the known coordinators, their availability, and the order in which a request tries them.
 *
 * <p>A coordinator is known if it is <i>configured</i> in {@code assent.coordinators}, or <i>discovered</i> in the
 * cluster's list of nodes. No other is ever contacted, so a leader's URL in a response is only a hint that selects
 * among them.
 *
 * <p>Each transaction belongs to a Raft group, and the directory remembers the last leader under the group's number.
 * If a request's group is not known in advance, the caller passes {@link #ANY_GROUP}, {@link #KEYED} or {@link #SAGAS}
 * as the number. The directory remembers a leader for each of these too. This class is thread-safe.
 */
final class CoordinatorDirectory {

    /** The group whose leader collects the reports of services, and where a commit pause begins. */
    static final int FIRST_GROUP = 0;

    /** In place of a group, for a request that any leader can serve, such as a begin without an idempotency key. */
    static final int ANY_GROUP = -1;

    /** In place of a group, for a begin with an idempotency key. */
    static final int KEYED = -2;

    /** In place of a group, for a request about a saga. */
    static final int SAGAS = -3;

    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(30);
    private static final Pattern HTTP_SCHEME = Pattern.compile("(?i)https?");

    private final List<URI> configured;
    private final Map<Integer, URI> leaders = new ConcurrentHashMap<>();
    private final Set<URI> unreachable = ConcurrentHashMap.newKeySet();
    private final Set<URI> lost = ConcurrentHashMap.newKeySet();
    private final AtomicInteger rotation = new AtomicInteger();
    private volatile Set<URI> discovered = Set.of();
    private volatile Deadline nextRefresh = Deadline.in(Duration.ZERO);
    private volatile ContactStatus contact = ContactStatus.NONE;

    CoordinatorDirectory(List<URI> configured) {
        this.configured =
                configured.stream().map(CoordinatorDirectory::base).distinct().toList();
    }

    /** Returns the URL without trailing slashes, so that equivalent URLs compare equal. */
    static URI base(URI url) {
        return URI.create(Urls.trimTrailingSlashes(url.toString()));
    }

    List<URI> configured() {
        return configured;
    }

    /** Returns the configured coordinators and the nodes that they have reported. */
    List<URI> known() {
        List<URI> all = new ArrayList<>(configured);
        all.addAll(discovered);
        return all;
    }

    /**
     * Returns all coordinators: the group's last known leader, the configured ones in round-robin order, and the
     * discovered ones. Unreachable and lost ones other than the leader come last, because their timeouts could use up a
     * request's deadline.
     */
    List<URI> inOrder(int group) {
        SequencedSet<URI> order = new LinkedHashSet<>();
        URI leader = leaders.get(group);
        if (leader != null) {
            order.add(leader);
        }
        int first = Math.floorMod(rotation.getAndIncrement(), configured.size());
        order.addAll(configured.subList(first, configured.size()));
        order.addAll(configured.subList(0, first));
        order.addAll(discovered);
        moveToEnd(unreachable, leader, order);
        moveToEnd(lost, leader, order);
        return new ArrayList<>(order);
    }

    private static void moveToEnd(Set<URI> coordinators, @Nullable URI leader, SequencedSet<URI> order) {
        for (URI coordinator : coordinators) {
            if (!coordinator.equals(leader) && order.contains(coordinator)) {
                order.addLast(coordinator);
            }
        }
    }

    /** Records a group's leader and returns true, or returns false if the URL is not that of a known coordinator. */
    boolean recordLeader(int group, URI coordinator) {
        URI base = base(coordinator);
        boolean known = isKnown(base);
        if (known) {
            leaders.put(group, base);
        }
        return known;
    }

    /**
     * Records the coordinator that has served a request as the group's leader, unless a leader is already recorded.
     * Another response or {@link #selectRandomLeader} may have set that one while the request was in flight.
     */
    void confirmLeader(int group, URI coordinator) {
        leaders.putIfAbsent(group, coordinator);
    }

    /**
     * Makes the leader of a random group the first choice for {@link #ANY_GROUP}. A node begins transactions in the
     * groups that it leads, so a service that stayed with one node would never use new groups. The service still uses
     * only one node at a time, because its requests then form larger batches.
     */
    void selectRandomLeader(ClusterView cluster) {
        if (cluster.groups().size() > 1) {
            String leaderId = cluster.groups()
                    .get(ThreadLocalRandom.current().nextInt(cluster.groups().size()))
                    .leader();
            cluster.nodes().stream()
                    .filter(node -> node.id().equals(leaderId))
                    .flatMap(node -> CoordinatorHttp.url(node.url()).stream())
                    .filter(url -> !unreachable.contains(base(url)))
                    .forEach(url -> recordLeader(ANY_GROUP, url));
        }
    }

    private boolean isKnown(URI coordinator) {
        return configured.contains(coordinator) || discovered.contains(coordinator);
    }

    /** Records whether the last attempt to connect to a coordinator succeeded. */
    void recordReachable(URI coordinator, boolean reachable) {
        if (reachable) {
            unreachable.remove(coordinator);
        } else {
            unreachable.add(coordinator);
        }
    }

    /** Records that a {@link NodeWatch} has found a coordinator to be lost, and returns whether that is new. */
    boolean recordLost(URI coordinator) {
        leaders.values().removeIf(coordinator::equals);
        return lost.add(coordinator);
    }

    /** Records that a coordinator has responded, so that it is not lost. */
    void recordResponding(URI coordinator) {
        lost.remove(coordinator);
    }

    boolean isLost(URI coordinator) {
        return lost.contains(coordinator);
    }

    /** Records that a coordinator failed to respond for the group, so that it is no longer tried first as leader. */
    void forgetLeader(int group, URI coordinator) {
        leaders.remove(group, base(coordinator));
    }

    /** Returns the availability observed across all requests. */
    ContactStatus contact() {
        return contact;
    }

    /** Records that a coordinator has served a request or rejected it permanently. */
    void recordSuccess() {
        Instant now = Instant.now();
        contact = new ContactStatus(now, now, null);
    }

    /** Records that no coordinator could serve a request. */
    void recordFailure(String error) {
        contact = new ContactStatus(Instant.now(), contact.lastSuccess(), error);
    }

    /** Replaces the discovered nodes with those that the cluster has reported, and forgets all others. */
    void updateDiscovered(List<ClusterView.Node> nodes) {
        Set<URI> others = nodes.stream()
                .flatMap(node -> CoordinatorHttp.url(node.url()).stream())
                .filter(url -> url.getHost() != null
                        && HTTP_SCHEME.matcher(String.valueOf(url.getScheme())).matches())
                .map(CoordinatorDirectory::base)
                .collect(Collectors.toCollection(LinkedHashSet::new));
        configured.forEach(others::remove);
        discovered = Set.copyOf(others);
        leaders.values().removeIf(leader -> !isKnown(leader));
        unreachable.removeIf(coordinator -> !isKnown(coordinator));
        lost.removeIf(coordinator -> !isKnown(coordinator));
        nextRefresh = Deadline.in(REFRESH_INTERVAL);
    }

    /** Returns whether the node list is due for a refresh, and if so starts the next refresh interval. */
    boolean tryBeginRefresh() {
        boolean due = nextRefresh.isOver();
        if (due) {
            nextRefresh = Deadline.in(REFRESH_INTERVAL);
        }
        return due;
    }
}
