package io.assent.coordinator.leader;

import io.assent.protocol.TransactionId;
import java.util.Optional;

/** Reads the {@link Archive} of this node. It may block. */
@FunctionalInterface
public interface ArchiveReader {

    /** Returns a transaction that finished under this node's leadership, if it is still stored. */
    Optional<Transaction> findTransaction(TransactionId id);
}
