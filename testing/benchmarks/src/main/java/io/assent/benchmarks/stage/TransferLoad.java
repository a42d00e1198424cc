package io.assent.benchmarks.stage;

import java.util.ArrayList;
import java.util.List;

/**
 * A number of callers that each send one transfer or order at a time.
 *
 * @param contended whether all transfers debit the same row
 */
record TransferLoad(Operation operation, int callers, boolean contended) {

    /** The load of the comparison of costs. */
    static final TransferLoad USUAL = usual(Operation.TRANSFERS);

    static final TransferLoad ONE_ROW = new TransferLoad(Operation.TRANSFERS, USUAL.callers, true);

    static TransferLoad usual(Operation operation) {
        return new TransferLoad(operation, 16, false);
    }

    /** Returns the loads of each operation: one for each number of callers, and optionally transfers on one row. */
    static List<TransferLoad> all(List<Operation> operations, List<Integer> callers, boolean contended) {
        List<TransferLoad> loads = new ArrayList<>();
        for (Operation operation : operations) {
            callers.forEach(count -> loads.add(new TransferLoad(operation, count, false)));
            if (contended && operation == Operation.TRANSFERS) {
                loads.add(ONE_ROW);
            }
        }
        return loads.stream().distinct().toList();
    }

    String title() {
        return callers + (callers == 1 ? " caller" : " callers") + (contended ? " on one row" : "");
    }
}
