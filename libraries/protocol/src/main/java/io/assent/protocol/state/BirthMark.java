package io.assent.protocol.state;

/**
 * Records the most recently begun transaction at a point in time, so that any leader can estimate transaction ages.
 *
 * @param at the time in epoch milliseconds, according to the leader's clock
 * @param born the birth of the latest transaction at that time
 */
public record BirthMark(long at, Horizon born) {}
