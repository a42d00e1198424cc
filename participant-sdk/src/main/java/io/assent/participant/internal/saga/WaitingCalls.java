package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The calls in the {@link SagaKeyTable} that the service is to finish by itself (rule S23). A call is <i>waiting</i>
 * from the moment when its first saga is stored until it has ended. Its row then has its arguments, and the
 * time at which the next attempt is due. While an execution runs, that time is never before the end of its lease.
 *
 * <p>An attempt is counted before it runs, so that a call that crashes its instance uses up its attempts too. It first
 * counts as {@link #CRASH_COST} attempts, and as one only if its instance lives to record the failure.
 */
record WaitingCalls(SagaKeyTable table) {

    static final int MAX_ATTEMPTS = 20;
    static final int CRASH_COST = 4;

    /** The due time of a call that has used up its attempts. It is later than any other. */
    private static final long NEVER = 999_999_999_999_999L;

    private static final Duration INITIAL_BACKOFF = Duration.ofSeconds(1);
    private static final Duration MAX_BACKOFF = Duration.ofMinutes(10);
    private static final int MAX_ERROR_LENGTH = 500;
    private static final String UNREADABLE = "A release cannot read the call. ";
    private static final String IS_WAITING = "due_at IS NOT NULL AND argument_json IS NOT NULL";
    private static final String STILL_WAITING = " WHERE key_hash = ? AND " + IS_WAITING;

    /**
     * A waiting call.
     *
     * @param dueIn the time until its next attempt, which is negative if that is overdue, or null if there will be none
     * @param isRunning whether an execution has a live lease
     */
    record Call(
            String key,
            SagaContext saga,
            String name,
            int attempts,
            @Nullable Duration dueIn,
            boolean isRunning,
            @Nullable String lastError) {

        boolean isDue() {
            return dueIn != null && !dueIn.isPositive();
        }

        /** Returns whether the call has used up its attempts, or the instance that found it due could not read it. */
        boolean isBlocked() {
            return dueIn == null || (lastError != null && lastError.startsWith(UNREADABLE));
        }
    }

    /** Returns the calls that are due first. */
    List<Call> next(int limit) {
        return table.query(
                this::read,
                "SELECT key_hash, saga_url, saga_name, attempts, due_at, running_at, last_error, " + table.now()
                        + " FROM " + table.name() + " WHERE " + IS_WAITING + " ORDER BY due_at LIMIT " + limit);
    }

    private Call read(ResultSet row) throws SQLException {
        long dueAt = row.getLong(5);
        long now = row.getLong(8);
        return new Call(
                row.getString(1),
                SagaContext.of(row.getString(2)),
                Objects.toString(row.getString(3), ""),
                row.getInt(4),
                dueAt == NEVER ? null : Duration.ofMillis(dueAt - now),
                row.getLong(6) + table.leaseTime().toMillis() > now,
                row.getString(7));
    }

    /** Returns the stored text of the call's arguments, or empty if the call has ended. */
    Optional<String> argumentsOf(Call call) {
        return table
                .query(row -> row.getString(1), "SELECT argument_json FROM " + table.name() + STILL_WAITING, call.key())
                .stream()
                .findFirst();
    }

    /** Counts an attempt, and returns false if another instance was faster. */
    boolean claim(Call call) {
        int attempts = call.attempts() + CRASH_COST;
        Assignments columns = new Assignments()
                .sql("last_error", "NULL")
                .number("attempts", attempts)
                .sql("due_at", table.leaseEnd() + " + " + backOff(attempts).toMillis());
        return table.compete(
                columns.asUpdate(table.name()) + STILL_WAITING + " AND attempts = " + SagaKeyTable.NUMBER,
                columns.values(call.key(), Integer.toString(call.attempts())));
    }

    /**
     * Schedules the next attempt after a failure, unless the call has ended or has used up its attempts.
     *
     * @param attempts the number of attempts so far
     * @return false if the call has ended
     */
    boolean postpone(String key, int attempts, String error) {
        String dueAt = attempts >= MAX_ATTEMPTS
                ? Long.toString(NEVER)
                : table.now() + " + " + backOff(attempts).toMillis();
        return update(key, new Assignments().number("attempts", attempts).sql("due_at", dueAt), error);
    }

    /** Leaves a call to another instance for one lease time, without counting an attempt. */
    void leave(Call call, String error) {
        update(call.key(), new Assignments().sql("due_at", table.leaseEnd()), UNREADABLE + error);
    }

    private boolean update(String key, Assignments columns, String error) {
        columns.text("last_error", SagaOutcome.storable(error, MAX_ERROR_LENGTH));
        return table.write(columns.asUpdate(table.name()) + STILL_WAITING, columns.values(key)) == 1;
    }

    /** Ends the call and erases its arguments, unless a later call has given the key another saga. */
    void finish(String key, SagaContext saga) {
        table.writeBriefly(finishing(), key, saga.url());
    }

    /**
     * Acts like {@link #finish} for a call without a stored outcome, which nothing else would keep from running.
     *
     * @return false if another attempt has already taken the call over
     */
    boolean finishDurably(String key, SagaContext saga) {
        return table.write(finishing(), key, saga.url()) == 1;
    }

    private String finishing() {
        return "UPDATE " + table.name() + " SET due_at = NULL, argument_json = NULL, last_error = NULL" + STILL_WAITING
                + " AND saga_url = ?";
    }

    private static Duration backOff(int attempts) {
        long factor = 1L << Math.clamp(attempts - 1L, 0, MAX_ATTEMPTS);
        return Duration.ofMillis(Math.min(INITIAL_BACKOFF.toMillis() * factor, MAX_BACKOFF.toMillis()));
    }
}
