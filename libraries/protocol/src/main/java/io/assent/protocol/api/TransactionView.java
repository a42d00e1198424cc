package io.assent.protocol.api;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A transaction as returned by the API. A value that the responding node does not know is null.
 *
 * @param id the 40-character transaction id
 * @param protocol the name of the commit {@link io.assent.protocol.Protocol}
 * @param state ACTIVE, PREPARING, PRE_COMMITTING, COMMITTING, ABORTING, COMMITTED or ABORTED; PENDING only while the
 *     responding node cannot determine the state
 * @param outcome COMMITTED or ABORTED; null while the outcome is unknown
 * @param reason the abort reason; null if the transaction did not abort or the reason is no longer known
 * @param heuristics the heuristic outcomes reported by participants; normally empty
 * @param deadline the time by which all votes must arrive, or null
 * @param name the human-readable name of the transaction, or null
 * @param labels the transaction's labels, or null if they are no longer known
 * @param initiator the name of the application that began the transaction, or null
 * @param branches the branches, sorted by participant id; empty if there are none or they are unknown
 * @param group the number of the transaction's home group
 * @param term the term of the leader that owns the transaction
 * @param createdAt the time at which the transaction began, or null
 * @param decidedAt the time at which the outcome became known to this node, or null
 * @param completedAt the time at which the last branch acknowledged the outcome, or null
 * @param resolutions the operators' resolutions of branches; absent if none is known
 */
public record TransactionView(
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
        @Nullable List<ResolutionView> resolutions) {

    /** Creates a view without resolutions. */
    // Justification for ParameterNumber: these are the components of the record.
    public TransactionView(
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
            @Nullable String completedAt) {
        this(
                id,
                protocol,
                state,
                outcome,
                reason,
                heuristics,
                deadline,
                name,
                labels,
                initiator,
                branches,
                group,
                term,
                createdAt,
                decidedAt,
                completedAt,
                null);
    }
}
