package io.assent.protocol.api;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A transaction in a search result. It has all the fields of {@link TransactionView}, under the same names, and two
 * additional ones.
 *
 * @param age the time elapsed since the transaction began, or since it was decided if the begin time is no longer
 *     known; null if neither is known
 * @param attention the reason why the transaction needs an operator's attention, or null
 */
public record FoundTransactionView(
        String id,
        String protocol,
        String state,
        @Nullable String outcome,
        @Nullable ReasonView reason,
        List<HeuristicView> heuristics,
        @Nullable String deadline,
        @Nullable String name,
        @Nullable Map<String, String> labels,
        @Nullable String initiator,
        List<BranchView> branches,
        int group,
        long term,
        @Nullable String createdAt,
        @Nullable String decidedAt,
        @Nullable String completedAt,
        @Nullable List<ResolutionView> resolutions,
        @Nullable String age,
        @Nullable AttentionView attention) {

    /** Creates a search result from a transaction view and the two additional fields. */
    public static FoundTransactionView of(
            TransactionView found, @Nullable String age, @Nullable AttentionView attention) {
        return new FoundTransactionView(
                found.id(),
                found.protocol(),
                found.state(),
                found.outcome(),
                found.reason(),
                found.heuristics(),
                found.deadline(),
                found.name(),
                found.labels(),
                found.initiator(),
                found.branches(),
                found.group(),
                found.term(),
                found.createdAt(),
                found.decidedAt(),
                found.completedAt(),
                found.resolutions(),
                age,
                attention);
    }
}
