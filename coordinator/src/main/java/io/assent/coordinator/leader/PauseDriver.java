package io.assent.coordinator.leader;

import io.assent.coordinator.leader.LeaderResponse.BrokenPause;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.pause.PauseQueue;
import io.assent.protocol.pause.PauseRefusal;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.OpenTransaction;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Connects a leader's {@link PauseQueue} to its requests, its transactions and its log (section 9 of the rules).
 *
 * <p>Confined to the group's event loop.
 */
final class PauseDriver implements PauseQueue.Host {

    /** The detail of the event that records a held commit request. */
    static final String HELD = "Held by a commit pause";

    /** Limits the search for a participant's ID, which runs on the event loop. */
    private static final int MAX_RECENT = 2_000;

    /** The number of ended pauses whose readers can still learn why. */
    private static final int MAX_ENDINGS = 1_000;

    private final Leader.Context context;
    private final TransactionTable table;
    private final TransactionDriver driver;
    private final AppendPipeline pipeline;
    private final PauseQueue queue;
    private final CommitInquiries inquiries;

    /** The transactions whose commit requests the current pause has deferred. */
    private final Set<TransactionEntry> held = new LinkedHashSet<>();

    /** The causes that have ended the latest confirmed pauses, by key. */
    private final SequencedMap<Long, BrokenPause> endings = new LinkedHashMap<>();

    private long confirmedKey;
    private boolean steppingDown;
    private long nextTaskAt = Long.MAX_VALUE;

    PauseDriver(Leader.Context context, TransactionTable table, TransactionDriver driver, AppendPipeline pipeline) {
        this.context = context;
        this.table = table;
        this.driver = driver;
        this.pipeline = pipeline;
        queue = new PauseQueue(table, this);
        inquiries = new CommitInquiries(context, table);
    }

    void begin(Request.Pause request) {
        Group.Pause pause = request.pause();
        long ticket = ThreadLocalRandom.current().nextLong();
        queue.add(
                new PauseQueue.Request(
                        pause.key(),
                        ticket,
                        pause.scope(),
                        pause.limit().toMillis(),
                        pause.maxWait().toMillis(),
                        pause.timeLeft().toMillis(),
                        refusal -> request.response().complete(toResponse(refusal, pause.key(), ticket))),
                context.now());
    }

    private LeaderResponse toResponse(@Nullable PauseRefusal refusal, long key, long ticket) {
        if (refusal == null) {
            confirmedKey = key;
            return new LeaderResponse.Paused(ticket, queue.timeLeft(context.now()));
        }
        return refusal == PauseRefusal.Plain.STEPPING_DOWN
                ? LeaderResponse.Plain.LEADER_CHANGED
                : new LeaderResponse.NotPaused(refusal);
    }

    /** Resumes commits at once, and responds when the log has shown that no later leader was committing (C5). */
    void end(Request.EndPause request) {
        OptionalLong ticket = queue.end(request.key(), context.now());
        LeaderResponse broken = BrokenPause.LEADER_REPLACED;
        if (ticket.isEmpty()) {
            request.response().complete(endings.getOrDefault(request.key(), BrokenPause.LEADER_REPLACED));
            return;
        }
        CompletableFuture<LeaderResponse> barrier = new CompletableFuture<>();
        var _ = barrier.thenAccept(result -> {
            boolean sameTerm = result instanceof LeaderResponse.Barrier applied && applied.term() == table.term();
            request.response().complete(sameTerm ? new LeaderResponse.Paused(ticket.getAsLong(), 0) : broken);
        });
        pipeline.addBarrier(barrier);
    }

    /** Returns whether the request that has caused this step must be deferred until the pause ends, and notes that. */
    boolean holds(TransactionEntry entry, Step step) {
        boolean holds = queue.holds(entry.role(), step.next());
        if (holds && held.add(entry)) {
            entry.markHeld(context.nanos());
            entry.timeline().add(context.now(), Timeline.Type.COMMIT_ASKED, null, HELD);
            entry.publishEvents(context.settings().live());
        }
        return holds;
    }

    /**
     * Advances the pauses.
     *
     * @param serving false during a handover, which must not wait for held transactions and would end the pause anyway
     */
    void runDueTasks(long now, boolean serving) {
        steppingDown = !serving;
        if (steppingDown) {
            queue.stepDown(now);
        }
        nextTaskAt = queue.advance(now);
        if (queue.isDraining()) {
            driver.inlineCommits().sendAll();
        }
        if (queue.awaitsFloor()) {
            driver.protocols().of(Protocol.PAXOS_COMMIT).settleEarlierTerms();
        }
    }

    long nextTaskAt() {
        return nextTaskAt;
    }

    /** Ends all pauses without applying the held requests, which go to the next leader. */
    void retire() {
        held.clear();
        queue.stepDown(context.now());
    }

    @Override
    public GroupState state() {
        return context.log().state();
    }

    @Override
    public @Nullable CoordinatorRole role(TransactionId id) {
        TransactionEntry entry = table.get(id);
        return entry == null ? null : entry.role();
    }

    @Override
    public Stream<CoordinatorRole> recent() {
        return table.recent().limit(MAX_RECENT).map(TransactionEntry::role);
    }

    @Override
    public long millisInCommit(TransactionId id) {
        TransactionEntry entry = table.get(id);
        return entry == null ? 0 : TimeUnit.NANOSECONDS.toMillis(context.nanos() - entry.commitSince());
    }

    @Override
    public Set<String> proven(TransactionId id) {
        TransactionEntry entry = table.get(id);
        return entry == null ? Set.of() : entry.proven();
    }

    @Override
    public boolean inquire(Map<TransactionId, List<Member>> members) {
        return inquiries.ask(members);
    }

    @Override
    public void adopt(OpenTransaction open) {
        driver.adopt(open);
    }

    @Override
    public void resume(PauseQueue.Ending ending, long millis) {
        context.settings().observer().paused(ending, millis);
        if (ending != PauseQueue.Ending.REFUSED && !steppingDown) {
            endings.put(
                    confirmedKey,
                    ending == PauseQueue.Ending.ENDED ? BrokenPause.ALREADY_ENDED : BrokenPause.LIMIT_REACHED);
            if (endings.size() > MAX_ENDINGS) {
                endings.pollFirstEntry();
            }
        }
        List<TransactionEntry> entries = List.copyOf(held);
        held.clear();
        entries.forEach(driver::acceptDeferred);
    }
}
