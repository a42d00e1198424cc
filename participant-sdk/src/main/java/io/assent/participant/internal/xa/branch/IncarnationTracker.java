package io.assent.participant.internal.xa.branch;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.internal.concurrent.Throttle;
import io.assent.participant.internal.resource.Ledger;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ClusterView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Distinguishes the transactions of the participant's own coordinators from those of another cluster.
 *
 * <p>Each group of coordinators has a random identifier, its <i>incarnation</i>, which is part of the ID of every
 * transaction that the group begins. The {@link Ledger} stores the incarnations that the configured coordinators have
 * confirmed. A transaction with such an incarnation is <i>known</i>.
 *
 * <p>Recovery completes only the branches of known transactions, and only such a branch may be prepared for an early
 * vote, before a coordinator has sent PREPARE. Otherwise the headers of an unknown sender could prepare a branch that
 * no coordinator decides, and that holds its locks forever.
 */
public final class IncarnationTracker {

    private static final Duration REFRESH_TIMEOUT = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(IncarnationTracker.class);

    private final Ledger ledger;
    private final CoordinatorClient coordinators;
    private final Throttle refreshes = new Throttle(Duration.ofSeconds(10));

    public IncarnationTracker(Ledger ledger, CoordinatorClient coordinators) {
        this.ledger = ledger;
        this.coordinators = coordinators;
    }

    /**
     * Returns whether the participant's own coordinators began the transaction. If the ledger does not know, the
     * coordinators are queried, subject to a rate limit.
     */
    public boolean isKnown(TransactionId transaction) {
        if (!ledger.knows(transaction) && refreshes.tryAcquire()) {
            refresh();
        }
        return ledger.knows(transaction);
    }

    /**
     * Persists the incarnation of a transaction that one of the participant's own coordinators began, or for which it
     * has sent a message such as PREPARE. This must precede any promise to commit, because recovery would otherwise
     * never complete the prepared branch.
     *
     * @return whether the incarnation is now known; false if it could not be persisted
     */
    public boolean register(TransactionId transaction) {
        return ledger.learn(transaction.incarnationText());
    }

    /**
     * Returns the transactions that the participant's own coordinators have certainly not begun. The result is empty if
     * no coordinator responds. It omits a transaction if the response lists its group without an incarnation.
     */
    List<TransactionId> foreignAmong(List<TransactionId> transactions) {
        return refresh()
                .map(groups -> transactions.stream()
                        .filter(transaction -> isForeign(transaction, groups))
                        .toList())
                .orElse(List.of());
    }

    /**
     * Returns whether the ledger does not know the transaction, and its group either has another incarnation or does
     * not exist in the cluster.
     */
    private boolean isForeign(TransactionId transaction, List<ClusterView.Group> groups) {
        boolean unknownToCluster = groups.stream()
                .filter(group -> group.id() == transaction.group())
                .allMatch(group -> isOfAnotherIncarnation(transaction, group));
        return unknownToCluster && !ledger.knows(transaction);
    }

    private static boolean isOfAnotherIncarnation(TransactionId transaction, ClusterView.Group group) {
        return group.incarnation() != null && !transaction.incarnationText().equals(group.incarnation());
    }

    /**
     * Fetches the coordinators' groups and persists their incarnations.
     *
     * @return the groups, or empty if no coordinator responded
     */
    Optional<List<ClusterView.Group>> refresh() {
        try {
            ClusterView cluster = coordinators.cluster(Deadline.in(REFRESH_TIMEOUT));
            for (ClusterView.Group group : cluster.groups()) {
                if (group.incarnation() != null) {
                    ledger.learn(group.incarnation());
                }
            }
            return Optional.of(cluster.groups());
        } catch (RuntimeException e) {
            LOG.info("Failed to fetch the cluster's groups from the coordinators: {}", e.getMessage());
            return Optional.empty();
        }
    }
}
