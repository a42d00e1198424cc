package io.assent.coordinator.saga;

import io.assent.coordinator.leader.Backoff;
import io.assent.protocol.saga.Callback;
import io.assent.protocol.saga.Progress;
import java.time.Duration;

/**
 * What a leader remembers of the unsuccessful attempts of a callback. It is not logged.
 *
 * @param attempts the attempts that the saga does not record yet
 * @param failures the number of consecutive unsuccessful attempts
 * @param arrived whether one of them may have reached the participant
 * @param dueAt the earliest time of the next attempt, in epoch milliseconds
 */
public record Retry(Callback callback, Progress.Attempts attempts, int failures, boolean arrived, long dueAt) {

    private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(500), Duration.ofSeconds(10));

    /** Returns the state before the first attempt of this leader. */
    static Retry first(Callback callback, boolean arrived) {
        return new Retry(callback, Progress.Attempts.NONE, 0, arrived, 0);
    }

    /** Returns the state after a further unsuccessful attempt, which doubles the delay. */
    Retry next(Progress.Attempts unrecorded, boolean nowArrived, long now) {
        long delay = BACKOFF.delayMillis(failures + 1);
        return new Retry(callback, unrecorded, failures + 1, arrived || nowArrived, now + delay);
    }
}
