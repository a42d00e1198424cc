package io.assent.participant.internal.xa.branch;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorRefusedException;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.Deadline;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.BranchEvent.LookupOutcome;
import io.assent.protocol.participant.Notice;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes the branches that no coordinator's message completes. It repeats four tasks in the background:
 *
 * <ul>
 *   <li>{@link #findPrepared} scans the resource for prepared branches, such as those of a crashed instance.
 *   <li>{@link #lookUpOutcomes} asks the coordinators about in-doubt branches, which never decide on their own.
 *   <li>{@link #checkDeadlines} notifies the branches whose deadline has passed.
 *   <li>{@link OrphanedBranches} finds the branches whose transaction has ended without them, which are rolled back.
 * </ul>
 */
public final class BranchRecovery {

    static final int MAX_LOOKUP_SIZE = 1000;

    private static final Duration TICK = Duration.ofMillis(250);
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(5);

    /** How long shutdown waits for running tasks. Long enough for a lookup and the actions that follow from it. */
    private static final Duration SHUTDOWN_TIMEOUT = LOOKUP_TIMEOUT.plusSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(BranchRecovery.class);

    private final BranchRegistry branches;
    private final HorizonTracker horizons;
    private final IncarnationTracker incarnations;
    private final CoordinatorClient coordinators;
    private final NoticeCounters notices;
    private final Duration scanInterval;
    private final AtomicBoolean running = new AtomicBoolean();

    /** The branches with an unfinished task. Each has at most one, which bounds the queue by the number of branches. */
    private final Set<LiveBranch> busy = ConcurrentHashMap.newKeySet();

    /** The prepared branches that have been reported as belonging to another cluster. */
    private final Set<TransactionId> reportedForeign = ConcurrentHashMap.newKeySet();

    private volatile @Nullable Scan lastScan;

    /** Null only before the first start, when {@link #startEarly} runs the tasks on its own thread. */
    private volatile @Nullable RecoveryThreads threads;

    /** The result and time of one scan for prepared branches. */
    private record Scan(Instant time, Set<TransactionId> transactions) {}

    /**
     * Creates the recovery for one participant's branches.
     *
     * @param scanInterval the delay between scans for prepared branches
     */
    public BranchRecovery(
            BranchRegistry branches,
            HorizonTracker horizons,
            IncarnationTracker incarnations,
            CoordinatorClient coordinators,
            NoticeCounters notices,
            Duration scanInterval) {
        this.branches = branches;
        this.horizons = horizons;
        this.incarnations = incarnations;
        this.coordinators = coordinators;
        this.notices = notices;
        this.scanInterval = scanInterval;
    }

    /**
     * Starts recovery during application startup, before schema changes that might wait for the locks of branches left
     * in doubt by an earlier run. Branches whose outcome a coordinator knows are completed before this method returns.
     */
    public void startEarly() {
        findPrepared();
        lookUpOutcomes();
        start();
    }

    /** Starts the periodic tasks, unless they are running. */
    public void start() {
        if (running.getAndSet(true)) {
            return;
        }
        RecoveryThreads started = new RecoveryThreads();
        threads = started;
        started.runOnce(incarnations::refresh);
        started.repeat(scanInterval, this::findPrepared);
        branches.stalls().start();
        started.repeat(TICK, this::checkDeadlines);
        started.repeat(TICK, this::lookUpOutcomes);
        OrphanedBranches orphans = new OrphanedBranches(branches, coordinators);
        started.repeat(TICK, () -> orphans.find().forEach(this::rollBackOrphan));
    }

    private void checkDeadlines() {
        branches.stalls().tick();
        for (LiveBranch branch : branches.all()) {
            branch.dueEvent().ifPresent(event -> dispatch(branch, event));
        }
    }

    private void rollBackOrphan(LiveBranch branch) {
        submit(branch, () -> {
            LOG.info(
                    "Rolling back a branch whose transaction has ended without it: transaction={}",
                    branch.transaction());
            branch.dispatch(new BranchEvent.WorkAbandoned(BranchEvent.AbandonReason.TRANSACTION_ENDED));
            // A branch that has voted early is prepared, and ignores that event.
            branch.dispatch(new BranchEvent.OutcomeLearned(LookupOutcome.ABORTED));
        });
    }

    private void dispatch(LiveBranch branch, BranchEvent event) {
        submit(branch, () -> branch.dispatch(event));
    }

    /**
     * Runs a branch's task on a thread of its own, so that a branch with a silent connection delays no other. The task
     * is skipped if the branch still has one, and a later round submits it again. During {@link #startEarly}, it runs
     * on the caller's thread instead.
     */
    private void submit(LiveBranch branch, Runnable task) {
        RecoveryThreads current = threads;
        if (current == null) {
            task.run();
            return;
        }
        boolean alreadyBusy = !busy.add(branch);
        if (alreadyBusy) {
            return;
        }
        if (!current.tryRunForBranch(() -> runAndRelease(branch, task))) {
            busy.remove(branch); // The application is shutting down.
        }
    }

    private void runAndRelease(LiveBranch branch, Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.warn("Recovery of a branch failed and will be retried: transaction={}", branch.transaction(), e);
        } finally {
            busy.remove(branch);
        }
    }

    /**
     * Adopts the resource's prepared branches whose transactions this participant's coordinators began. A branch of
     * another cluster is only reported, and never in the first scan.
     */
    private void findPrepared() {
        Scan before = lastScan;
        Scan now = new Scan(Instant.now(), branches.listPrepared());
        lastScan = now;
        List<TransactionId> ofUnknownOrigin = new ArrayList<>();
        for (TransactionId transaction : leftPrepared(before, now)) {
            if (incarnations.isKnown(transaction)) {
                LiveBranch branch = branches.getOrCreate(transaction);
                submit(branch, branch::foundPrepared);
            } else if (!reportedForeign.contains(transaction)) {
                ofUnknownOrigin.add(transaction);
            }
        }
        reportedForeign.retainAll(now.transactions());
        if (before != null) {
            reportIfForeign(ofUnknownOrigin, before.time());
        }
    }

    /**
     * Returns the transactions of a scan, except for those that are new since the previous one. Another instance may
     * have just prepared such a branch, and be about to complete it.
     *
     * @param before the previous scan, or null in the first one, in which every branch counts
     */
    private static List<TransactionId> leftPrepared(@Nullable Scan before, Scan now) {
        return now.transactions().stream()
                .filter(transaction -> before == null || before.transactions().contains(transaction))
                .toList();
    }

    /** Asks the coordinators about these transactions, and reports those that they have certainly not begun. */
    private void reportIfForeign(List<TransactionId> transactions, Instant preparedSince) {
        if (!transactions.isEmpty()) {
            incarnations.foreignAmong(transactions).forEach(transaction -> reportForeign(transaction, preparedSince));
        }
    }

    private void reportForeign(TransactionId transaction, Instant since) {
        reportedForeign.add(transaction);
        notices.record(
                transaction,
                Notice.FOREIGN_IN_DOUBT,
                "The branch has been prepared since " + since
                        + " or earlier and holds its locks. No coordinator in assent.coordinators recognizes its"
                        + " transaction, so it will not be completed automatically. Check that the coordinators are"
                        + " running and belong to the right cluster. If the original cluster is permanently lost,"
                        + " complete the branch with \"assent prepared-branches\", as described in the runbook.");
    }

    private void lookUpOutcomes() {
        List<LiveBranch> due = takeDueLookups();
        if (due.isEmpty()) {
            return;
        }
        List<LookupRequest.Item> items =
                due.stream().map(LiveBranch::lookupItem).toList();
        LookupAnswer response;
        try {
            response = coordinators.lookup(items, Deadline.in(LOOKUP_TIMEOUT));
        } catch (CoordinatorUnavailableException e) {
            LOG.warn("{} branches are in doubt, and no coordinator is available: {}", due.size(), e.getMessage());
            dispatchToAll(due, new BranchEvent.OutcomeNotLearned(/* coordinatorReachable= */ false));
            return;
        } catch (CoordinatorRefusedException e) {
            LOG.error(
                    "{} branches are in doubt, and a coordinator rejected the outcome lookup: {}",
                    due.size(),
                    e.getMessage());
            dispatchToAll(due, new BranchEvent.OutcomeNotLearned(/* coordinatorReachable= */ true));
            return;
        } catch (RuntimeException e) {
            LOG.warn("{} branches are in doubt, and the outcome lookup failed: {}", due.size(), e.getMessage());
            return;
        }
        // These objects receive the outcomes even if they have ended meanwhile, so that they compare them (rule P16).
        Map<LookupRequest.Item, LiveBranch> asked = new HashMap<>();
        due.forEach(branch -> asked.put(branch.lookupItem(), branch));
        response.outcomes()
                .forEach(item ->
                        applyOutcome(item, asked.get(new LookupRequest.Item(item.transaction(), item.branch()))));
        horizons.accept(response.horizons());
    }

    /**
     * Returns the in-doubt branches for one lookup, and schedules the next lookup of each. A branch that is busy or
     * does not fit keeps its schedule, and so is still due in the next round.
     */
    private List<LiveBranch> takeDueLookups() {
        List<LiveBranch> due = new ArrayList<>();
        for (LiveBranch branch : branches.all()) {
            if (due.size() == MAX_LOOKUP_SIZE) {
                break;
            }
            boolean eligible = !busy.contains(branch) && branch.isInDoubt();
            if (eligible && branch.timers().takeDueLookup()) {
                due.add(branch);
            }
        }
        return due;
    }

    private void dispatchToAll(List<LiveBranch> recipients, BranchEvent event) {
        recipients.forEach(branch -> dispatch(branch, event));
    }

    /** Passes an outcome to its branch, unless this release does not know it, or no branch has asked for it. */
    private void applyOutcome(LookupAnswer.Item item, @Nullable LiveBranch branch) {
        Optional<LookupOutcome> outcome = Arrays.stream(LookupOutcome.values())
                .filter(known -> known.name().equals(item.outcome()))
                .findFirst();
        if (outcome.isEmpty() || branch == null) {
            return;
        }
        LOG.info(
                "Looked up the outcome of an in-doubt branch: transaction={} outcome={}",
                item.transaction(),
                item.outcome());
        BranchEvent event = outcome.get() == LookupOutcome.PENDING
                ? new BranchEvent.OutcomeNotLearned(/* coordinatorReachable= */ true)
                : new BranchEvent.OutcomeLearned(outcome.get());
        dispatch(branch, event);
    }

    /** Stops scheduling new rounds, and waits a limited time for running tasks without interrupting them. */
    public void stop() {
        running.set(false);
        RecoveryThreads current = threads;
        if (current != null) {
            current.shutDown(SHUTDOWN_TIMEOUT);
        }
    }
}
