package io.assent.coordinator.store;

import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import java.util.function.Predicate;

/**
 * Deletes the expired rows of a database in small steps.
 *
 * <p>Expired outcomes form a range. Expired keys are scattered, so a cursor cycles through all keys and examines
 * {@value #KEYS_PER_EXPIRED_OUTCOME} for each outcome that expires. Under a steady load, about one stored key in 16 is
 * therefore expired, and a store in which nothing expires costs nothing.
 */
final class Reclaimer {

    private static final int KEYS_PER_EXPIRED_OUTCOME = 8;

    /** The limit of each scan in one step. */
    private static final int ROWS_PER_STEP = 4_096;

    private final Database database;
    private byte[] outcomeCursor = FactRows.FIRST_OUTCOME;
    private byte[] keyCursor = FactRows.FIRST_KEY;
    private Horizon reclaimed = Horizon.NONE;
    private long keysToExamine;

    /** The number of times that the cursor has passed the last key since an outcome expired. */
    private int passes;

    private int visited;

    Reclaimer(Database database) {
        this.database = database;
    }

    /** Starts over after the database has been cleared. */
    void reset() {
        outcomeCursor = FactRows.FIRST_OUTCOME;
        reclaimed = Horizon.NONE;
    }

    /** Performs one step, and returns whether more work remains. */
    boolean step(Horizon horizon, Predicate<GroupState.KeyedBegin> expired) {
        if (reclaimed.compareTo(horizon) < 0) {
            deleteOutcomes(horizon);
        }
        if (keysToExamine > 0) {
            deleteKeys(expired);
        }
        return reclaimed.compareTo(horizon) < 0 || keysToExamine > 0;
    }

    private void deleteOutcomes(Horizon horizon) {
        byte[] from = outcomeCursor;
        visited = 0;
        database.scan(from, FactRows.after(FactRows.ofBirth(horizon)), (row, value) -> {
            outcomeCursor = FactRows.after(row);
            return ++visited < ROWS_PER_STEP;
        });
        if (visited > 0) {
            database.deleteRange(from, outcomeCursor);
            keysToExamine += (long) KEYS_PER_EXPIRED_OUTCOME * visited;
            passes = 0;
        }
        if (visited < ROWS_PER_STEP) {
            reclaimed = horizon;
        }
    }

    private void deleteKeys(Predicate<GroupState.KeyedBegin> expired) {
        long limit = Math.min(keysToExamine, ROWS_PER_STEP);
        visited = 0;
        database.scan(keyCursor, FactRows.END, (row, value) -> {
            if (expired.test(FactRows.decodeBegin(value))) {
                database.delete(row);
            }
            keyCursor = FactRows.after(row);
            return ++visited < limit;
        });
        keysToExamine -= visited;
        if (visited < limit) {
            keyCursor = FactRows.FIRST_KEY;
            if (++passes == 2) {
                keysToExamine = 0; // The second pass was a complete one.
            }
        }
    }
}
