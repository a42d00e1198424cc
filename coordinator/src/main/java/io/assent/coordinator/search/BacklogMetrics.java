package io.assent.coordinator.search;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.GroupOpened;
import io.assent.coordinator.leader.Situation;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.routing.HostedGroups;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/**
 * Publishes gauges for unacknowledged branches, the age of in-doubt transactions, and transactions that need attention.
 * Values are computed on demand, and are nonzero only on a group's leader.
 */
@Component
final class BacklogMetrics {
    /** How long a group's counts are cached, so that reading several gauges causes only one scan. */
    private static final long CACHE_MILLIS = 1_000;

    private final MeterRegistry meters;
    private final AttentionContext context;
    private final SteadyClock clock;
    private final Map<Integer, Count> counts = new ConcurrentHashMap<>();

    /** The result of one scan. {@code inDoubtMillis} is the age of the oldest in-doubt transaction, or 0 if none. */
    private record Count(long at, long inDoubtMillis, Map<Attention.Code, Integer> attentionCounts) {}

    BacklogMetrics(HostedGroups groups, AttentionContext context, SteadyClock clock, MeterRegistry meters) {
        this.meters = meters;
        this.context = context;
        this.clock = clock;
        groups.all().forEach(this::register);
    }

    @EventListener
    void onGroupOpened(GroupOpened event) {
        register(event.group());
    }

    private void register(Group group) {
        String number = Integer.toString(group.number());
        Gauge.builder("assent.branches.pending", group, BacklogMetrics::pendingBranches)
                .description("Branches that have not yet acknowledged a commit")
                .tag("group", number)
                .register(meters);
        Gauge.builder("assent.indoubt.age", group, led -> count(led).inDoubtMillis() / 1000.0)
                .description("Age of the oldest transaction with a preparing or prepared branch that has"
                        + " not acknowledged the outcome")
                .baseUnit("seconds")
                .tag("group", number)
                .register(meters);
        for (Attention.Code code : Attention.Code.values()) {
            Gauge.builder(
                            "assent.attention",
                            group,
                            led -> count(led).attentionCounts().getOrDefault(code, 0))
                    .description("Transactions that need attention, as listed by GET /v1/transactions?attention=ANY")
                    .tag("group", number)
                    .tag("code", code.name().toLowerCase(Locale.ROOT))
                    .register(meters);
        }
    }

    private static double pendingBranches(Group group) {
        return group.isLedHere()
                ? group.state().open().stream()
                        .mapToInt(transaction ->
                                transaction.unacknowledgedMembers().size())
                        .sum()
                : 0;
    }

    /** Returns the cached or recomputed counts of a group, or zeros if this node is not its leader. */
    private Count count(Group group) {
        long now = clock.millis();
        if (!group.isLedHere()) {
            return new Count(now, 0, Map.of());
        }
        return counts.compute(
                group.number(),
                (number, last) -> last != null && now - last.at() < CACHE_MILLIS ? last : count(group, now));
    }

    private Count count(Group group, long now) {
        AttentionRules rules = context.rules(now, Set.of()).apply(group);
        Map<Attention.Code, Integer> attentionCounts = new EnumMap<>(Attention.Code.class);
        long oldest = group.open()
                .mapToLong(listed -> {
                    Situation situation = listed.situation().get();
                    Attention attention = rules.of(situation);
                    if (attention != null) {
                        attentionCounts.merge(attention.code(), 1, Integer::sum);
                    }
                    long since = listed.bornAt() == 0 ? situation.since() : listed.bornAt();
                    return isInDoubt(situation.transaction()) && since != 0 ? since : now;
                })
                .min()
                .orElse(now);
        return new Count(now, Math.max(0, now - oldest), attentionCounts);
    }

    /** Returns whether a branch is prepared, or has been sent PREPARE, and has not acknowledged the outcome. */
    private static boolean isInDoubt(Transaction transaction) {
        return switch (transaction.state()) {
            case PREPARING, PRE_COMMITTING -> true;
            case ACTIVE, COMMITTING, ABORTING ->
                transaction.branches().stream().anyMatch(Transaction.Branch::isInDoubt);
            case COMMITTED, ABORTED -> false;
        };
    }
}
