package io.assent.participant.internal.xa.branch;

import io.assent.participant.Deadline;
import io.assent.participant.TransactionContext;
import io.assent.protocol.participant.BranchEvent;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shuts a participant down gracefully, in two steps.
 *
 * <ol>
 *   <li>{@link #stop} runs while the web server still accepts connections, because the coordinators must reach the
 *       branches. It turns away calls for new branches, and waits until the accepted calls and the existing branches
 *       are decided. This service can still initiate transactions, which its running requests may need.
 *   <li>{@link #stopAfterRequests} runs once the web server has finished its requests. It admits no branch at all, and waits
 *       for those of the transactions that this service has initiated.
 * </ol>
 *
 * <p>Work that has not been prepared by the end of its step is rolled back. Prepared branches stay prepared in the
 * resource, and are recovered at the next startup.
 */
public final class BranchDrain {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Logger LOG = LoggerFactory.getLogger(BranchDrain.class);

    private final BranchRegistry branches;
    private final Duration timeout;

    /** The calls in progress that may open a branch, at most one for each request thread. */
    private final Set<TransactionContext> accepted = ConcurrentHashMap.newKeySet();

    private volatile boolean firstStepBegun;
    private volatile boolean secondStepBegun;

    /**
     * Creates the drain of one participant's branches.
     *
     * @param timeout how long each step waits for branches to be decided
     */
    public BranchDrain(BranchRegistry branches, Duration timeout) {
        this.branches = branches;
        this.timeout = timeout;
    }

    /**
     * Lets a received call open a branch even during the first step, which waits for the call until {@link #release}.
     * Register the call before checking {@link #hasBegun}, so that a shutdown which begins after that check cannot miss
     * the call.
     */
    public void register(TransactionContext call) {
        accepted.add(call);
    }

    /** Ends the effect of {@link #register}. */
    public void release(TransactionContext call) {
        accepted.remove(call);
    }

    /** Returns whether the shutdown has begun. The web server may then stop before a new branch is decided. */
    public boolean hasBegun() {
        return firstStepBegun;
    }

    /** Returns whether the transaction may open a branch here. */
    public boolean admits(TransactionContext context) {
        if (!firstStepBegun) {
            return true;
        }
        return !secondStepBegun && (context.isInitiated() || accepted.contains(context));
    }

    /** Accepts branches again after a stop. Spring's test context cache stops a context while others are in use. */
    public void start() {
        firstStepBegun = false;
        secondStepBegun = false;
    }

    /** Performs the first step. */
    public void stop() {
        firstStepBegun = true;
        Set<LiveBranch> existing = Set.copyOf(branches.all());
        Predicate<LiveBranch> ofReceivedCall = branch -> !branch.isOwn();
        // A branch is "own" if this service has initiated its transaction. This step also waits for the own branches
        // that exist now, but leaves later ones, and the rollback of all own branches, to the second step.
        await(() -> accepted.isEmpty() && noneIsBusy(ofReceivedCall.or(existing::contains)));
        abandon(ofReceivedCall);
    }

    /** Performs the second step. No coordinator can reach this instance any more, so its branches look their outcomes up. */
    public void stopAfterRequests() {
        secondStepBegun = true;
        await(() -> noneIsBusy(LiveBranch::isOwn));
        abandon(branch -> true);
        long prepared = branches.countPrepared();
        if (prepared > 0) {
            LOG.warn(
                    "Shutting down with {} branches in doubt. Their outcomes will be looked up at the next startup.",
                    prepared);
        }
    }

    private boolean noneIsBusy(Predicate<LiveBranch> selected) {
        return branches.all().stream()
                .filter(selected)
                .map(LiveBranch::transaction)
                .noneMatch(branches::isBusyWith);
    }

    private void await(BooleanSupplier condition) {
        Deadline until = Deadline.in(timeout);
        while (!until.isOver() && !condition.getAsBoolean()) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    private void abandon(Predicate<LiveBranch> selected) {
        branches.all().stream()
                .filter(selected)
                .forEach(branch -> branch.dispatch(new BranchEvent.WorkAbandoned(BranchEvent.AbandonReason.SHUTDOWN)));
    }
}
