package io.assent.protocol.api;

import java.util.List;

/**
 * The response body of {@code GET /v1/waits}.
 *
 * @param waits up to 500 current waits, oldest branch first
 * @param total the number of current waits, including those that are not listed
 * @param deadlocks the last 100 deadlocks that this node has detected, newest first
 */
public record WaitsView(List<Waiter> waits, int total, List<Deadlock> deadlocks) {

    /**
     * A branch that waits.
     *
     * @param transaction the transaction id
     * @param participant the participant at which the transaction waits
     * @param waitsFor the kind of resource for which it waits
     * @param ageMillis the age of the branch
     * @param blockers up to 10 distributed transactions that hold the resource; in a cycle, only the next one
     * @param blockerCount the number of distributed transactions that are known to hold the resource
     */
    public record Waiter(
            String transaction,
            String participant,
            String waitsFor,
            long ageMillis,
            List<String> blockers,
            int blockerCount) {}

    /**
     * A deadlock for which a victim was selected.
     *
     * @param at the time of the detection
     * @param victim the id of the transaction that was selected to abort
     * @param cycle up to 20 waits of the cycle, starting with the victim's
     * @param length the number of waits in the whole cycle
     */
    public record Deadlock(String at, String victim, List<Waiter> cycle, int length) {}
}
