package io.assent.coordinator.leader;

import io.assent.protocol.RequestRefusal;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.OpenTransaction;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Executes the steps of a leader's transactions: updates their state, queues the resulting records and messages, sets
 * timers and completes waiting requests.
 *
 * <p>Confined to the group's event loop.
 */
final class TransactionDriver {

    /** Logs under the name of {@link Leader}, which is where operators expect these lines. */
    private static final Logger LOG = LoggerFactory.getLogger(Leader.class);

    private final Leader.Context context;
    private final TransactionTable table;
    private final AppendPipeline pipeline;
    private final Outbox outbox;
    private final ResponseWaiters waiters;
    private final NoteKeeper notes;
    private final Resolutions resolutions;
    private final Protocols protocols;
    private final InlineCommits inlineCommits;
    private final PauseDriver pauses;
    private boolean deposed;

    TransactionDriver(
            Leader.Context context,
            TransactionTable table,
            AppendPipeline pipeline,
            Outbox outbox,
            ResponseWaiters waiters,
            NoteKeeper notes) {
        this.context = context;
        this.table = table;
        this.pipeline = pipeline;
        this.outbox = outbox;
        this.waiters = waiters;
        this.notes = notes;
        resolutions = new Resolutions(context, table, pipeline, notes);
        inlineCommits = new InlineCommits(outbox);
        pauses = new PauseDriver(context, table, this, pipeline);
        protocols = new Protocols(context.paxosCommit().apply(new LeaderAccess(this, table, context, pipeline)));
    }

    InlineCommits inlineCommits() {
        return inlineCommits;
    }

    Resolutions resolutions() {
        return resolutions;
    }

    PauseDriver pauses() {
        return pauses;
    }

    Protocols protocols() {
        return protocols;
    }

    /** Returns whether a step has revealed that this leader has been deposed. */
    boolean isDeposed() {
        return deposed;
    }

    /** Completes all waiting requests with {@code LEADER_CHANGED}. */
    void abandon() {
        waiters.abandon();
        resolutions.abandon();
    }

    /** Applies a request to its transaction, and responds either immediately or once the request has taken effect. */
    void accept(TransactionEntry entry, Request.OfTransaction request) {
        Step step = entry.role().on(request.event(), context.now());
        boolean isNew = request instanceof Request.Enlist
                && step.next().members().size() > entry.role().members().size();
        RequestRefusal rejection = step.rejection();
        if (rejection == RequestRefusal.ADOPTING || pauses.holds(entry, step)) {
            entry.defer(request);
        } else if (rejection != null) {
            request.response().complete(new LeaderResponse.Rejected(rejection, entry.toView()));
        } else if (isNew
                && request instanceof Request.Enlist enlist
                && step.next().members().size() > enlist.maxBranches()) {
            request.response().complete(LeaderResponse.Plain.TOO_MANY_BRANCHES);
        } else if (request instanceof Request.Resolve resolve && !step.append().isEmpty()) {
            outbox.withdraw(entry.role(), resolve.event().participant()::equals);
            resolutions.await(entry, step.append().getFirst(), resolve);
            applyStep(entry, step); // No timeline events yet: the resolution is recorded once it is applied.
            pipeline.markAwaited();
        } else {
            if (request instanceof Request.Release) {
                entry.markReleased();
            } else if (request instanceof Request.Commit commit) {
                inlineCommits.onRequest(entry, commit);
                readdress(entry.role(), step.next());
            }
            advance(entry, step);
            Group.Await await = request.await();
            if (await != null) {
                waiters.await(request.id(), await, request.response());
                waiters.completeReached(entry);
            } else if (step.append().isEmpty()) {
                request.response().complete(new LeaderResponse.Shown(entry.toView(), isNew));
            } else {
                waiters.await(step.append().getFirst(), isNew, request.response());
                pipeline.markAwaited();
            }
        }
    }

    /** Applies a transaction's deferred requests in their order. Those that must still wait are deferred again. */
    void acceptDeferred(TransactionEntry entry) {
        List<Request.OfTransaction> deferred = new ArrayList<>(entry.deferred());
        entry.deferred().clear();
        for (Request.OfTransaction request : deferred) {
            // Another operator's resolution may have been deferred too.
            if (!(request instanceof Request.Resolve resolve && resolutions.rejectIfResolved(resolve))) {
                accept(entry, request);
            }
        }
    }

    /** Queues an outcome again for each member whose fallback endpoint a repeated commit request has supplied. */
    private void readdress(CoordinatorRole before, CoordinatorRole next) {
        if (before.outcome() == null) {
            return;
        }
        for (Message message : next.pendingMessages()) {
            if (!before.member(message.branch()).equals(next.member(message.branch()))) {
                outbox.add(next, message);
            }
        }
    }

    /** Applies an initiator's acknowledgement as the reply to the COMMIT that its branch is owed, if there is one. */
    void acknowledge(TransactionId id, String participant) {
        TransactionEntry entry = table.get(id);
        if (entry == null) {
            return;
        }
        for (Message message : entry.role().pendingMessages()) {
            if (message instanceof Message.Commit && message.branch().equals(participant)) {
                outbox.withdraw(entry.role(), participant::equals);
                onReply(entry, message, new Reply.Acknowledged(id, participant));
            }
        }
    }

    /** Applies a branch's reply to a message. */
    void onReply(TransactionEntry entry, Message message, Reply reply) {
        entry.recordAttempt(message.branch(), null);
        advance(entry, entry.role().on(new CoordinatorEvent.Replied(message, reply), context.now()));
    }

    /** Applies a reply about a transaction that has left the table, and may still wait for a rollback. */
    void onLateReply(Message message, Reply reply) {
        TransactionEntry confirmed = table.unconfirmedAborts().onReply(message, reply, context.now());
        if (confirmed != null) {
            notes.update(confirmed);
        }
    }

    /** Adopts a transaction that an earlier leader left open in the log. */
    TransactionEntry adopt(OpenTransaction open) {
        long deadline = open.isTerminal() ? open.deadline() : open.deadlineAt(context.now());
        Step step = protocols.of(open.id().protocol()).adopt(open, origin(open.id(), open.createdAt(), deadline));
        return registerAdopted(inherit(step.next()), step, open.phase().name());
    }

    /** Creates the entry of another leader's transaction, with the details of its note. */
    private TransactionEntry inherit(CoordinatorRole role) {
        TransactionEntry entry = new TransactionEntry(role, Transaction.Description.NONE, context.nanos());
        NoteRows.Stored stored = notes.rows().find(role.id());
        if (stored != null) {
            entry.inherit(stored.note());
            entry.setNote(stored);
        }
        return entry;
    }

    /**
     * Continues to report and to abort the branches whose rollbacks an earlier leader was waiting for. The oldest
     * come first, because only they fit if there are too many.
     */
    void adoptUnconfirmedAborts() {
        notes.rows().unconfirmed(Integer.MAX_VALUE).toList().reversed().forEach(stored -> {
            TransactionNote note = stored.note();
            OpenTransaction open = context.log().state().open(note.id());
            TransactionEntry entry =
                    inherit(UnconfirmedAborts.roleOf(note, open, origin(note.id(), note.createdAt(), note.deadline())));
            table.addAborted(entry);
            notes.update(entry);
        });
    }

    /**
     * Starts recovering a transaction that an earlier leader may have left without a log record. Returns null if there
     * is nothing to recover, the transaction is already in the table, or recovery cannot start now.
     */
    @Nullable
    TransactionEntry recover(TransactionId id) {
        boolean admissible = !table.contains(id)
                && table.size() < context.settings().limits().openTransactions();
        Step step = admissible ? protocols.of(id.protocol()).recover(origin(id, 0, context.now())) : null;
        return step == null ? null : registerAdopted(inherit(step.next()), step, "UNKNOWN");
    }

    private Origin origin(TransactionId id, long createdAt, long deadline) {
        return new Origin(id, table.term(), context.settings().intent(), createdAt, deadline, null, null);
    }

    private TransactionEntry registerAdopted(TransactionEntry entry, Step step, String loggedPhase) {
        TransactionId id = step.next().id();
        table.addAdopted(entry);
        entry.timeline().add(context.now(), Timeline.Type.ADOPTED, null, loggedPhase);
        advance(entry, step);
        context.settings().observer().adopted(entry.toView());
        MDC.put("transaction", id.toString());
        LOG.info(
                "Adopted transaction={} group={} birthTerm={} term={} phase={}",
                id,
                context.group(),
                id.birthTerm(),
                table.term(),
                loggedPhase);
        MDC.remove("transaction");
        return entry;
    }

    /** Executes a step, records it in the timeline and publishes the new events. */
    void advance(TransactionEntry entry, Step step) {
        TimelineRecorder.recordStep(entry.timeline(), entry.role(), step, context.now());
        applyStep(entry, step);
        entry.publishEvents(context.settings().live());
    }

    private void applyStep(TransactionEntry entry, Step step) {
        Phase before = entry.role().phase();
        CoordinatorRole next = step.next();
        entry.setRole(next, context.now());
        if (!step.append().isEmpty()) {
            notes.beforeAppend(entry);
            step.append().forEach(pipeline::add);
        } else if (!next.settled() || !table.contains(next.id())) {
            notes.update(entry); // Otherwise the eviction does that.
        }
        step.send().forEach(message -> inlineCommits.send(entry, message, context.now()));
        protocols.of(next.id().protocol()).sendRequests(next.id(), step.requests());
        if (next.phase() == Phase.DEPOSED) {
            deposed = true;
            return;
        }
        table.updateTimer(entry, before, context.now());
        if (next.phase() == Phase.COMMITTED || next.phase() == Phase.ABORTED) {
            entry.markCompleted(context.now());
        }
        if (next.phase() != before) {
            recordDurations(entry, before);
            waiters.completeReached(entry);
        }
        inlineCommits.afterStep(entry, context.nanos());
        if (next.phase() != Phase.ADOPTING && !entry.deferred().isEmpty()) {
            acceptDeferred(entry);
        }
        if (entry.role().settled() && table.contains(next.id())) {
            evict(entry);
        }
    }

    private void recordDurations(TransactionEntry entry, Phase left) {
        Observer observer = context.settings().observer();
        long now = inlineCommits.endOfPhase(entry.role().id(), context.nanos());
        observer.left(left, entry.restartPhaseTimer(now));
        if (left == Phase.ACTIVE) {
            entry.startCommitTimer(now);
        }
        if (entry.role().phase() == Phase.COMMITTED) {
            observer.committed(now - entry.requestedAt());
        }
    }

    private void evict(TransactionEntry entry) {
        waiters.completeReached(entry);
        waiters.drop(entry);
        inlineCommits.end(entry.role().id());
        table.remove(entry);
        if (table.unconfirmedAborts().get(entry.role().id()) != null) {
            entry.markStuck();
        }
        notes.update(entry);
        if (entry.role().outcome() != null && !entry.isUnusedLease()) {
            Transaction ended = entry.toView();
            context.settings().observer().ended(ended);
            context.settings().archive().add(ended, entry.timeline()::read);
        }
    }
}
