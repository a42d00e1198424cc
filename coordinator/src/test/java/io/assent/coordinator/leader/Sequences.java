package io.assent.coordinator.leader;

import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.IntentLog;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.twophase.TwoPhaseCoordinator;

/** Moves a leader to a sequence number that would take days to reach. */
final class Sequences {

    private Sequences() {}

    /** Makes the leader issue the given sequence number, for a transaction that aborts. Must run on its event loop. */
    static void skipTo(TransactionTable table, GroupState state, long sequence) {
        LogRecord.Founded founded = state.founded();
        TransactionId id = TransactionId.issue(
                new TransactionId.Birth(state.group(), founded.incarnation(), table.term(), sequence),
                Protocol.TWO_PHASE,
                0,
                founded.key());
        Origin origin = new Origin(id, table.term(), IntentLog.OFF, 0, 1, null, null);
        table.remove(table.addIssued(TwoPhaseCoordinator.begin(origin).next(), Transaction.Description.NONE, null, 0));
    }
}
