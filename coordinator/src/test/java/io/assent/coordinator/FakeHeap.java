package io.assent.coordinator;

import io.assent.coordinator.leader.HeapRoom;

/** A heap whose live data a test sets. It is empty at first. */
public final class FakeHeap implements HeapRoom {

    private volatile long free = Long.MAX_VALUE;
    private volatile int percent;

    public void setFree(long bytes) {
        free = bytes;
    }

    public void fillTo(int percent) {
        this.percent = percent;
    }

    @Override
    public boolean fits(long bytes) {
        return bytes <= free;
    }

    @Override
    public boolean isAtMost(int limit) {
        return percent <= limit;
    }

    @Override
    public void detectShortage() {}
}
