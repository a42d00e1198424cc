package io.assent.protocol.api;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The request body of {@code POST /v1/leases}, which begins several transactions before they are needed.
 *
 * @param begin the body of the begin request that applies to each transaction
 * @param count the number of transactions, from 1 to 256
 */
public record LeaseRequest(
        @Nullable BeginRequest begin, @Nullable Integer count) {

    /** The maximum number of transactions in one lease. */
    public static final int MAX_COUNT = 256;

    /** How long after its request a leased ID may be put to use. The coordinator adds this time to the timeout. */
    public static final Duration DURATION = Duration.ofMillis(500);
}
