package io.assent.coordinator.delivery;

import io.assent.coordinator.leader.HeapAllowance;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * The configuration and collaborators that all endpoint queues share.
 *
 * @param executor encodes and sends requests
 * @param timer runs only short tasks, which end a request or hand work to the executor
 * @param clock the steady clock, in milliseconds, by which PREPARE deadlines are set
 * @param random the source of retry jitter; must be thread-safe
 * @param heap counts the memory of the requests in flight
 */
record DeliveryContext(
        DeliveryProperties settings,
        ParticipantClient client,
        CircuitBreakers circuits,
        HorizonSource horizons,
        DeliveryMetrics metrics,
        ExecutorService executor,
        ScheduledExecutorService timer,
        LongSupplier clock,
        RandomGenerator random,
        HeapAllowance heap) {
    /** Returns the maximum total size in bytes of the messages in one request. */
    long batchBytes() {
        long size = settings.batchSize().toBytes();
        return Math.max(size / 2, size - BatchCodec.ENVELOPE_BYTES);
    }
}
