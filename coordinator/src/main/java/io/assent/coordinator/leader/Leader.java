package io.assent.coordinator.leader;

import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import java.security.SecureRandom;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leads one group for one Raft term. Routes each request, participant reply, applied record and timer to its
 * transaction, and has {@link TransactionDriver} execute the resulting step.
 *
 * <p>Confined to the group's event loop, except that any thread may read {@link #table}.
 */
final class Leader {

    private static final Logger LOG = LoggerFactory.getLogger(Leader.class);
    private static final int MAX_ADOPTIONS_PER_ITERATION = 256;

    private final Context context;
    private final TransactionTable table;
    private final AppendPipeline pipeline;
    private final Outbox outbox;
    private final TransactionDriver driver;
    private final ResponseWaiters waiters = new ResponseWaiters();
    private final NoteKeeper notes;
    private final Resolutions resolutions;
    private final RetentionCheck retention;
    private final ReplicaRegistration registration;
    private final SplittableRandom random = new SplittableRandom(new SecureRandom().nextLong());
    private final Iterator<OpenTransaction> transactionsToAdopt;
    private final StateResponses stateResponses;
    private final Protocols protocols;
    private final Handover handover;
    private final InstanceWatch instances;
    private final ContradictionRecorder contradictions;

    /** The collaborators and settings shared by the successive leaders of a group on this node. */
    record Context(
            int group,
            Log log,
            Delivery delivery,
            Function<LeaderAccess, CommitProtocol> paxosCommit,
            Mailbox mailbox,
            RuntimeSettings settings) {
        long now() {
            return settings.clock().millis();
        }

        long nanos() {
            return settings.clock().nanos();
        }
    }

    Leader(long term, Context context) {
        this.context = context;
        table = new TransactionTable(term, context.settings().limits());
        pipeline = new AppendPipeline(context.log(), term);
        outbox = new Outbox(context.delivery(), context.mailbox(), table);
        retention = new RetentionCheck(context.settings().limits(), state(), context.now());
        registration = new ReplicaRegistration(context.now());
        transactionsToAdopt = state().open().iterator();
        stateResponses = new StateResponses(
                new GroupReader(state(), table, context.settings().clock()));
        notes = new NoteKeeper(state(), table, pipeline);
        driver = new TransactionDriver(context, table, pipeline, outbox, waiters, notes);
        resolutions = driver.resolutions();
        protocols = driver.protocols();
        handover = new Handover(context, table, driver, this::begin);
        instances = new InstanceWatch(context, table, driver);
        contradictions = new ContradictionRecorder(context, table, pipeline, outbox);
        if (state().founded() == null) {
            initializeGroup();
        }
        if (state().version() < ClusterVersion.MINIMUM) {
            pipeline.add(new LogRecord.Version(ClusterVersion.MINIMUM));
        }
        driver.adoptUnconfirmedAborts();
    }

    private GroupState state() {
        return context.log().state();
    }

    /** Queues the record that initializes a new group. No transaction can begin until it has been applied. */
    private void initializeGroup() {
        SecureRandom secure = new SecureRandom();
        byte[] key = new byte[IncarnationKey.LENGTH];
        secure.nextBytes(key);
        long incarnation = secure.nextLong();
        pipeline.add(new LogRecord.Founded(
                incarnation == 0 ? 1 : incarnation,
                new IncarnationKey(key),
                0,
                context.settings().slots()));
    }

    TransactionTable table() {
        return table;
    }

    /** Returns the number of transactions whose outcome a caller is waiting for. */
    int awaitedTransactions() {
        return waiters.transactionCount();
    }

    InlineCommits inlineCommits() {
        return driver.inlineCommits();
    }

    Handover handover() {
        return handover;
    }

    /** Withdraws this leader's queued messages and completes its pending requests. The table is left unchanged. */
    void retire() {
        context.delivery().withdraw(outbox);
        driver.pauses().retire();
        driver.abandon();
        pipeline.abandon();
        protocols.retire();
        instances.retire();
        handover.releaseHeld();
        table.entries().forEach(TransactionEntry::abandon);
    }

    /**
     * Fires due timers, continues adopting earlier leaders' transactions, runs periodic work, and flushes the log
     * pipeline and the outbox.
     *
     * @return true if this leader has been deposed
     */
    boolean runIteration() {
        long now = context.now();
        for (TransactionEntry due = table.pollExpiredTimer(now); due != null; due = table.pollExpiredTimer(now)) {
            driver.advance(due, due.role().on(new CoordinatorEvent.TimerFired(outbox.collectVoteProblems(due)), now));
        }
        for (int i = 0; i < MAX_ADOPTIONS_PER_ITERATION && transactionsToAdopt.hasNext(); i++) {
            // The iterator may be stale, so look up the current state.
            TransactionId id = transactionsToAdopt.next().id();
            OpenTransaction open = state().open(id);
            if (open != null && id.birthTerm() < table.term() && table.getOrRecent(id) == null) {
                driver.adopt(open);
            }
        }
        if (now >= retention.nextCheckAt()) {
            List.copyOf(table.entries()).forEach(this::refreshStatus);
        }
        if (context.settings().capacity().isHeapShort()) {
            table.clearRecent();
        }
        driver.pauses().runDueTasks(now, handover.isServing());
        inlineCommits().sendOverdue(now);
        instances.runDueTasks(now);
        table.unconfirmedAborts().resendIfDue(outbox, now);
        notes.runDueTasks(now, context.nanos());
        protocols.runDueTasks(now);
        retention.pollRecord(now, state(), table, protocols).ifPresent(pipeline::add);
        registration.pollRecord(now, state(), context.log()).ifPresent(pipeline::add);
        handover.runDueTasks(now);
        sendHeartbeat(now);
        if (!driver.isDeposed()) {
            pipeline.flush(now);
            outbox.flush();
        }
        return driver.isDeposed();
    }

    /** Appends an empty entry if the log has been idle for a heartbeat interval, which keeps bounded reads fresh. */
    private void sendHeartbeat(long now) {
        if (now >= nextHeartbeatAt()) {
            pipeline.addBarrier(new CompletableFuture<>());
        }
    }

    private long nextHeartbeatAt() {
        long interval = context.settings().heartbeat().toMillis();
        return interval > 0 && pipeline.isIdle() && !context.log().isAlone()
                ? pipeline.lastFlush() + interval
                : Long.MAX_VALUE;
    }

    long millisUntilNextTask() {
        if (transactionsToAdopt.hasNext()) {
            return 0;
        }
        long now = context.now();
        long next = Math.min(nextHeartbeatAt(), Math.min(table.nextTimerAt(), retention.nextCheckAt()));
        next = Math.min(next, Math.min(protocols.nextTaskAt(), registration.nextCheckAt()));
        next = Math.min(next, Math.min(handover.nextCheckAt(), inlineCommits().nextDueAt()));
        next = Math.min(next, Math.min(instances.nextCheckAt(), driver.pauses().nextTaskAt()));
        return Math.max(0, Math.min(next - now, pipeline.millisUntilFlush(now)));
    }

    // Notifications from the log and from delivery

    void handle(Notification.OfBatch result) {
        AppendPipeline.Batch batch = pipeline.finish(result.batch());
        if (batch == null) {
            return;
        }
        switch (result) {
            case Notification.Rejected r -> pipeline.requeue(batch, false, context.now());
            case Notification.Unknown r -> pipeline.requeue(batch, true, context.now());
            case Notification.Applied applied -> {
                for (int i = 0; i < batch.records().size(); i++) {
                    handleApplied(batch.records().get(i), applied.results().get(i));
                    pipeline.completeWrite(batch.records().get(i), applied);
                }
                batch.barriers()
                        .forEach(barrier ->
                                barrier.complete(new LeaderResponse.Barrier(applied.index(), applied.term())));
            }
        }
    }

    private void handleApplied(LogRecord record, ApplyResult result) {
        if (record instanceof LogRecord.RowsChanged rows) {
            notes.onApplied(rows, result);
        }
        if (!(record instanceof LogRecord.OfTransaction ofTransaction)) {
            return;
        }
        TransactionEntry entry = table.findAffectedBy(ofTransaction);
        waiters.completeEnlistment(record, result, entry);
        if (entry != null) {
            resolutions.addToTimeline(record, result, entry);
            handleApplied(entry, ofTransaction, result);
            if (record instanceof LogRecord.HeuristicResolved && !table.contains(ofTransaction.transaction())) {
                context.settings().archive().add(entry.toView(), entry.timeline()::read);
            }
        }
        Request.Resolve resolveRequest = resolutions.complete(record, result);
        if (resolveRequest != null) {
            handle(resolveRequest);
        }
    }

    private void handleApplied(TransactionEntry entry, LogRecord.OfTransaction record, ApplyResult result) {
        CompletableFuture<LeaderResponse> beginResponse = entry.beginResponse();
        entry.setBeginResponse(null);
        OpenTransaction open = state().open(record.transaction());
        driver.advance(entry, stepOnState(entry.role(), new CoordinatorEvent.Applied(record, result, open)));
        if (beginResponse != null) {
            beginResponse.complete(stateResponses.forKeyedBegin(entry, result));
        }
    }

    void handle(Notification.OfTable notification) {
        switch (notification) {
            case Notification.Replied replied -> {
                TransactionEntry entry = table.get(replied.message().transaction());
                if (entry != null) {
                    driver.onReply(entry, replied.message(), replied.reply());
                    if (replied.reply() instanceof Reply.Expired) {
                        handleExpiredReply(entry, replied.message());
                    }
                } else {
                    driver.onLateReply(replied.message(), replied.reply());
                }
                contradictions.compareWithReply(replied.message(), replied.reply());
            }
            case Notification.Failed failed -> {
                TransactionId id = failed.message().transaction();
                TransactionEntry entry = table.contains(id)
                        ? table.get(id)
                        : table.unconfirmedAborts().get(id);
                if (entry != null) {
                    entry.recordAttempt(failed.message().branch(), failed.error());
                    entry.timeline().addRetry(context.now(), failed.message().branch(), failed.error());
                    notes.markStuck(entry);
                }
            }
            case Notification.CapacityAvailable available -> outbox.requeueBacklog(available.endpoint());
            case Notification.HandOver request -> handover.transferTo(request.eligible());
            case Notification.Callback callback -> callback.action().run();
        }
    }

    /**
     * Handles an EXPIRED reply. It is legitimate if the log has already finished the transaction. Otherwise the
     * participant has forgotten an unfinished transaction, which is logged as an error.
     */
    private void handleExpiredReply(TransactionEntry entry, Message message) {
        refreshStatus(entry);
        boolean unexpected = message instanceof Message.Prepare
                || message instanceof Message.PreCommit
                || message instanceof Message.Commit;
        if (unexpected
                && table.contains(message.transaction())
                && entry.setLastError(message.branch(), Transaction.FORGOTTEN_ERROR)) {
            LOG.error(
                    "A participant has forgotten an unfinished transaction: transaction={} branch={} phase={}",
                    message.transaction(),
                    message.branch(),
                    entry.role().phase());
        }
    }

    /**
     * Checks the applied state of a transaction whose participants are still being contacted. Records that an earlier
     * leader had in flight may have finished it already (L7).
     */
    private void refreshStatus(TransactionEntry entry) {
        CoordinatorRole role = entry.role();
        if (!isContactingParticipants(role.phase())) {
            return;
        }
        Step step = stepOnState(role, new CoordinatorEvent.StatusRead(state().read(role.id())));
        if (step.next().settled()) {
            outbox.withdraw(role);
            driver.advance(entry, step);
        }
    }

    private Step stepOnState(CoordinatorRole role, CoordinatorEvent event) {
        contradictions.compareWithState(role, event);
        return role.on(event, context.now());
    }

    private static boolean isContactingParticipants(Phase phase) {
        return phase == Phase.PRE_COMMITTING || phase == Phase.COMMITTING || phase == Phase.DELEGATED;
    }

    // Requests

    void handle(Request request) {
        switch (request) {
            case Request.Begin begin -> begin(begin);
            case Request.Barrier barrier -> pipeline.addBarrier(barrier.response());
            case Request.Acknowledge ack -> driver.acknowledge(ack.id(), ack.participant());
            case Request.ReportHeuristic report -> contradictions.report(report);
            case Request.ReportLateCommit report -> contradictions.report(report);
            case Request.Pause pause -> driver.pauses().begin(pause);
            case Request.EndPause end -> driver.pauses().end(end);
            case Request.Write write -> write(write);
            case Request.Settle settle -> {
                driver.recover(settle.id());
                settle.response().complete(LeaderResponse.Plain.LEADER_CHANGED);
            }
            case Request.Enlist early
            when !state().isReady() -> early.response().complete(LeaderResponse.Plain.LEADER_CHANGED);
            case Request.OfTransaction ofTransaction -> handle(ofTransaction);
        }
    }

    private void write(Request.Write request) {
        if (request.term() != table.term() || !state().isReady()) {
            request.response().complete(LeaderResponse.Plain.LEADER_CHANGED);
        } else if (!request.newWork() || !rejectIfOverloaded(request)) {
            pipeline.add(request.record(), request.response());
        }
    }

    private void begin(Request.Begin request) {
        if (!handover.admits(request)) {
            return;
        }
        Group.Begin begin = request.begin();
        LogRecord.Founded founded = state().founded();
        if (founded == null || !state().isReady()) {
            request.response().complete(LeaderResponse.Plain.LEADER_CHANGED);
            return;
        }
        String key = begin.key();
        GroupState.KeyedBegin earlier = key == null ? null : state().findByKey(key);
        if (earlier != null) {
            request.response().complete(respondToDuplicate(earlier, begin));
            return;
        }
        if (key != null && !state().ownsSlotOf(key)) {
            request.response().complete(LeaderResponse.Plain.SLOT_ELSEWHERE);
            return;
        }
        if (rejectIfOverloaded(request)) {
            return;
        }
        CommitProtocol protocol = protocols.of(begin.protocol());
        if (!protocol.isReady(() -> begin(request), request.response())) {
            return;
        }
        TransactionId id = TransactionId.issue(
                new TransactionId.Birth(
                        context.group(), founded.incarnation(), table.term(), table.issuedSequence() + 1),
                begin.protocol(),
                random.nextInt(),
                founded.key());
        long now = context.now();
        Group.RequestDigest digest = begin.digest();
        Origin origin = new Origin(
                id,
                table.term(),
                context.settings().intent(),
                now,
                now + begin.timeoutMillis(),
                key,
                digest == null ? null : digest.value());
        Step step = protocol.begin(origin);
        TransactionEntry entry = table.addIssued(
                step.next(), begin.description(), key == null ? null : request.response(), context.nanos());
        entry.timeline().add(now, Timeline.Type.BEGUN, null, null);
        driver.advance(entry, step);
        if (key == null) {
            request.response().complete(new LeaderResponse.Shown(entry.toView(), true));
        }
    }

    private LeaderResponse respondToDuplicate(GroupState.KeyedBegin earlier, Group.Begin begin) {
        boolean sameDigest = Objects.requireNonNull(begin.digest()).matches(earlier.digest());
        // The key's holder may be the only one who knows this transaction, so recover its outcome from the acceptors
        // here. A matching request that starts the recovery must be retried.
        boolean recovering =
                earlier.transaction().group() == context.group() && driver.recover(earlier.transaction()) != null;
        return sameDigest && recovering
                ? LeaderResponse.Plain.LEADER_CHANGED
                : stateResponses.forDuplicateBegin(earlier.transaction(), sameDigest);
    }

    /** Rejects a request for a new transaction if a limit is reached or a resource is short, and then returns true. */
    private boolean rejectIfOverloaded(Request request) {
        RuntimeLimits limits = context.settings().limits();
        LeaderResponse rejection =
                table.size() >= limits.openTransactions() || pipeline.pendingCount() >= limits.pendingRecords()
                        ? LeaderResponse.Plain.OVERLOADED
                        : context.settings().capacity().admit(context.group()).orElse(null);
        if (rejection != null) {
            request.response().complete(rejection);
        }
        return rejection != null;
    }

    private void handle(Request.OfTransaction request) {
        if (request instanceof Request.Resolve resolve
                && (resolutions.rejectIfResolved(resolve) || resolutions.confirmRollback(resolve))) {
            return;
        }
        if (!request.reportedBranches().isEmpty()) {
            // The callback runs on the event loop, which completes the response. It is skipped if the caller cancels.
            var _ = request.response().thenAccept(response -> {
                if (response instanceof LeaderResponse.Shown shown
                        && shown.transaction().outcome() == Outcome.ABORTED) {
                    outbox.abortUnenlisted(request.reportedBranches(), shown.transaction());
                }
            });
        }
        TransactionEntry entry = table.get(request.id());
        OpenTransaction open = entry == null ? state().open(request.id()) : null;
        if (open != null) {
            // A transaction that this leader has finished remains open in the log only for a heuristic outcome.
            TransactionEntry ended = table.recent(request.id());
            entry = ended == null ? driver.adopt(open) : ended;
        }
        if (entry == null && !(request instanceof Request.Enlist)) {
            entry = driver.recover(request.id());
        }
        if (entry == null) {
            request.response().complete(stateResponses.forRequest(request));
        } else if (handover.redirects(entry, request)) {
            request.response().complete(LeaderResponse.Plain.LEADER_CHANGED);
        } else if (request instanceof Request.Enlist
                && pipeline.pendingCount() >= context.settings().limits().pendingRecords()) {
            request.response().complete(LeaderResponse.Plain.OVERLOADED);
        } else {
            driver.accept(entry, request);
        }
    }
}
