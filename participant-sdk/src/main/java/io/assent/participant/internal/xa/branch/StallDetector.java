package io.assent.participant.internal.xa.branch;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Notices that this process has not run for a while, as in a paused container. A message that it then reads may have
 * waited in a buffer all that time. This class is thread-safe.
 */
final class StallDetector {

    /** How long after a stall the process may still be reading the messages that have waited. */
    static final Duration BACKLOG = Duration.ofSeconds(30);

    private final LongSupplier nanoTime;
    private long lastTick;
    private long backlogEnd;

    StallDetector(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.lastTick = nanoTime.getAsLong();
        this.backlogEnd = lastTick;
    }

    /** Begins to expect ticks. The time before a start, in which no message is received, is no stall. */
    synchronized void start() {
        lastTick = nanoTime.getAsLong();
    }

    /** Records that the process is running. A periodic task calls this several times a second. */
    synchronized void tick() {
        long now = nanoTime.getAsLong();
        if (now - lastTick >= LateCommitReporter.LATE.toNanos()) {
            backlogEnd = now + BACKLOG.toNanos();
        }
        lastTick = now;
    }

    /** Returns whether a message may have waited for {@link LateCommitReporter#LATE} or longer. */
    synchronized boolean mayHaveDelayedMessages() {
        tick(); // After a stall, the thread with the message can run before the periodic task.
        return backlogEnd - lastTick > 0;
    }
}
