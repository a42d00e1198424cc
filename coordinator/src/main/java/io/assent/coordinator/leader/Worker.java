package io.assent.coordinator.leader;

/**
 * The progress of a thread without which a group cannot work on this node.
 *
 * @param name the thread's role, for the log
 * @param position a number that changes whenever the thread completes a step
 * @param busy whether the thread has a step to complete, for which it needs no other node
 */
public record Worker(String name, long position, boolean busy) {}
