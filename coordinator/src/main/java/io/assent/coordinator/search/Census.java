package io.assent.coordinator.search;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.Situation;
import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.leader.Transaction.BranchState;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.stereotype.Component;

/** Counts what is in doubt or in trouble in a group, once a second at most however many gauges are read. */
@Component
final class Census {

    private static final long FRESH_MILLIS = 1_000;

    private final AttentionContext context;
    private final SteadyClock clock;
    private final Map<Integer, Count> counts = new ConcurrentHashMap<>();

    /**
     * What was counted.
     *
     * @param at when, milliseconds since 1970
     * @param inDoubtMillis age of the oldest transaction in doubt, 0 when there is none
     */
    record Count(long at, long inDoubtMillis, Map<Attention.Code, Integer> troubles) {

        int inTrouble(Attention.Code code) {
            return troubles.getOrDefault(code, 0);
        }
    }

    Census(AttentionContext context, SteadyClock clock) {
        this.context = context;
        this.clock = clock;
    }

    /** What this node counts in a group; nothing where it does not lead. */
    Count of(Group group) {
        long now = clock.millis();
        if (!group.isLedHere()) {
            return new Count(now, 0, Map.of());
        }
        return counts.compute(
                group.number(),
                (number, last) -> last != null && now - last.at() < FRESH_MILLIS ? last : count(group, now));
    }

    private Count count(Group group, long now) {
        AttentionRules rules = context.rules(now, Set.of()).apply(group);
        Map<Attention.Code, Integer> troubles = new EnumMap<>(Attention.Code.class);
        long oldest = group.open()
                .mapToLong(listed -> {
                    Situation situation = listed.situation().get();
                    Attention attention = rules.of(situation);
                    if (attention != null) {
                        troubles.merge(attention.code(), 1, Integer::sum);
                    }
                    long since = listed.bornAt() == 0 ? situation.since() : listed.bornAt();
                    return isInDoubt(situation.transaction()) && since != 0 ? since : now;
                })
                .min()
                .orElse(now);
        return new Count(now, Math.max(0, now - oldest), troubles);
    }

    /** Whether a branch is prepared, or may be because it was asked to, and has not confirmed the outcome. */
    static boolean isInDoubt(Transaction transaction) {
        return switch (transaction.state()) {
            case PREPARING, PRE_COMMITTING -> true;
            case ACTIVE, COMMITTING, ABORTING ->
                transaction.branches().stream()
                        .anyMatch(branch ->
                                branch.state() == BranchState.PREPARED || branch.state() == BranchState.PRE_COMMITTED);
            case COMMITTED, ABORTED -> false;
        };
    }
}
