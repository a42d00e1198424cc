package io.assent.coordinator.saga;

import io.assent.protocol.saga.Participant;
import io.assent.protocol.saga.Saga;

/** Estimates the heap that a saga takes once it has been read from the store, in bytes. */
public final class SagaSize {

    /** Without the characters of its links and data. */
    private static final int PARTICIPANT_BYTES = 600;

    private SagaSize() {}

    public static long of(Saga saga) {
        long total = 0;
        for (Participant participant : saga.participants()) {
            total += PARTICIPANT_BYTES + participant.data().length();
            for (String url : participant.links().urls().values()) {
                total += url.length();
            }
        }
        return total;
    }
}
