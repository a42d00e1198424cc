package io.assent.benchmarks.load;

import org.jspecify.annotations.Nullable;

/**
 * The result of one workload operation.
 *
 * @param status {@link #COMMITTED}, or a failure label: a problem type, status code or exception class
 * @param transaction the transaction ID, or null if there is none
 * @param lastStepNanos the duration of the last request
 */
public record Attempt(String status, @Nullable String transaction, long lastStepNanos) {

    /** The result label of a committed transaction. */
    public static final String COMMITTED = "committed";

    /** The result label of an aborted transaction. */
    public static final String ABORTED = "transaction-aborted";

    public boolean isCommitted() {
        return status.equals(COMMITTED);
    }

    /** Returns whether the server rejected the request without processing it (429 or 503). */
    public boolean isRejected() {
        return status.equals("overloaded") || status.equals("no-quorum") || status.equals("not-ready");
    }
}
