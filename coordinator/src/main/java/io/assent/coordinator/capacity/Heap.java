package io.assent.coordinator.capacity;

/** The figures of a garbage-collected heap, in bytes. */
interface Heap {

    /** Returns how much long-lived data the heap can hold. */
    long capacity();

    /** Returns how much data the heap can hold for a short time. */
    long size();

    /** Returns the size of the data that has survived a collection. Any part of it may have become garbage since. */
    long survivors();

    /** Collects the whole heap, and returns the size of the data that is still in use. */
    long collect();
}
