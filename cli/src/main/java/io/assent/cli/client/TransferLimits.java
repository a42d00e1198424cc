package io.assent.cli.client;

import java.time.Duration;

/**
 * The limits of one response.
 *
 * @param deadline the time by which the response must be complete
 * @param stall the longest wait for the headers, and for each part of the body
 * @param bytes the maximum size of the body
 * @param sizeRemedy a sentence that says what to do about a larger body
 */
public record TransferLimits(Deadline deadline, Duration stall, long bytes, String sizeRemedy) {}
