package io.assent.protocol.coordinator;

import io.assent.protocol.state.BirthMark;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Computes how far a leader may advance its group's horizon, and creates the FORGET record that does so.
 *
 * <p>The horizon passes only transactions that are finished, have all their acknowledgements in the log, and are older
 * than the retention period. Ages are derived from birth marks in the log, so a leader change does not reset them.
 */
public final class Forgetting {

    private Forgetting() {}

    /**
     * Returns the highest horizon that retention and unfinished transactions allow. The acceptors may still have to
     * seal the range before the horizon can advance (Q6).
     *
     * @param expired whether a mark is older than the retention period
     */
    public static Horizon target(GroupState state, LeaderTable table, Predicate<BirthMark> expired) {
        Horizon oldestUnfinished = oldestUnfinished(state, table);
        return state.marks().stream()
                .filter(expired)
                .map(BirthMark::born)
                .filter(born -> born.compareTo(oldestUnfinished) < 0)
                .reduce((earlier, later) -> later)
                .orElse(state.horizon());
    }

    private static Horizon oldestUnfinished(GroupState state, LeaderTable table) {
        Stream<Horizon> inLog =
                state.open().stream().limit(1).map(OpenTransaction::id).map(Horizon::of);
        Stream<Horizon> inMemory = table.ids().stream().map(Horizon::of);
        return Stream.concat(inLog, inMemory)
                .min(Horizon::compareTo)
                .orElse(new Horizon(Long.MAX_VALUE, Long.MAX_VALUE));
    }

    /**
     * Creates the record that advances the horizon and marks the latest birth. Returns empty if neither has changed.
     *
     * @param allowed the position to which the horizon may advance
     * @param now the current time in epoch milliseconds, according to the leader's clock
     */
    public static Optional<LogRecord> record(GroupState state, LeaderTable table, Horizon allowed, long now) {
        Horizon lastMark = state.marks().stream()
                .reduce((earlier, later) -> later)
                .map(BirthMark::born)
                .orElse(Horizon.NONE);
        // Reuse the last mark until this term has issued an id, so that its first transaction is above every horizon.
        Horizon born = table.issuedSequence() < 0 ? lastMark : new Horizon(table.term(), table.issuedSequence());
        boolean hasNewTransactions = born.compareTo(lastMark) > 0;
        return hasNewTransactions || allowed.compareTo(state.horizon()) > 0
                ? Optional.of(new LogRecord.Forgotten(allowed, new BirthMark(now, born)))
                : Optional.empty();
    }
}
