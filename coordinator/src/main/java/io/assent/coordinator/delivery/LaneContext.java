package io.assent.coordinator.delivery;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * What all lanes share.
 *
 * @param executor runs what encodes, decodes and tells listeners
 * @param timer runs what only hands over to the executor
 * @param clock the steady clock, in milliseconds, that gives the deadlines of PREPAREs
 * @param random spreads tries in time; safe for use by several threads
 */
record LaneContext(
        DeliveryProperties settings,
        ParticipantClient client,
        CircuitBreakers circuits,
        HorizonSource horizons,
        DeliveryMetrics metrics,
        ExecutorService executor,
        ScheduledExecutorService timer,
        LongSupplier clock,
        RandomGenerator random) {
    /** How many bytes the messages of one request may have. */
    long batchBytes() {
        long size = settings.batchSize().toBytes();
        return Math.max(size / 2, size - BatchCodec.FRAME_BYTES);
    }
}
