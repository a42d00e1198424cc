package io.assent.coordinator.leader;

import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.MemberVote;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.state.OutcomeReader;
import io.assent.protocol.state.OutcomeReader.Status;
import io.assent.protocol.state.TransactionStatus;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves reads of a group's transactions on any thread. Consults the leader's table first, if this node is the leader,
 * and then the applied state (rules U1 to U5).
 *
 * <p>Reads take no locks and no snapshot. In a listing, a transaction that progresses concurrently may therefore appear
 * in an earlier state, or twice.
 */
record GroupReader(GroupState state, @Nullable TransactionTable table, SteadyClock clock) {

    /** The number of finished transactions that a search reads from their notes. The histories have the older ones. */
    private static final int MAX_LISTED_NOTES = 10_000;

    /** Returns this node's view of a transaction, or null if it has none. */
    @Nullable
    Transaction show(TransactionId id) {
        TransactionEntry entry = table == null ? null : table.get(id);
        if (entry != null) {
            return entry.beginResponse() == null ? entry.toView() : null;
        }
        TransactionStatus status = state.read(id);
        TransactionEntry recent = table == null ? null : table.recent(id);
        if (recent != null && !(status instanceof TransactionStatus.Expired)) {
            return recent.toView();
        }
        if (status instanceof TransactionStatus.Open open) {
            return notes().complete(Transaction.of(open.transaction()));
        }
        return finished(id).map(notes()::complete).orElse(null);
    }

    /** Returns the view that a transaction's outcome alone gives, if it has one. */
    private Optional<Transaction> finished(TransactionId id) {
        OutcomeReader.Result outcome = OutcomeReader.read(state, table, id);
        return switch (outcome.status()) {
            case COMMITTED, ABORTED -> Optional.of(Transaction.finished(id, outcome));
            case PENDING, EXPIRED, NEVER_ISSUED -> Optional.empty();
        };
    }

    private NoteRows notes() {
        return new NoteRows(state.rows());
    }

    /** Returns the timeline that this leader has recorded for a transaction, or {@link Timeline#NONE}. */
    Timeline timeline(TransactionId id) {
        TransactionEntry entry = table == null ? null : table.getOrRecent(id);
        return entry == null || entry.beginResponse() != null
                ? Timeline.NONE
                : entry.timeline().read();
    }

    OutcomeReader.Result outcome(TransactionId id) {
        TransactionEntry entry = table == null ? null : table.get(id);
        Outcome outcome = entry == null ? null : entry.role().outcome();
        if (entry == null || outcome == null) {
            return OutcomeReader.read(state, table, id);
        }
        return outcome == Outcome.COMMITTED
                ? new OutcomeReader.Result(
                        Status.COMMITTED, null, MemberVote.of(entry.role().members()))
                : new OutcomeReader.Result(Status.ABORTED, entry.role().reason(), List.of());
    }

    /** Streams the unfinished transactions, and the aborted ones whose branches may still hold locks. */
    Stream<ListedTransaction> open() {
        TransactionTable leaderTable = table;
        if (leaderTable == null) {
            return state.open().stream().map(open -> toListed(open, false));
        }
        Stream<ListedTransaction> active = leaderTable.entries().stream()
                .filter(entry -> entry.beginResponse() == null)
                .map(entry -> toListed(entry, () -> Situation.of(entry, phaseStartMillis(entry))));
        // Open in the log but not in the table: either not adopted yet, or finished except for a heuristic outcome.
        Stream<ListedTransaction> others = state.open().stream()
                .filter(open -> !leaderTable.contains(open.id()))
                .map(open -> {
                    TransactionEntry ended = leaderTable.recent(open.id());
                    return ended == null
                            ? toListed(open, true)
                            : toListed(ended, () -> Situation.ended(ended.toView(), open.heuristics()));
                });
        Stream<ListedTransaction> unconfirmed = leaderTable.unconfirmedAborts().entries().stream()
                .map(entry -> toListed(entry, () -> Situation.ofUnconfirmedAbort(entry.toView())));
        return Stream.concat(Stream.concat(active, others), unconfirmed);
    }

    /** Streams the finished transactions that the leader still holds, and then those that have a retained note. */
    Stream<ListedTransaction> ended() {
        TransactionTable leaderTable = table;
        if (leaderTable == null) {
            return Stream.empty();
        }
        Stream<ListedTransaction> noted = notes().retained(MAX_LISTED_NOTES)
                .map(NoteRows.Stored::note)
                .filter(note -> leaderTable.getOrRecent(note.id()) == null && state.open(note.id()) == null)
                .flatMap(note -> finished(note.id()).map(note::addTo).stream())
                .map(view -> toListed(view, () -> Situation.ended(view, List.of())));
        return Stream.concat(
                leaderTable.recent().map(entry -> toListed(entry, () -> Situation.ended(entry.toView(), List.of()))),
                noted);
    }

    private long phaseStartMillis(TransactionEntry entry) {
        return clock.millis() - TimeUnit.NANOSECONDS.toMillis(clock.nanos() - entry.phaseSince());
    }

    private static ListedTransaction toListed(TransactionEntry entry, Supplier<Situation> situation) {
        return new ListedTransaction(entry.role().id(), entry.bornAt(), situation);
    }

    private ListedTransaction toListed(OpenTransaction open, boolean leaderTable) {
        Transaction view = notes().complete(Transaction.of(open));
        return toListed(view, () -> Situation.of(open, view, leaderTable));
    }

    private static ListedTransaction toListed(Transaction view, Supplier<Situation> situation) {
        return new ListedTransaction(
                view.id(), ListedTransaction.bornAt(view.createdAt(), view.decidedAt()), situation);
    }
}
