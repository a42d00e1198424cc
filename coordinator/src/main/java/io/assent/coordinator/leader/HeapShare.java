package io.assent.coordinator.leader;

/**
 * The shares of the heap for data whose size the callers determine. A limit on the number of items is not enough,
 * because labels and branches can make one transaction several hundred times as large as another.
 *
 * <p>Open transactions have no share, and may use whatever is free. {@link HeapRoom} measures how much that is.
 */
public enum HeapShare {

    /** The HTTP requests in progress, with their buffers, bodies and results. */
    REQUESTS(4),

    /** The open HTTP connections. */
    CONNECTIONS(4),

    /** The messages that are in flight to participants. */
    MESSAGES(16),

    /** The callbacks that are in flight to the participants of sagas. */
    CALLBACKS(16),

    /** The events that wait for the readers of event streams. */
    EVENTS(32),

    /** The finished transactions that wait to be written to the history. */
    HISTORY(32),

    /** One cache of a leader's recently finished transactions. It is cleared when the heap is short. */
    RECENT_TRANSACTIONS(8),

    /** A leader's aborted transactions that a branch has not acknowledged. */
    UNCONFIRMED_ABORTS(32);

    private final int divisor;

    HeapShare(int divisor) {
        this.divisor = divisor;
    }

    /** Returns the size of this share in this JVM. */
    public long bytes() {
        return Runtime.getRuntime().maxMemory() / divisor;
    }
}
