package io.assent.participant.internal.xa.branch;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.Ledger;
import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.Facts;
import io.assent.protocol.participant.Notice;
import io.assent.protocol.participant.ParticipantBranch;
import io.assent.protocol.participant.ReadOnlyVotes;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The branches that this instance holds for one participant, by transaction. The application's work, coordinators'
 * messages and recovery all find their {@link LiveBranch} here.
 *
 * <p>It contains active branches, branches that await a decision, and briefly any branch that a message refers to. Its
 * size is bounded by the resource's capacity, the number of prepared branches in the resource, and the messages in
 * progress.
 *
 * <p>A branch is <i>dropped</i> from the registry once it has no work, is not in doubt, and has no operation or reply
 * pending. That can happen just after another thread has found it. {@link #begin} and {@link #receive} then repeat the
 * lookup, which creates a new branch. This class is thread-safe.
 */
public final class BranchRegistry {

    private static final Logger LOG = LoggerFactory.getLogger(BranchRegistry.class);

    private final BranchResource resource;
    private final Ledger ledger;
    private final BranchCollaborators collaborators;
    private final Duration initialLookupDelay;
    private final Duration maxLookupDelay;
    private final Map<TransactionId, LiveBranch> live = new ConcurrentHashMap<>();
    private final RecentAborts recentAborts = new RecentAborts();
    private final CallbackRunner callbacks = new CallbackRunner();

    private volatile @Nullable ObservationRegistry observations;
    private volatile @Nullable Runnable clearCaches;

    /**
     * Whether an <i>adopted</i> branch, whose work another process did, may have committed. Recovery starts before
     * Hibernate does, so it can commit such a branch before {@link #clearCaches} is set. Without this flag, a cache
     * that outlives the process would then keep obsolete values.
     */
    private volatile boolean hasAdoptedCommit;

    /**
     * Creates an empty registry.
     *
     * @param peers queries other members when no coordinator reports the outcome
     * @param initialLookupDelay the delay before a prepared branch first looks up its outcome
     * @param maxLookupDelay the maximum delay between lookups
     */
    public BranchRegistry(
            BranchResource resource,
            Ledger ledger,
            NoticeCounters notices,
            PeerInquirer peers,
            Duration initialLookupDelay,
            Duration maxLookupDelay) {
        this.resource = resource;
        this.ledger = ledger;
        this.collaborators = new BranchCollaborators(
                ledger,
                new StallDetector(System::nanoTime),
                notices,
                recentAborts,
                new ReadOnlyVotes(),
                peers,
                dropped -> live.remove(dropped.transaction(), dropped));
        this.initialLookupDelay = initialLookupDelay;
        this.maxLookupDelay = maxLookupDelay;
    }

    StallDetector stalls() {
        return collaborators.stalls();
    }

    /** Observes the prepare, commit and rollback of the branches that are added from now on. */
    public void observeIn(ObservationRegistry registry) {
        observations = registry;
    }

    /**
     * Makes a branch's callbacks {@linkplain CommitGate#await wait} for the work that follows its commit, so that they
     * see the branch's changes to files and caches.
     */
    public void delayCallbacksBy(CommitGate gate) {
        callbacks.delayBy(gate);
    }

    /**
     * Sets the action that clears Hibernate's caches after the commit of an <i>adopted</i> branch. Another process did
     * the work of such a branch, so this one does not know which rows it has changed. The action runs at once if such a
     * branch has already committed, as it can during startup.
     */
    public void afterAdoptedCommit(Runnable action) {
        clearCaches = action;
        if (hasAdoptedCommit) {
            action.run();
        }
    }

    /** Runs the action of {@link #afterAdoptedCommit}, or leaves it to that method if no action is set yet. */
    private void clearCachesAfterAdoptedCommit(TransactionId transaction) {
        hasAdoptedCommit = true;
        Runnable action = clearCaches;
        try {
            if (action != null) {
                action.run();
            }
        } catch (RuntimeException e) {
            LOG.error(
                    "Failed to clear the second-level cache, which may now hold obsolete values: transaction={}",
                    transaction,
                    e);
        }
    }

    public String participant() {
        return resource.participant();
    }

    /**
     * Returns whether a {@linkplain BranchTokens branch token} contains the ID of another database. The tokens of
     * earlier releases and other clients contain no database ID, so the result for them is false.
     */
    public boolean isOfOtherDatabase(String token) {
        return BranchTokens.namesOtherDatabase(token, ledger.databaseId());
    }

    /** Returns how many messages to process concurrently. Any more would only wait for connections. */
    int maxConcurrency() {
        return resource.capacity() + 8;
    }

    /** Returns the number of branches that accept work, whether or not a unit is running. */
    long countWorking() {
        return live.values().stream()
                .filter(branch -> branch.work().isPresent() && !branch.isInDoubt())
                .count();
    }

    /** Returns the number of prepared branches that await a decision. */
    long countPrepared() {
        return live.values().stream().filter(LiveBranch::isInDoubt).count();
    }

    /** Returns how long the oldest in-doubt branch has been in doubt in this process, or zero if there is none. */
    public Duration longestInDoubt() {
        return live.values().stream()
                .filter(LiveBranch::isInDoubt)
                .map(branch -> branch.timers().timeInDoubt())
                .max(Duration::compareTo)
                .orElse(Duration.ZERO);
    }

    /** Returns the transaction's branch if this instance holds it. */
    public Optional<LiveBranch> find(TransactionId transaction) {
        return Optional.ofNullable(live.get(transaction));
    }

    /** Returns whether this instance has a working or in-doubt branch of the transaction. */
    public boolean isBusyWith(TransactionId transaction) {
        return find(transaction)
                .filter(branch -> branch.work().isPresent() || branch.isInDoubt())
                .isPresent();
    }

    List<LiveBranch> all() {
        return List.copyOf(live.values());
    }

    /**
     * Begins a unit of work, after waiting for any unit that is running in the branch.
     *
     * @return the branch that has admitted the unit
     * @throws BranchRefusedException if the branch rejects the work or the deadline expires
     */
    public LiveBranch begin(TransactionId transaction, LiveBranch.WorkRequest request, LiveBranch.Unit unit) {
        while (true) {
            LiveBranch branch = getOrCreate(transaction);
            if (branch.beginUnlessDropped(request, unit)) {
                return branch;
            }
        }
    }

    /**
     * Processes a message for this participant.
     *
     * @return a future for the reply, which is empty if the message gets none
     */
    CompletableFuture<Optional<Reply>> receive(Message message) {
        while (true) {
            LiveBranch branch = getOrCreate(message.transaction());
            CompletableFuture<Optional<Reply>> reply = branch.receiveUnlessDropped(message);
            if (reply != null) {
                return reply;
            }
        }
    }

    /**
     * Rolls back the branch, prepared or not, as a coordinator's ABORT would. The caller must know that the transaction
     * aborts. If a unit of work is running, this method returns without waiting, and the rollback is deferred.
     */
    public void abort(TransactionId transaction) {
        Optional<Reply> reply = receive(new Message.Abort(transaction, participant(), transaction.birthTerm()))
                .getNow(Optional.empty());
        if (reply.isEmpty()) {
            LOG.info("The rollback of a branch has been deferred: transaction={}", transaction);
        }
    }

    /**
     * Records that the initiator in this process was told that the branch commits. If the branch has rolled back, or does
     * so later, it has met two outcomes (rule P16).
     */
    public void expectCommit(TransactionId transaction) {
        // In this order, because a branch that is rolling back records its tombstone before it reads the expectation.
        find(transaction).ifPresent(LiveBranch::expectCommit);
        if (recentAborts.hasTombstone(transaction)) {
            collaborators.notices().record(transaction, Notice.ABORT_AFTER_REPORTED_COMMIT);
        }
    }

    /**
     * Reads a branch's stored state. A branch that seems to be missing is read again with the slower check, because
     * MariaDB can omit a prepared one from its list.
     */
    public Facts readFacts(TransactionId transaction) {
        ResourceBranch branch = resource.branch(transaction);
        Facts facts = branch.readFacts().facts();
        return facts == Facts.NONE ? branch.readFactsAgain().facts() : facts;
    }

    /** Returns why the branch of this transaction cannot commit, if that is known. */
    public Optional<String> abortReason(TransactionId transaction) {
        return recentAborts.of(transaction);
    }

    /** Returns the resource's latest error for the branch of this transaction, if it remembers one. */
    Optional<String> lastError(TransactionId transaction) {
        return resource.branch(transaction).objection();
    }

    /** Returns the transactions whose branches the resource lists as prepared. */
    Set<TransactionId> listPrepared() {
        return Set.copyOf(resource.prepared());
    }

    /** Returns the transaction's branch, adding it to the registry if necessary. */
    LiveBranch getOrCreate(TransactionId transaction) {
        return live.computeIfAbsent(transaction, this::newBranch);
    }

    /** Notifies the branches whose transactions the coordinators have now forgotten. See {@link HorizonTracker}. */
    void horizonAdvanced() {
        for (LiveBranch branch : all()) {
            if (ledger.isForgotten(branch.transaction())) {
                branch.dispatch(new BranchEvent.HorizonPassed());
            }
        }
    }

    private LiveBranch newBranch(TransactionId transaction) {
        ResourceOperations operations = new ResourceOperations(
                resource.branch(transaction),
                participant(),
                transaction,
                observations,
                () -> BranchTokens.create(ledger.databaseId()));
        boolean forgotten = ledger.isForgotten(transaction);
        String earlierAbortReason = recentAborts.of(transaction).orElse(null);
        ParticipantBranch state = ParticipantBranch.unknown(transaction, participant(), forgotten, earlierAbortReason);
        BranchTimers timers = new BranchTimers(initialLookupDelay, maxLookupDelay);
        EndedUnits endedUnits = new EndedUnits(
                task -> callbacks.submit(transaction, task), () -> clearCachesAfterAdoptedCommit(transaction));
        return new LiveBranch(state, operations, timers, endedUnits, collaborators);
    }

    /** Returns whether this instance has neither a branch of the transaction nor any of its callbacks left to run. */
    public boolean isDoneWith(TransactionId transaction) {
        // In this order, because a branch submits its callbacks before it is dropped.
        return !live.containsKey(transaction) && !callbacks.hasUnfinished(transaction);
    }

    /** Stops accepting callbacks and waits for those that are running. */
    public void close() {
        callbacks.close();
    }
}
