package io.assent.protocol.coordinator;

import io.assent.protocol.TransactionId;
import io.assent.protocol.state.OutcomeReader;
import java.util.Collection;

/** A read-only view of the transactions that a leader holds in memory, as needed by the protocol logic. */
public interface LeaderTable extends OutcomeReader.BirthTable {

    /** Returns the ids of all transactions in no particular order. The table must not change during iteration. */
    Collection<TransactionId> ids();
}
