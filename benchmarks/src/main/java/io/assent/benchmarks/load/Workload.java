package io.assent.benchmarks.load;

/** An operation that many callers run concurrently. */
public interface Workload {

    /**
     * Runs the operation once. Failures are returned, never thrown.
     *
     * @param number the zero-based index of the attempt
     */
    Attempt attempt(long number);
}
