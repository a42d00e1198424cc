package io.assent.coordinator.leader;

import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.MemberVote;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.state.OutcomeReader;
import io.assent.protocol.state.OutcomeReader.Status;
import io.assent.protocol.state.TransactionStatus;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads on any thread: the leader's table where this node leads, then the applied state (rules U1 to U5). Nothing is
 * copied and nothing locked, so in a listing a transaction that goes on meanwhile may be seen as it was, or twice.
 */
record GroupReader(GroupState state, @Nullable TransactionTable table, SteadyClock clock) {
    /** The transaction as this node can show it, or null. */
    @Nullable
    Transaction show(TransactionId id) {
        TransactionTable.Entry entry = table == null ? null : table.get(id);
        if (entry != null) {
            return entry.begun() == null ? entry.show() : null;
        }
        TransactionStatus standing = state.read(id);
        TransactionTable.Entry recent = table == null ? null : table.recent(id);
        if (recent != null && !(standing instanceof TransactionStatus.Expired)) {
            return recent.show();
        }
        if (standing instanceof TransactionStatus.Open open) {
            return Transaction.of(open.transaction());
        }
        OutcomeReader.Answer answer = OutcomeReader.read(state, table, id);
        return switch (answer.status()) {
            case COMMITTED, ABORTED -> Transaction.finished(id, answer);
            case PENDING, EXPIRED, NEVER_ISSUED -> null;
        };
    }

    /** What this leader has noted of a transaction, or {@link Timeline#NONE}. */
    Timeline timeline(TransactionId id) {
        TransactionTable.Entry known = table == null ? null : table.getOrRecent(id);
        return known == null || known.begun() != null
                ? Timeline.NONE
                : known.timeline().read();
    }

    OutcomeReader.Answer outcome(TransactionId id) {
        TransactionTable.Entry entry = table == null ? null : table.get(id);
        Outcome outcome = entry == null ? null : entry.role().outcome();
        if (entry == null || outcome == null) {
            return OutcomeReader.read(state, table, id);
        }
        return outcome == Outcome.COMMITTED
                ? new OutcomeReader.Answer(
                        Status.COMMITTED, null, MemberVote.of(entry.role().members()))
                : new OutcomeReader.Answer(Status.ABORTED, entry.role().reason(), List.of());
    }

    /** Those that are not finished. */
    Stream<Listed> open() {
        TransactionTable led = table;
        if (led == null) {
            return state.open().stream().map(open -> listed(open, false));
        }
        Stream<Listed> atWork = led.entries().stream()
                .filter(entry -> entry.begun() == null)
                .map(entry -> listed(entry.role(), () -> Situation.of(entry, sinceOf(entry))));
        // What the leader has not taken over yet, and what it has ended, but for a heuristic outcome.
        Stream<Listed> others = state.open().stream()
                .filter(open -> !led.contains(open.id()))
                .map(open -> {
                    TransactionTable.Entry ended = led.recent(open.id());
                    return ended == null
                            ? listed(open, true)
                            : listed(ended.role(), () -> Situation.ended(ended.show(), open.heuristics()));
                });
        return Stream.concat(atWork, others);
    }

    /** Those that have ended lately, as far as the leader remembers them: of each outcome the last one first. */
    Stream<Listed> ended() {
        return table == null
                ? Stream.empty()
                : table.recent().map(entry -> listed(entry.role(), () -> Situation.ended(entry.show(), List.of())));
    }

    private long sinceOf(TransactionTable.Entry entry) {
        return clock.millis() - TimeUnit.NANOSECONDS.toMillis(clock.nanos() - entry.phaseSince());
    }

    private static Listed listed(CoordinatorRole role, Supplier<Situation> situation) {
        return new Listed(role.id(), Listed.bornAt(role.origin().createdAt(), role.decidedAt()), situation);
    }

    private static Listed listed(OpenTransaction open, boolean led) {
        return new Listed(open.id(), Listed.bornAt(open.createdAt(), open.decidedAt()), () -> Situation.of(open, led));
    }
}
