package io.assent.benchmarks.stage;

/**
 * A number of callers that each send one transfer at a time.
 *
 * @param contended whether all transfers debit the same row
 */
record TransferLoad(int callers, boolean contended) {

    /** The load of the comparison of costs. */
    static final TransferLoad USUAL = new TransferLoad(16, false);

    String title() {
        return callers + (callers == 1 ? " caller" : " callers") + (contended ? " on one row" : "");
    }
}
