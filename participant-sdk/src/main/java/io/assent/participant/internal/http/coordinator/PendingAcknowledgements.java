package io.assent.participant.internal.http.coordinator;

import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.BatchRequest.Acknowledgement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Queues the acknowledgements of branches that have committed {@linkplain LocalParticipants inline}, so that they can
 * travel with the next batch of requests to one coordinator. The owner runs a timer that sends them if no batch leaves
 * in time. Losing an acknowledgement is harmless, because the leader then sends COMMIT. This class is thread-safe.
 */
final class PendingAcknowledgements {

    /** How long an acknowledgement waits before it is sent in a request of its own. */
    static final Duration MAX_DELAY = Duration.ofMillis(100);

    private static final int CAPACITY = 4_096;

    private final LongSupplier nanos;
    private final Deque<Acknowledgement> waiting = new ArrayDeque<>();
    private long nonEmptySince;
    private boolean timerRuns;

    PendingAcknowledgements(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /**
     * Queues an acknowledgement, or drops it if the queue is full.
     *
     * @return true if no timer is running, so that the caller must start one. That timer calls {@link #timeLeft}
     *     whenever it fires
     */
    synchronized boolean add(Acknowledgement acknowledgement) {
        if (waiting.isEmpty()) {
            nonEmptySince = nanos.getAsLong();
        }
        if (waiting.size() < CAPACITY) {
            waiting.add(acknowledgement);
        }
        boolean needsTimer = !timerRuns;
        timerRuns = true;
        return needsTimer;
    }

    /**
     * Returns how much longer the oldest acknowledgement may wait. If the queue is empty, this method records that the
     * timer has stopped and returns null, and the caller must not set the timer again.
     */
    synchronized @Nullable Duration timeLeft() {
        timerRuns = !waiting.isEmpty();
        return timerRuns ? MAX_DELAY.minusNanos(nanos.getAsLong() - nonEmptySince) : null;
    }

    /** Removes and returns the acknowledgements for one batch. */
    synchronized List<@Nullable Acknowledgement> take() {
        List<@Nullable Acknowledgement> taken = new ArrayList<>();
        while (!waiting.isEmpty() && taken.size() < BatchRequest.MAX_SIZE) {
            taken.add(waiting.remove());
        }
        return taken;
    }
}
