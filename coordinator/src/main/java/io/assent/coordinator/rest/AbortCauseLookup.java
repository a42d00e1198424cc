package io.assent.coordinator.rest;

import io.assent.coordinator.leader.ArchiveReader;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.OtherNodes;
import io.assent.protocol.AbortReason;
import io.assent.protocol.api.MissingNodeView;
import io.assent.protocol.api.TransactionView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.springframework.stereotype.Component;

/**
 * Finds out why a transaction aborted when the replicated state has only its outcome. The node that led it has the
 * cause in its history. The change of leader is no evidence, because most aborts leave no record at all.
 */
@Component
final class AbortCauseLookup {

    /** Services read aborted transactions too, and must not wait long for a lost host. */
    private static final Duration NODE_TIMEOUT = Duration.ofMillis(500);

    private final ArchiveReader history;
    private final OtherNodes others;
    private final ClusterLayout layout;

    AbortCauseLookup(ArchiveReader history, OtherNodes others, ClusterLayout layout) {
        this.history = history;
        this.others = others;
        this.layout = layout;
    }

    /** Returns the transaction with the cause that this node's history has, or with one that says it is unknown. */
    TransactionView onThisNode(Transaction aborted) {
        return inHistory(aborted).orElseGet(() -> withUnknownCause(aborted, List.of()));
    }

    /** Acts like {@link #onThisNode}, but also repeats the read at the other nodes. */
    TransactionView onAnyNode(Transaction aborted, IncomingRequest read) {
        return inHistory(aborted).orElseGet(() -> {
            OtherNodes.Responses<TransactionView> responses = others.query(read, TransactionView.class, NODE_TIMEOUT);
            return responses.byNode().values().stream()
                    .filter(view -> "ABORTED".equals(view.outcome()) && view.createdAt() != null)
                    .findFirst()
                    .orElseGet(() -> withUnknownCause(aborted, hostsAmong(responses.missing(), aborted)));
        });
    }

    /** The history's entry may lack a heuristic outcome, which is more important than the cause. */
    private Optional<TransactionView> inHistory(Transaction aborted) {
        return history.findTransaction(aborted.id())
                .filter(stored -> stored.outcome() == aborted.outcome()
                        && !stored.hasUnknownCause()
                        && stored.heuristics().equals(aborted.heuristics()))
                .map(Views::of);
    }

    private List<String> hostsAmong(List<MissingNodeView> missing, Transaction aborted) {
        return layout.group(aborted.id().group()).stream()
                .flatMap(group -> group.replicas().stream())
                .map(ClusterLayout.Node::id)
                .filter(host -> missing.stream().anyMatch(node -> node.node().equals(host)))
                .toList();
    }

    private static TransactionView withUnknownCause(Transaction aborted, List<String> silentNodes) {
        String message = silentNodes.isEmpty()
                ? null
                : "No commit was recorded. The cause of the abort is unknown while " + String.join(" and ", silentNodes)
                        + (silentNodes.size() == 1 ? " does" : " do") + " not respond";
        return Views.of(aborted.withReason(new AbortReason(AbortReason.Code.PRESUMED, null, message)));
    }
}
