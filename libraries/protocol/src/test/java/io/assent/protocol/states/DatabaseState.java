package io.assent.protocol.states;

import io.assent.protocol.participant.Facts;
import io.assent.protocol.states.BranchWorld.Verdict;
import java.util.stream.Stream;

/**
 * The explored state of one branch in a participant's database.
 *
 * @param live this instance has the branch open
 * @param key this instance holds the key of the branch's row
 * @param prepared the branch is prepared (F1)
 * @param known the commit decision is persisted (F4)
 * @param row the branch is committed (F2)
 * @param tombstone the branch is aborted (F3)
 * @param forgotten the branch's records were deleted because the horizon passed it
 */
record DatabaseState(
        boolean live, boolean key, boolean prepared, boolean known, boolean row, boolean tombstone, boolean forgotten) {

    static final DatabaseState EMPTY = new DatabaseState(false, false, false, false, false, false, false);
    static final DatabaseState PREPARED = new DatabaseState(false, false, true, false, false, false, false);
    static final DatabaseState COMMITTED = new DatabaseState(false, false, false, false, true, false, false);
    static final DatabaseState ABORTED = new DatabaseState(false, false, false, false, false, true, false);
    static final DatabaseState FORGOTTEN = new DatabaseState(false, false, false, false, false, false, true);

    Facts facts() {
        if (prepared) {
            return known ? Facts.PRE_COMMITTED : Facts.PREPARED;
        }
        if (row || tombstone) {
            return row ? Facts.COMMITTED : Facts.ABORTED;
        }
        return forgotten ? Facts.FORGOTTEN : Facts.NONE;
    }

    DatabaseState opened(boolean withKey) {
        return new DatabaseState(true, key || withKey, prepared, known, row, tombstone, forgotten);
    }

    /** Returns the state after this instance has closed its connection. */
    DatabaseState closed() {
        return new DatabaseState(false, false, prepared, known, row, tombstone, forgotten);
    }

    DatabaseState prepares() {
        return new DatabaseState(false, false, true, known, row, tombstone, forgotten);
    }

    DatabaseState commits() {
        return new DatabaseState(false, false, false, known, true, false, false);
    }

    DatabaseState rollsBack() {
        return new DatabaseState(false, false, false, known, row, tombstone, forgotten);
    }

    DatabaseState withTombstone() {
        return new DatabaseState(live, key, prepared, known, row, true, forgotten);
    }

    DatabaseState learns() {
        return new DatabaseState(live, key, prepared, true, row, tombstone, forgotten);
    }

    /** Returns whether the branch has no durable state and has not expired. */
    boolean isFree() {
        return !prepared && !row && !tombstone && !forgotten;
    }

    boolean isBlank() {
        return isFree() && !key;
    }

    /** Returns the states that another instance or the horizon can produce under the given decision. */
    Stream<DatabaseState> elsewhere(boolean threePhase, Verdict verdict) {
        if (prepared) {
            DatabaseState committed = new DatabaseState(live, key, false, known, true, false, false);
            DatabaseState aborted = new DatabaseState(live, key, false, false, false, true, false);
            return switch (verdict) {
                case OPEN -> Stream.of();
                case COMMIT -> Stream.of(committed, threePhase ? learns() : this);
                case ABORT -> Stream.of(aborted);
                case DELEGATED -> Stream.of(committed, aborted);
            };
        }
        DatabaseState deleted = new DatabaseState(live, key, false, false, false, false, true);
        if (isBlank()) {
            DatabaseState prepares = new DatabaseState(live, false, true, false, false, false, false);
            return verdict == Verdict.COMMIT ? Stream.of(deleted) : Stream.of(prepares, withTombstone(), deleted);
        }
        return key || forgotten ? Stream.of() : Stream.of(deleted);
    }
}
