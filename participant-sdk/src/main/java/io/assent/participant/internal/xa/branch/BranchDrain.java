package io.assent.participant.internal.xa.branch;

import io.assent.participant.Deadline;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.concurrent.PhasedLifecycle;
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
 * <p>While the web server still accepts connections, calls for new branches are turned away. The accepted calls and the
 * existing branches get time to be decided, because the coordinators must reach them. Transactions that this service
 * initiates continue until the web server has finished its requests, and then {@linkplain AfterRequests get time too}.
 *
 * <p>Work that has not been prepared by then is abandoned. Prepared branches stay prepared in the resource, and are
 * recovered at the next startup.
 */
public final class BranchDrain extends PhasedLifecycle {

    /**
     * Spring Boot's web server stops accepting connections and finishes its requests at {@code DEFAULT_PHASE - 1024}.
     */
    private static final int FIRST_PHASE = DEFAULT_PHASE - 512;

    /** The phase after which no branch works any more. */
    public static final int LAST_PHASE = DEFAULT_PHASE - 1536;

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Logger LOG = LoggerFactory.getLogger(BranchDrain.class);

    private final BranchRegistry branches;
    private final Duration timeout;

    /** The calls in progress that may open a branch, at most one for each request thread. */
    private final Set<TransactionContext> accepted = ConcurrentHashMap.newKeySet();

    private volatile boolean draining;
    private volatile boolean closed;

    /**
     * Creates the lifecycle bean of the first step.
     *
     * @param timeout how long each step waits for branches to be decided
     */
    public BranchDrain(BranchRegistry branches, Duration timeout) {
        super(FIRST_PHASE);
        this.branches = branches;
        this.timeout = timeout;
    }

    /** Lets a call open a branch, and makes the shutdown wait for it. Returns false if the shutdown has begun. */
    public boolean accept(TransactionContext call) {
        accepted.add(call);
        return !draining;
    }

    /** Ends the effect of {@link #accept}. */
    public void release(TransactionContext call) {
        accepted.remove(call);
    }

    /** Returns whether the transaction may open a branch here. */
    public boolean admits(TransactionContext context) {
        return !draining || (!closed && (context.isInitiated() || accepted.contains(context)));
    }

    /** Accepts branches again after a stop. Spring's test context cache stops a context while others are in use. */
    @Override
    public void start() {
        draining = false;
        closed = false;
        super.start();
    }

    @Override
    public void stop() {
        draining = true;
        Set<LiveBranch> open = Set.copyOf(branches.all());
        await(() -> accepted.isEmpty() && noneIsBusy(branch -> !branch.isOwn() || open.contains(branch)));
        abandon(branch -> !branch.isOwn());
        super.stop();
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

    /** The second step. No coordinator can reach this instance any more, so its branches look their outcomes up. */
    public final class AfterRequests extends PhasedLifecycle {

        public AfterRequests() {
            super(LAST_PHASE);
        }

        @Override
        public void stop() {
            closed = true;
            await(() -> noneIsBusy(LiveBranch::isOwn));
            abandon(branch -> true);
            long prepared = branches.countPrepared();
            if (prepared > 0) {
                LOG.warn(
                        "Shutting down with {} branches in doubt. Their outcomes will be looked up at the next"
                                + " startup.",
                        prepared);
            }
            super.stop();
        }
    }
}
