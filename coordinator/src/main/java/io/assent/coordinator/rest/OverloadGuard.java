package io.assent.coordinator.rest;

import io.assent.coordinator.routing.RejectedRequestException;

/** Lets a controller check the node's load before it starts new work or allocates much memory. */
public interface OverloadGuard {

    /**
     * Something that stays in the heap after its request has ended. Each kind is rejected from a different level of
     * live data, so that the last room goes to the work that frees memory soonest.
     */
    enum Growth {
        /** A commit request with many or long branches, whose transaction grows much further until it is decided. */
        LARGE_COMMIT(60),

        /** An enlisted branch, or a participant's report. */
        ADDITION(88),

        /** Any other commit request that involves branches. */
        COMMIT(91);

        private final int percent;

        Growth(int percent) {
            this.percent = percent;
        }

        /** Returns the share of live data in the heap above which this growth is rejected. */
        public int percent() {
            return percent;
        }
    }

    /**
     * Checks that a new transaction or saga may begin.
     *
     * @throws RejectedRequestException if the node is overloaded
     */
    void admit();

    /**
     * Checks that the node's state may grow.
     *
     * @throws RejectedRequestException if the heap is nearly exhausted
     */
    void admit(Growth growth);

    /**
     * Reserves heap memory until the current thread's request ends.
     *
     * @throws RejectedRequestException if the memory is not available
     */
    void reserve(long bytes);
}
