package io.assent.participant.internal.xa.branch;

import io.assent.participant.internal.concurrent.Throttle;
import io.assent.participant.internal.resource.Ledger;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.ParticipantBranch;
import io.assent.protocol.participant.PendingOperation;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports <i>late commits</i> to the coordinators (rule P17). A commit is late unless a prompt message of a leader has
 * caused it. An operator may then have resolved the branch and applied its work manually, which only the leader can
 * tell.
 *
 * <p>The {@link Ledger} stores a late commit before it happens, because three-phase commit can finish while no
 * coordinator is reachable, and the service may restart before one is.
 */
public final class LateCommitReporter extends PeriodicReporter {

    /** A COMMIT that finds a branch in doubt for this long may have waited in a buffer while the process was frozen. */
    static final Duration LATE = Duration.ofSeconds(5);

    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(LateCommitReporter.class);

    private final BranchRegistry branches;
    private final Ledger ledger;
    private final Sender sender;
    private final Throttle reloads = new Throttle(Duration.ofMinutes(1));
    private final Throttle warnings = new Throttle(Duration.ofHours(1));

    /** Sends one report to the coordinators. */
    @FunctionalInterface
    public interface Sender {

        /**
         * Returns false if the coordinator runs release 0.0.10, which accepts no such report.
         *
         * @throws RuntimeException if the report has failed for another reason
         */
        boolean sendLateCommit(TransactionId transaction, String participant);
    }

    public LateCommitReporter(BranchRegistry branches, Ledger ledger, Sender sender) {
        super("assent-late-commits-" + branches.participant());
        this.branches = branches;
        this.ledger = ledger;
        this.sender = sender;
    }

    /** Returns whether the commit that a prepared branch is about to execute is late. */
    static boolean isLate(ParticipantBranch branch, Duration inDoubt) {
        PendingOperation operation = branch.operation();
        boolean byMessage = operation != null && operation.cause() instanceof PendingOperation.IncomingMessage;
        return !byMessage || inDoubt.compareTo(LATE) >= 0;
    }

    /** Reports the commits that have ended. A failure postpones only the other reports to the same group. */
    @Override
    protected Duration report() {
        if (reloads.tryAcquire()) {
            ledger.reloadLateCommits();
        }
        Set<Integer> failedGroups = new HashSet<>();
        for (TransactionId transaction : ledger.lateCommits()) {
            boolean due = !failedGroups.contains(transaction.group()) && !branches.isBusyWith(transaction);
            if (due && !tryToReport(transaction)) {
                failedGroups.add(transaction.group());
            }
        }
        return failedGroups.isEmpty() ? INTERVAL : RETRY_DELAY;
    }

    private boolean tryToReport(TransactionId transaction) {
        try {
            if (sender.sendLateCommit(transaction, branches.participant())) {
                ledger.removeLateCommit(transaction);
                return true;
            }
            // Bounds the stored reports until the coordinators are upgraded.
            ledger.lateCommits().stream().filter(ledger::isForgotten).forEach(ledger::removeLateCommit);
        } catch (RuntimeException e) {
            if (warnings.tryAcquire()) {
                LOG.warn(
                        "Failed to report a late commit. The report will be retried: transaction={} participant={}"
                                + " cause={}",
                        transaction,
                        branches.participant(),
                        e.getMessage());
            }
        }
        return false;
    }
}
