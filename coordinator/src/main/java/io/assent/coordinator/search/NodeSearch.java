package io.assent.coordinator.search;

import io.assent.coordinator.history.History;
import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.ListedTransaction;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Situation;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.rest.OverloadGuard;
import io.assent.coordinator.rest.Views;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.protocol.api.AttentionView;
import io.assent.protocol.api.FoundTransactionView;
import java.time.Duration;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Runs this node's part of a transaction search. Covers the groups that it leads, the hosted groups that have no
 * leader, and its local history.
 */
@Component
final class NodeSearch {

    private final ClusterLayout layout;
    private final HostedGroups groups;
    private final AttentionContext context;
    private final SteadyClock clock;
    private final SearchLimiter limiter;
    private final History history;
    private final OverloadGuard guard;

    // Justification for ParameterNumber: a search combines several sources and two limits.
    NodeSearch(
            ClusterLayout layout,
            HostedGroups groups,
            AttentionContext context,
            SteadyClock clock,
            SearchLimiter limiter,
            History history,
            OverloadGuard guard) {
        this.layout = layout;
        this.groups = groups;
        this.context = context;
        this.clock = clock;
        this.limiter = limiter;
        this.history = history;
        this.guard = guard;
    }

    /**
     * Returns this node's search results.
     *
     * @param unreachableNodes the nodes that have just failed to respond to this node
     * @throws io.assent.coordinator.routing.RejectedRequestException if too many searches are running, or the heap has no room for the results
     */
    NodeSearchResult find(SearchCriteria criteria, Set<String> unreachableNodes) {
        return limiter.run(() -> new NodeSearchResult(
                groups.all().stream()
                        .filter(Group::isLedHere)
                        .map(Group::number)
                        .toList(),
                find(criteria, unreachableNodes, Group::isLedHere),
                find(criteria, unreachableNodes, this::isWithoutLeader),
                criteria.canMatchFinished() ? searchHistory(criteria) : NodeSearchResult.Past.NONE));
    }

    private NewestResults<FoundTransactionView> collector(SearchCriteria criteria) {
        return new NewestResults<>(criteria.limit(), criteria.after(), ResultSize::of, guard::reserve);
    }

    private boolean isWithoutLeader(Group group) {
        Log.Leadership leadership = group.leadership();
        String leader = leadership.leader();
        return !leadership.ready()
                && (leader == null || leader.equals(layout.self().id()));
    }

    private NodeSearchResult.Part find(SearchCriteria criteria, Set<String> unreachableNodes, Predicate<Group> wanted) {
        NewestResults<FoundTransactionView> newest = collector(criteria);
        long now = clock.millis();
        Function<Group, AttentionRules> rulesOf = context.rules(now, unreachableNodes);
        for (Group group : groups.all()) {
            if (wanted.test(group)) {
                AttentionRules rules = rulesOf.apply(group);
                Stream<ListedTransaction> all =
                        criteria.canMatchFinished() ? Stream.concat(group.open(), group.ended()) : group.open();
                all.forEach(listed -> offer(newest, listed, criteria, rules::of, now));
            }
        }
        return new NodeSearchResult.Part(newest.newestFirst(), newest.hasMore());
    }

    /** Searches the local history, which includes transactions that no leader holds in memory any more. */
    private NodeSearchResult.Past searchHistory(SearchCriteria criteria) {
        NewestResults<FoundTransactionView> newest = collector(criteria);
        long now = clock.millis();
        boolean all = history.look(
                criteria.from(),
                criteria.latest(now),
                newest::canAccept,
                listed -> offer(newest, listed, criteria, ended -> null, now));
        return new NodeSearchResult.Past(newest.newestFirst(), newest.hasMore(), !all, history.restartsAfterCrashes());
    }

    private static void offer(
            NewestResults<FoundTransactionView> newest,
            ListedTransaction listed,
            SearchCriteria criteria,
            Function<Situation, @Nullable Attention> rules,
            long now) {
        if (!criteria.mayMatch(listed, now)) {
            return;
        }
        newest.offer(new Position(listed.bornAt(), listed.id()), () -> {
            Situation situation = listed.situation().get();
            if (!criteria.match(situation.transaction())) {
                return null;
            }
            Attention attention = rules.apply(situation);
            Duration age = Duration.ofMillis(Math.max(0, now - listed.bornAt()));
            return criteria.match(attention)
                    ? FoundTransactionView.of(
                            Views.of(situation.transaction()),
                            listed.bornAt() == 0 ? null : age.toString(),
                            view(attention))
                    : null;
        });
    }

    private static @Nullable AttentionView view(@Nullable Attention attention) {
        return attention == null
                ? null
                : new AttentionView(
                        attention.code().name(),
                        Views.instant(attention.since()),
                        attention.branch(),
                        attention.message(),
                        attention.remedy());
    }
}
