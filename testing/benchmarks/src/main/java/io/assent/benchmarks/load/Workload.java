package io.assent.benchmarks.load;

/** The operation that a benchmark measures. The load generator calls it from many threads concurrently. */
public interface Workload {

    /**
     * Runs the operation once. Failures are returned, never thrown.
     *
     * @param number the zero-based index of the attempt
     */
    Attempt attempt(long number);
}
