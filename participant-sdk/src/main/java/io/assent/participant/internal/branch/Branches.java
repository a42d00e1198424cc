package io.assent.participant.internal.branch;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.BranchResource;
import io.assent.participant.Ledger;
import io.assent.participant.ResourceBranch;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.ParticipantBranch;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The branches of one participant that this instance has in hand: those that work, those that wait for a decision, and
 * for a moment those that a message is about. Bounded by the resource's capacity, by what the resource holds prepared,
 * and by the messages at work. Safe for use by several threads.
 */
public final class Branches implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Branches.class);

    private final BranchResource resource;
    private final Ledger ledger;
    private final NoticeCounters notices;
    private final Peers peers;
    private final Duration firstLookup;
    private final Duration longestLookup;
    private final Map<TransactionId, LiveBranch> live = new ConcurrentHashMap<>();
    private final RecentAborts recentAborts = new RecentAborts();
    private volatile boolean ending;

    private final ExecutorService callbackThreads = Executors.newThreadPerTaskExecutor(
            Thread.ofVirtual().name("assent-callbacks-", 0).factory());

    /**
     * No branches at first.
     *
     * @param peers how other members are asked when no coordinator tells the outcome
     * @param firstLookup after which time a prepared branch asks for its outcome
     * @param longestLookup the longest pause between its questions
     */
    public Branches(
            BranchResource resource,
            Ledger ledger,
            NoticeCounters notices,
            Peers peers,
            Duration firstLookup,
            Duration longestLookup) {
        this.resource = resource;
        this.ledger = ledger;
        this.notices = notices;
        this.peers = peers;
        this.firstLookup = firstLookup;
        this.longestLookup = longestLookup;
    }

    /** The participant id. */
    public String participant() {
        return resource.participant();
    }

    /** How many messages are worth working on at once: more would only wait for connections. */
    int usefulThreads() {
        return resource.capacity() + 8;
    }

    /** How many branches take work, running or not. */
    long working() {
        return live.values().stream()
                .filter(branch -> branch.work().isPresent() && branch.inDoubt().isEmpty())
                .count();
    }

    /** How many branches are prepared and wait for a decision. */
    long prepared() {
        return live.values().stream()
                .filter(branch -> branch.inDoubt().isPresent())
                .count();
    }

    /** How long the longest in doubt has been so, as far as this process knows; zero when none is. */
    public Duration longestInDoubt() {
        return live.values().stream()
                .flatMap(branch -> branch.inDoubt().stream())
                .map(LookupPace::age)
                .max(Duration::compareTo)
                .orElse(Duration.ZERO);
    }

    /** The branch if this instance has it in hand. */
    Optional<LiveBranch> find(TransactionId transaction) {
        return Optional.ofNullable(live.get(transaction));
    }

    /** All branches that this instance has in hand. */
    List<LiveBranch> all() {
        return List.copyOf(live.values());
    }

    /**
     * Begins a unit of work, when the one that runs in the branch has ended.
     *
     * @param start makes the unit that the role has granted, on what the branch is in the resource
     * @throws BranchRefusedException when the branch takes no work, or no time is left
     */
    <U extends LiveBranch.Unit> U begin(
            TransactionId transaction, LiveBranch.Terms terms, BiFunction<LiveBranch, ResourceBranch, U> start) {
        return onBranch(transaction, branch -> branch.begin(terms, start));
    }

    /**
     * Takes a message for this participant.
     *
     * @return completed when it is answered, with nothing when it is left without a reply
     */
    CompletableFuture<Optional<Reply>> receive(Message message) {
        return onBranch(message.transaction(), branch -> branch.receive(message));
    }

    /** Rolls the branch back, prepared or not: the caller knows that the transaction aborts. */
    public void abort(TransactionId transaction) {
        Optional<Reply> reply = receive(new Message.Abort(transaction, participant(), transaction.birthTerm()))
                .getNow(Optional.empty());
        if (reply.isEmpty()) {
            LOG.info("A branch could not be rolled back at once and will be later: transaction={}", transaction);
        }
    }

    /** Returns why the branch of this transaction cannot commit, if that is known. */
    Optional<String> abortReason(TransactionId transaction) {
        return recentAborts.of(transaction);
    }

    /** The transactions whose branch the resource lists as prepared. */
    Set<TransactionId> listPrepared() {
        return Set.copyOf(resource.prepared());
    }

    /** Returns the branch of this transaction, taking it in hand if necessary. */
    LiveBranch takeInHand(TransactionId transaction) {
        return live.computeIfAbsent(transaction, this::unknown);
    }

    /** Tells the branches at or below a horizon. */
    void horizonAdvanced() {
        for (LiveBranch branch : all()) {
            if (ledger.isForgotten(branch.transaction())) {
                branch.tell(new BranchEvent.HorizonPassed());
            }
        }
    }

    /** The service ends: no new branches are taken from now on. Calls that join a branch still may. */
    void takeNoMore() {
        ending = true;
    }

    /** Whether no new branches are taken. */
    public boolean isEnding() {
        return ending;
    }

    /**
     * Does something with the branch of a transaction.
     *
     * @param work returns null when the branch has been dropped: it is done again with another object
     */
    private <T> T onBranch(TransactionId transaction, Function<LiveBranch, @Nullable T> work) {
        while (true) {
            T result = work.apply(live.computeIfAbsent(transaction, this::unknown));
            if (result != null) {
                return result;
            }
        }
    }

    private LiveBranch unknown(TransactionId transaction) {
        return new LiveBranch(
                ParticipantBranch.unknown(
                        transaction,
                        participant(),
                        ledger.isForgotten(transaction),
                        recentAborts.of(transaction).orElse(null)),
                resource.branch(transaction),
                new LiveBranch.Collaborators(
                        notices,
                        recentAborts,
                        peers,
                        new Callbacks(callbackThreads),
                        new LookupPace(firstLookup, longestLookup),
                        dropped -> live.remove(transaction, dropped)));
    }

    /** Waits for callbacks that run, and takes no more. */
    @Override
    public void close() {
        callbackThreads.close();
    }
}
