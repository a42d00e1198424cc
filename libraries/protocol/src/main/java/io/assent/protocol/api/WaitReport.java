package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The request body of {@code POST /v1/waits}. It replaces the previous report of the same instance.
 *
 * @param participant required; the participant id
 * @param instance required; identifies the reporting process among the participant's instances
 * @param branches the instance's branches that wait, or that another session waits for
 */
public record WaitReport(
        @Nullable String participant,
        @Nullable String instance,
        @Nullable List<@Nullable Entry> branches) {

    /** The maximum number of branches and blockers in a report, counted together. */
    public static final int MAX_SIZE = 5_000;

    /**
     * One branch.
     *
     * @param transaction required; the transaction id
     * @param session the branch's session in the participant's database, if it has one
     * @param ageMillis the time since the branch asked for its connection
     * @param waitsFor {@code LOCK} if all blockers must end before the branch continues, {@code CONNECTION} if one is
     *     enough, and absent if the branch does not wait
     * @param blockingTransactions the blockers whose transaction the instance knows
     * @param blockingSessions the database sessions of the other blockers
     */
    public record Entry(
            @Nullable String transaction,
            @Nullable String session,
            @Nullable Long ageMillis,
            @Nullable String waitsFor,
            @Nullable List<@Nullable String> blockingTransactions,
            @Nullable List<@Nullable String> blockingSessions) {}
}
