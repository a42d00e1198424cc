package io.assent.participant.internal.action;

import io.assent.participant.internal.xa.spring.BranchAccess;
import io.assent.protocol.TransactionId;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The durable record of a participant's actions, which all of its instances share.
 *
 * <p>An action's intent is written outside its branch, and so survives any outcome (rule R1). Its result is written
 * inside the branch, and so is visible if and only if that work has committed (R2).
 *
 * <p>Implementations are thread-safe, read only committed data, and report failures as a {@code DataAccessException}.
 */
public interface ActionJournal {

    /** An action that is about to be attempted. The argument is JSON. */
    record Intent(
            TransactionId transaction,
            UUID id,
            String handler,
            String argument,
            Instant createdAt,
            Instant nextAttemptAt) {}

    /**
     * The JSON values of an action.
     *
     * @param result the result, or null if none is visible
     */
    record Payload(String argument, @Nullable String result) {}

    /**
     * The actions of one handler.
     *
     * @param pending the number of actions that have not failed permanently
     * @param retrying the number of pending actions that have had an unsuccessful attempt
     * @param oldest the creation time of the oldest action, whether pending or failed
     */
    record Backlog(String handler, long pending, long retrying, long failed, Instant oldest) {}

    /**
     * The actions that have failed at least once or have no handler.
     *
     * @param total their number, including those that are not listed
     * @param failed the number of those that have failed permanently
     */
    record Troubled(List<PendingAction> oldest, long total, long failed) {

        /** The result for a journal without such actions. */
        public static final Troubled NONE = new Troubled(List.of(), 0, 0);
    }

    /**
     * Durably writes the intent in a separate transaction. Fails if the branch no longer accepts work.
     *
     * @param lockKey a key that no other intent may have at the same time (rule R7), or null
     * @throws org.springframework.dao.DuplicateKeyException if another intent has the key
     * @throws org.springframework.dao.CannotAcquireLockException after a lock timeout or a deadlock
     */
    void writeIntent(BranchAccess branch, Intent intent, @Nullable String lockKey);

    /** Returns the transaction whose intent has the key. */
    Optional<TransactionId> holderOf(String lockKey);

    /** Returns the IDs of the handler's actions, in any state. */
    Set<UUID> idsOf(String handler);

    /**
     * Returns a value that all instances share, after storing the initial one if there is none yet.
     *
     * @param initial supplies at most 64 ASCII characters
     */
    String sharedValue(String name, Supplier<String> initial);

    /** Replaces an existing shared value if the given one sorts after it. */
    void raiseSharedValue(String name, String value);

    /** Writes the result inside the branch. */
    void writeResult(BranchAccess branch, Intent intent, String result);

    /**
     * Returns true only if every branch that the transaction opened before this call has ended (rule R3). May wait for
     * about a second if a branch is open.
     */
    boolean hasBranchEnded(TransactionId transaction);

    /** Returns the actions of the transaction. */
    List<PendingAction> ofTransaction(TransactionId transaction);

    /** Returns the handler's actions that have not failed and whose next attempt is due, longest overdue first. */
    List<PendingAction> due(String handler, Instant now, int limit);

    /** Returns the oldest actions, in any state. */
    List<PendingAction> oldest(int limit);

    /** Counts the actions that have failed at least once or belong to one of these handlers, and lists the oldest. */
    Troubled troubled(List<String> unknownHandlers, int limit);

    /** Returns the backlog of each handler that has actions. */
    List<Backlog> backlogs();

    /** Sets the next attempt time of the transaction's actions that have had no attempt. */
    void postpone(TransactionId transaction, Instant nextAttemptAt);

    /**
     * Counts an attempt, and reads the intent and the result together (rule R4).
     *
     * @return the values, or empty if the action has meanwhile been claimed, completed or marked as failed
     */
    Optional<Payload> claim(PendingAction action, Instant nextAttemptAt);

    /** Records the error of an attempt. An action that has failed permanently stays failed. */
    void recordFailure(PendingAction action, String error, boolean permanent);

    /** Deletes the intent and any result atomically (rule R5). */
    void delete(PendingAction action, boolean hasResult);
}
