package io.assent.coordinator.search;

import io.assent.coordinator.leader.TransactionSize;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.FoundTransactionView;
import io.assent.protocol.api.ReasonView;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Estimates the heap that a search holds for a transaction that it has found, in bytes. */
final class ResultSize {

    /** The text is held as objects, and as JSON from another node or as CSV. */
    private static final int COPIES = 3;

    // Without the text that an application has supplied.
    private static final long TRANSACTION_BYTES = 600;
    private static final long BRANCH_BYTES = 100;

    private ResultSize() {}

    static long of(FoundTransactionView found) {
        ReasonView reason = found.reason();
        long total = TRANSACTION_BYTES;
        total += TransactionSize.of(found.name()) + TransactionSize.of(found.initiator());
        total += reason == null ? 0 : TransactionSize.of(reason.message());
        Map<String, String> labels = found.labels();
        if (labels != null) {
            for (Map.Entry<String, String> label : labels.entrySet()) {
                total += TransactionSize.of(label.getKey()) + TransactionSize.of(label.getValue());
            }
        }
        // The result of another node is parsed leniently.
        for (BranchView branch : Objects.requireNonNullElse(found.branches(), List.<BranchView>of())) {
            total += BRANCH_BYTES
                    + TransactionSize.of(branch.endpoint())
                    + TransactionSize.of(branch.fallbackEndpoint())
                    + TransactionSize.of(branch.lastError());
        }
        return COPIES * total;
    }
}
