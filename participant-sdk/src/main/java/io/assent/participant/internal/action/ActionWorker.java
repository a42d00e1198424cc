package io.assent.participant.internal.action;

import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.action.journal.ActionJournal.Backlog;
import io.assent.participant.internal.action.journal.PendingAction;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.concurrent.PhasedLifecycle;
import io.assent.participant.internal.xa.branch.BranchRegistry;
import io.assent.protocol.TransactionId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.TransientDataAccessResourceException;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/**
 * Schedules the confirm and cancel calls for the actions in one participant's journal. Every instance of the service
 * runs a worker on the same journal.
 *
 * <p>An action is work outside the database, such as a payment. Its <em>result</em> is a row that is written inside the
 * branch, and so becomes visible only when the branch commits. To <em>complete</em> an action is to confirm it if its
 * result is visible, and to cancel it otherwise.
 *
 * <p>An action may be completed only after its branch has ended (rule R3). Any earlier, it would be cancelled although
 * the branch may still commit. A visible result proves that the branch has ended. For an action without one, a
 * <em>probe</em> asks the database whether the branch has ended.
 *
 * <p>Two periodic tasks find the work. One watches the branches in which this instance has run actions, and probes each
 * as soon as it ends here. The other scans the journal for retries, and for the actions of instances that have stopped.
 * Each handler has its own limit of concurrent calls, so one that hangs does not delay the others.
 */
public final class ActionWorker extends PhasedLifecycle {

    static final int MAX_ACTIONS_PER_BRANCH = 1000;
    static final int MAX_BACKLOG = 100_000;

    private static final int MAX_CONCURRENT_PROBES = 64;
    private static final Duration WATCH_INTERVAL = Duration.ofMillis(100);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(10);

    /** Stops the worker after the drain, so that it still completes the actions of branches that end meanwhile. */
    private static final int PHASE = DRAIN_PHASE - 256;

    private static final Logger LOG = LoggerFactory.getLogger(ActionWorker.class);

    private final ActionJournal journal;
    private final ActionHandlers handlers;
    private final BranchRegistry branches;
    private final ActionProperties settings;
    private final ActionCompletion completion;
    private final ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
    private final KeyedTasks<TransactionId> probes = new KeyedTasks<>(MAX_CONCURRENT_PROBES);
    private final Map<String, KeyedTasks<UUID>> attemptsByHandler = new ConcurrentHashMap<>();

    /** The number of actions in each branch of this instance. An entry is removed when its branch has ended. */
    private final Map<TransactionId, Integer> watched = new ConcurrentHashMap<>();

    private volatile ActionStatus status = ActionStatus.NOT_SCANNED;

    public ActionWorker(
            ActionJournal journal, ActionHandlers handlers, BranchRegistry branches, ActionProperties settings) {
        super(PHASE);
        this.journal = journal;
        this.handlers = handlers;
        this.branches = branches;
        this.settings = settings;
        this.completion = new ActionCompletion(journal, settings);
        BackgroundThreads.configure(scheduler, "assent-action-scan-", SHUTDOWN_TIMEOUT);
        scheduler.setErrorHandler(failure -> LOG.warn("A scan of the action journal failed", failure));
    }

    String participant() {
        return branches.participant();
    }

    ActionJournal journal() {
        return journal;
    }

    /** Returns what the last scan found, without accessing the journal. */
    public ActionStatus status() {
        return status;
    }

    /** Reads the oldest actions, at most 1,000, from the journal. */
    public List<PendingAction> pending() {
        return journal.oldest(KeyedTasks.MAX_TASKS);
    }

    /** Checks the limits for a new action in a branch of this instance, and watches that branch. */
    void admit(TransactionId transaction, String handler) {
        if (status.countOf(handler) >= MAX_BACKLOG) {
            throw new TransientDataAccessResourceException("The action \"" + handler + "\" was rejected, because "
                    + MAX_BACKLOG + " earlier ones await confirm or cancel. See the column last_error of the table"
                    + " assent_action for the cause, and retry when they have completed.");
        }
        int actionsInBranch = watched.merge(transaction, 1, Integer::sum);
        if (actionsInBranch > MAX_ACTIONS_PER_BRANCH) {
            throw new IllegalStateException("A branch can run at most " + MAX_ACTIONS_PER_BRANCH
                    + " actions. Pass several items to one action, or use several transactions.");
        }
    }

    /** Returns when scans should first consider an action that is created at this time. */
    Instant firstScanAfter(Instant createdAt) {
        return createdAt.plus(settings.scanInterval());
    }

    /**
     * Starts an attempt for each of these actions that is not waiting for a retry. Their branch must have ended.
     *
     * @return futures that complete when the actions' current attempts have ended, including attempts that were
     *     already in progress. They do not show whether an attempt has succeeded
     */
    List<CompletableFuture<Void>> complete(List<PendingAction> actions) {
        List<CompletableFuture<Void>> ends = new ArrayList<>();
        Instant now = Instant.now();
        for (PendingAction action : actions) {
            NamedHandler handler = handlers.named(action.handler()).orElse(null);
            if (handler == null || settings.paused()) {
                continue;
            }
            KeyedTasks<UUID> attempts =
                    attemptsByHandler.computeIfAbsent(handler.name(), name -> new KeyedTasks<>(settings.concurrency()));
            if (action.mayAttemptAt(now)) {
                attempts.submit(action.id(), skippedIfStopped(() -> completion.attempt(handler, action)));
            }
            ends.add(attempts.endOf(action.id()));
        }
        return ends;
    }

    /** Returns a task that does nothing if the worker has stopped by the time that its turn comes. */
    private Runnable skippedIfStopped(Runnable task) {
        return () -> {
            if (isRunning()) {
                task.run();
            }
        };
    }

    /** Probes each watched branch that has ended in this instance. It stays watched until its probe is submitted. */
    private void probeEndedBranches() {
        Iterator<TransactionId> transactions = watched.keySet().iterator();
        while (transactions.hasNext()) {
            TransactionId transaction = transactions.next();
            if (branches.isBusyWith(transaction)) {
                continue;
            }
            boolean submitted = submitProbe(transaction);
            if (submitted) {
                transactions.remove();
            }
        }
    }

    /** Returns false if the transaction already has a probe, or too many probes are waiting. */
    private boolean submitProbe(TransactionId transaction) {
        return probes.submit(transaction, skippedIfStopped(() -> probe(transaction)));
    }

    /**
     * Completes a transaction's actions if its branch has ended, and otherwise postpones them.
     *
     * <p>The actions must be read before the check that the branch has ended. A repeated call can open a new branch of
     * the same transaction after that check. A later read would include the new branch's actions, which would then be
     * cancelled too early.
     */
    private void probe(TransactionId transaction) {
        List<PendingAction> actions = journal.ofTransaction(transaction);
        if (actions.isEmpty()) {
            return;
        }
        if (!branches.isBusyWith(transaction) && journal.hasBranchEnded(transaction)) {
            complete(actions);
        } else {
            Instant now = Instant.now();
            // The delay grows with the age, so that a branch that stays in doubt is probed less and less often.
            Duration age = Duration.between(actions.getFirst().createdAt(), now);
            journal.postpone(transaction, now.plus(settings.clampDelay(age)));
        }
    }

    /** Refreshes the status, and starts the work that is due for each handler. */
    private void scan() {
        List<Backlog> backlogs;
        try {
            backlogs = journal.backlogs();
        } catch (RuntimeException e) {
            status = status.withError(e);
            throw e;
        }
        List<String> unknown = backlogs.stream()
                .map(Backlog::handler)
                .filter(name -> handlers.named(name).isEmpty())
                .toList();
        boolean loggedBefore = status.unknownHandlers().containsAll(unknown);
        if (!loggedBefore) {
            LOG.error(
                    "The journal contains actions whose handler is not a bean of this instance. They stay pending"
                            + " until an instance has a handler with that name: handlers={}",
                    unknown);
        }
        status = new ActionStatus(backlogs, unknown, settings.paused(), null);
        if (settings.paused()) {
            return;
        }
        backlogs.stream()
                .filter(backlog -> backlog.pending() > 0 && !unknown.contains(backlog.handler()))
                .forEach(backlog -> startDueActions(backlog.handler()));
    }

    /** Completes the actions whose result has committed, and probes the branches of the others. */
    private void startDueActions(String handler) {
        List<PendingAction> due = journal.due(handler, Instant.now(), KeyedTasks.MAX_TASKS);
        complete(due.stream().filter(PendingAction::committed).toList());
        due.stream()
                .filter(action -> !action.committed())
                .map(PendingAction::transaction)
                .distinct()
                .forEach(this::submitProbe);
    }

    @Override
    public void start() {
        if (settings.paused()) {
            LOG.warn("No action is confirmed or cancelled by this instance, because assent.actions.paused is true");
        }
        super.start();
        scheduler.initialize();
        // Both tasks end with the scheduler, and failures go to the error handler.
        ScheduledFuture<?> unusedScan = scheduler.scheduleWithFixedDelay(this::scan, settings.scanInterval());
        ScheduledFuture<?> unusedWatch = scheduler.scheduleWithFixedDelay(this::probeEndedBranches, WATCH_INTERVAL);
    }

    /** Starts no further attempts, and waits a limited time for those in progress. The rest stays in the journal. */
    @Override
    public void stop() {
        super.stop();
        scheduler.shutdown();
        List<CompletableFuture<Void>> ends = new ArrayList<>(probes.ends());
        attemptsByHandler.values().forEach(attempts -> ends.addAll(attempts.ends()));
        KeyedTasks.await(ends, SHUTDOWN_TIMEOUT);
    }
}
