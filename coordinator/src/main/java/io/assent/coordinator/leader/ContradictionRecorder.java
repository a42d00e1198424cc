package io.assent.coordinator.leader;

import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.OutcomeComparison;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.HeuristicOutcome;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.state.TransactionStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the contradictions that reach a leader (rules L14, L15 and L18).
 *
 * <p>A role logs a heuristic outcome only if it is the reply for which the role is waiting. This class logs all others,
 * such as that of a transaction that the leader has finished or only presumes aborted. It works in steps: each one waits
 * for the records in flight, reads the state, and writes the record that is still missing.
 *
 * <p>Confined to the group's event loop.
 */
final class ContradictionRecorder {

    /** A report needs at most two records. The other steps allow for a barrier that overtakes one of them. */
    private static final int MAX_STEPS = 8;

    private static final int MAX_HEURISTICS_PER_TRANSACTION = 100;

    private static final Logger LOG = LoggerFactory.getLogger(ContradictionRecorder.class);

    private final Leader.Context context;
    private final TransactionTable table;
    private final AppendPipeline pipeline;
    private final Outbox outbox;

    ContradictionRecorder(Leader.Context context, TransactionTable table, AppendPipeline pipeline, Outbox outbox) {
        this.context = context;
        this.table = table;
        this.pipeline = pipeline;
        this.outbox = outbox;
    }

    /** Records it if the event shows another outcome in the replicated state than the role has. */
    void compareWithState(CoordinatorRole role, CoordinatorEvent event) {
        Outcome stored = OutcomeComparison.oppositeInState(role, event);
        if (stored != null) {
            context.settings()
                    .contradictions()
                    .add(role.id(), "The leader has reported " + role.outcome() + ", but the log has " + stored + ".");
        }
    }

    /** Records the heuristic outcome that a reply shows, if any. The role must have received the reply first. */
    void compareWithReply(Message sent, Reply reply) {
        HeuristicKind kind = OutcomeComparison.heuristicIn(sent, reply, () -> outcomeOf(sent.transaction()));
        if (kind != null) {
            report(new Request.ReportHeuristic(
                    new LogRecord.HeuristicReported(sent.transaction(), sent.branch(), kind),
                    new CompletableFuture<>()));
        }
    }

    /** Stores a heuristic outcome, and responds once it is applied. */
    void report(Request.ReportHeuristic request) {
        LogRecord.HeuristicReported record = request.record();
        Outcome outcome = outcomeOf(record.transaction());
        if (outcome != null && !isStored(record)) {
            LOG.error(
                    "A branch has a heuristic outcome. See \"A branch needs manual intervention\" in the runbook:"
                            + " transaction={} branch={} heuristic={} outcome={}",
                    record.transaction(),
                    record.participant(),
                    record.kind(),
                    outcome);
        }
        awaitLog(request, MAX_STEPS);
    }

    /** Stores a heuristic outcome if an operator has resolved the branch. The barrier confirms that none is unknown. */
    void report(Request.ReportLateCommit request) {
        CompletableFuture<LeaderResponse> barrier = new CompletableFuture<>();
        var _ = barrier.thenAccept(result -> {
            if (result instanceof LeaderResponse.Barrier) {
                compareWithResolution(request, result);
            } else {
                request.response().complete(result);
            }
        });
        pipeline.addBarrier(barrier);
    }

    private void compareWithResolution(Request.ReportLateCommit request, LeaderResponse done) {
        TransactionId id = request.id();
        String participant = request.participant();
        Transaction view = reader().show(id);
        if (view == null || !lacksLateCommit(view, participant)) {
            warnIfExpired(id, participant);
            request.response().complete(done);
        } else if (state().waitsFor(id, participant)) {
            // The resolution's last record would resolve this heuristic outcome too, so the request must be repeated.
            request.response().complete(LeaderResponse.Plain.LEADER_CHANGED);
        } else {
            LOG.error(
                    "A branch has committed after an operator resolved it. See \"A branch needs manual intervention\""
                            + " in the runbook: transaction={} branch={}",
                    id,
                    participant);
            pipeline.add(new LogRecord.HeuristicReported(id, participant, HeuristicKind.COMMIT));
            report(request); // Responds once the record is applied.
        }
    }

    /** Returns whether the branch is resolved, and its own commit has not been recorded before. */
    private boolean lacksLateCommit(Transaction view, String participant) {
        return view.outcome() == Outcome.COMMITTED
                && view.resolutionOf(participant).isPresent()
                && Stream.concat(view.heuristics().stream(), storedHeuristics(view.id()).stream())
                        .noneMatch(known ->
                                known.participant().equals(participant) && known.kind() == HeuristicKind.COMMIT);
    }

    /** A resolution expires with its transaction, after which only three-phase commit can still commit the branch. */
    private void warnIfExpired(TransactionId id, String participant) {
        if (id.protocol().preCommits()
                && state().isOfThisIncarnation(id)
                && state().read(id) instanceof TransactionStatus.Expired) {
            context.settings()
                    .contradictions()
                    .add(
                            id,
                            participant + " reports a late commit of a transaction that has expired. If the audit log"
                                    + " has a resolution of that branch, its work may have been applied twice.");
        }
    }

    private void awaitLog(Request.ReportHeuristic request, int stepsLeft) {
        CompletableFuture<LeaderResponse> barrier = new CompletableFuture<>();
        // The event loop completes the barrier, and so runs this callback.
        var _ = barrier.thenAccept(result -> {
            if (result instanceof LeaderResponse.Barrier && writeNextRecord(request.record(), stepsLeft)) {
                awaitLog(request, stepsLeft - 1);
            } else {
                request.response().complete(result);
            }
        });
        pipeline.addBarrier(barrier);
    }

    /** Returns false if nothing is left to do, because the report is stored or the log cannot store it. */
    private boolean writeNextRecord(LogRecord.HeuristicReported record, int stepsLeft) {
        if (isStored(record)) {
            return false;
        }
        TransactionId id = record.transaction();
        Outcome outcome = outcomeOf(id);
        if (outcome == null || stepsLeft == 0 || storedHeuristics(id).size() >= MAX_HEURISTICS_PER_TRANSACTION) {
            context.settings()
                    .contradictions()
                    .add(
                            id,
                            record.participant() + " reports the heuristic outcome " + record.kind()
                                    + ", which the log cannot store. The transaction's outcome is "
                                    + (outcome == null ? "undecided or has expired." : outcome + "."));
            return false;
        }
        if (!id.protocol().asksAcceptors() || !(state().read(id) instanceof TransactionStatus.Absent)) {
            stopSendingTo(id, record.participant());
            pipeline.add(record);
        } else if (outcome == Outcome.ABORTED) {
            // HEURISTIC applies only after LEARNED, which an abort without a ballot never gets otherwise (Q3).
            pipeline.add(new LogRecord.Learned(id, List.of(), Outcome.ABORTED, context.now()));
        }
        return true;
    }

    private void stopSendingTo(TransactionId id, String participant) {
        TransactionEntry entry = table.get(id);
        if (entry != null) {
            outbox.withdraw(entry.role(), participant::equals);
        }
        TransactionEntry unconfirmed = table.unconfirmedAborts().get(id);
        if (unconfirmed != null) {
            table.unconfirmedAborts().confirm(unconfirmed, participant);
        }
    }

    /** Returns whether the state has a heuristic outcome of the branch, or this leader remembers its resolution. */
    private boolean isStored(LogRecord.HeuristicReported record) {
        TransactionEntry entry = table.getOrRecent(record.transaction());
        boolean resolved = entry != null
                && entry.role().progress().heuristics().stream()
                        .anyMatch(
                                known -> known.resolved() && known.participant().equals(record.participant()));
        return resolved
                || storedHeuristics(record.transaction()).stream()
                        .anyMatch(known -> known.participant().equals(record.participant()));
    }

    private List<HeuristicOutcome> storedHeuristics(TransactionId id) {
        OpenTransaction open = state().open(id);
        return open == null ? List.of() : open.heuristics();
    }

    private @Nullable Outcome outcomeOf(TransactionId id) {
        TransactionEntry entry = table.get(id);
        if (entry != null) {
            return entry.role().outcome();
        }
        return switch (reader().outcome(id).status()) {
            case COMMITTED -> Outcome.COMMITTED;
            case ABORTED -> Outcome.ABORTED;
            case PENDING, EXPIRED, NEVER_ISSUED -> null;
        };
    }

    private GroupReader reader() {
        return new GroupReader(state(), table, context.settings().clock());
    }

    private GroupState state() {
        return context.log().state();
    }
}
