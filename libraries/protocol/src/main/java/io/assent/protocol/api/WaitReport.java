package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The request body of {@code POST /v1/waits}. It replaces the previous report of the same instance.
 *
 * @param participant required; the participant id
 * @param instance required; identifies the reporting process among the participant's instances, at most 64 characters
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
     * @param session the branch's session in the participant's database, if it has one, at most 64 characters
     * @param ageMillis the time since the branch asked for its connection; defaults to 0
     * @param waitsFor {@code LOCK} if all blockers must end before the branch continues, {@code CONNECTION} if one is
     *     enough, and absent if the branch does not wait
     * @param blockingTransactions the blockers whose transaction the instance knows; only holders, never other waiters
     * @param blockingSessions the database sessions of the other blockers; a session that no instance of this
     *     participant reports is assumed to end by itself
     */
    public record Entry(
            @Nullable String transaction,
            @Nullable String session,
            @Nullable Long ageMillis,
            @Nullable String waitsFor,
            @Nullable List<@Nullable String> blockingTransactions,
            @Nullable List<@Nullable String> blockingSessions) {}
}
