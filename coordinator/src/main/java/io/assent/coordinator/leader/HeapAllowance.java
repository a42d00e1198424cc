package io.assent.coordinator.leader;

import java.util.concurrent.atomic.AtomicLong;

/** Counts the bytes in use of a {@link HeapShare}. The last addition may exceed the limit. Thread-safe. */
public final class HeapAllowance {

    private final long limit;
    private final AtomicLong used = new AtomicLong();

    public HeapAllowance(long limit) {
        this.limit = limit;
    }

    public boolean isUsedUp() {
        return used.get() >= limit;
    }

    public void add(long bytes) {
        used.addAndGet(bytes);
    }

    public void remove(long bytes) {
        used.addAndGet(-bytes);
    }
}
