package io.assent.coordinator.search;

import io.assent.coordinator.leader.Endpoints;
import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.ListedTransaction;
import io.assent.coordinator.leader.Situation;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.rest.Views;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.protocol.api.ParticipantsView;
import io.assent.protocol.api.ParticipantsView.Owed;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Builds this node's view of the participant endpoints from its delivery status and from the transactions that it leads.
 * The finished ones reveal a service that only commits inline, and therefore receives no messages.
 */
@Component
final class LocalParticipantIndex {

    private static final Duration MAX_AGE_OF_FINISHED = Duration.ofMinutes(15);

    /** Limits the cost of a request, which every open console repeats. */
    private static final int MAX_FINISHED_PER_GROUP = 2_000;

    private final ClusterLayout layout;
    private final HostedGroups groups;
    private final Endpoints endpoints;
    private final SearchLimiter limiter;

    LocalParticipantIndex(ClusterLayout layout, HostedGroups groups, Endpoints endpoints, SearchLimiter limiter) {
        this.layout = layout;
        this.groups = groups;
        this.endpoints = endpoints;
        this.limiter = limiter;
    }

    /** The participants that transactions have at one endpoint, and the oldest branch awaiting a response. */
    private static final class Enlisted {
        private final SortedSet<String> participants = new TreeSet<>();
        private @Nullable Position oldest;
        private @Nullable String oldestBranch;

        void add(Transaction.Branch enlisted, boolean outstanding, ListedTransaction listed) {
            participants.add(enlisted.participant());
            Position position = new Position(listed.bornAt(), listed.id());
            if (outstanding && (oldest == null || position.isOlderThan(oldest))) {
                oldest = position;
                oldestBranch = enlisted.participant();
            }
        }

        @Nullable
        Owed oldestOutstanding() {
            return oldest == null || oldestBranch == null
                    ? null
                    : new Owed(oldest.id().toString(), oldestBranch, Views.instant(oldest.bornAt()));
        }
    }

    /**
     * Returns all endpoints known to this node, in no guaranteed order.
     *
     * @throws io.assent.coordinator.routing.RejectedRequestException if too many searches are running
     */
    List<ParticipantsView.Endpoint> list() {
        return limiter.run(this::scan);
    }

    private List<ParticipantsView.Endpoint> scan() {
        Map<String, Enlisted> enlisted = new TreeMap<>();
        long earliest = System.currentTimeMillis() - MAX_AGE_OF_FINISHED.toMillis();
        for (Group group : groups.all()) {
            if (group.isLedHere()) {
                group.open().forEach(listed -> addBranches(listed, enlisted));
                group.ended()
                        .filter(listed -> listed.bornAt() >= earliest)
                        .limit(MAX_FINISHED_PER_GROUP)
                        .forEach(listed -> addBranches(listed, enlisted));
            }
        }
        Map<String, Endpoints.Endpoint> statuses = new HashMap<>();
        for (Endpoints.Endpoint endpoint : endpoints.endpoints()) {
            statuses.put(endpoint.url(), endpoint);
            enlisted.computeIfAbsent(endpoint.url(), any -> new Enlisted());
        }
        return enlisted.entrySet().stream()
                .map(entry -> view(entry.getKey(), entry.getValue(), statuses.get(entry.getKey())))
                .toList();
    }

    private static void addBranches(ListedTransaction listed, Map<String, Enlisted> enlisted) {
        Situation situation = listed.situation().get();
        List<Transaction.Branch> outstandingBranches = AttentionRules.outstandingBranches(situation);
        for (Transaction.Branch branch : situation.transaction().branches()) {
            String url = branch.endpoint();
            if (url != null) {
                enlisted.computeIfAbsent(url, any -> new Enlisted())
                        .add(branch, outstandingBranches.contains(branch), listed);
            }
        }
    }

    private ParticipantsView.Endpoint view(String url, Enlisted enlisted, Endpoints.@Nullable Endpoint status) {
        return new ParticipantsView.Endpoint(
                url,
                List.copyOf(enlisted.participants),
                EndpointState.of(status).name(),
                status == null ? 0 : status.waiting(),
                status == null ? null : status.problem(),
                status == null ? null : status.breaker().name(),
                layout.self().id(),
                enlisted.oldestOutstanding());
    }
}
