package io.assent.participant.internal.resource;

import io.assent.participant.Deadline;
import io.assent.protocol.Member;
import io.assent.protocol.participant.BranchEvent.FactsRead;
import io.assent.protocol.participant.BranchEvent.FoundPrepared;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import org.springframework.transaction.annotation.Isolation;

/**
 * Performs the operations on one branch in its resource, usually a database. The participant's state machine
 * decides which operation comes next, and an implementation only executes it.
 *
 * <p>After a crash, the state of a branch is read from four durable <i>facts</i>:
 *
 * <ul>
 *   <li>F1: the resource lists the branch as prepared.
 *   <li>F2: the <i>branch row</i> exists. It is inserted inside the branch, so it proves that the branch has committed.
 *   <li>F3: the <i>tombstone</i> exists. It is a row that is written outside the branch and occupies the primary key of
 *       the branch row, so the branch can never commit.
 *   <li>F4: under three-phase commit, the decision to commit has been recorded.
 * </ul>
 *
 * <p>Failures and uncertain results are reported through return values, unless a method documents an exception.
 *
 * <p>While a local transaction of the application (a <i>unit of work</i>) runs in the branch, only {@link #connection},
 * {@link #isIntact}, {@link #restart} and {@link #preventReuse} are called. Only one thread calls an instance at a
 * time. Neither rule holds once the transaction's deadline has passed: another thread then rolls the branch back
 * without waiting for the unit, which may still call those four methods.
 */
public interface ResourceBranch {

    /**
     * The options for beginning work in a branch.
     *
     * @param open whether to acquire a connection and start the branch on it; false if the branch is already started
     * @param insertRow whether to insert the branch row (F2)
     * @param isolation the isolation level, which applies only when the branch is opened
     * @param until the deadline for acquiring a connection
     */
    record Opening(boolean open, boolean insertRow, Isolation isolation, Deadline until) {}

    /**
     * Begins work in the branch.
     *
     * @return empty if work may proceed, otherwise the reason why not. In that case, a branch opened by this call has
     *     been closed again and has left nothing behind
     */
    Optional<Obstacle> begin(Opening opening);

    /**
     * Returns the branch's connection for use by units of work. No call on the connection ends the branch.
     *
     * @throws IllegalStateException if the branch is not open
     */
    Connection connection();

    /** Returns whether all work of the branch is intact; false if an error has undone more than one statement. */
    boolean isIntact();

    /**
     * Discards the branch's work and its snapshot, and starts it again on the same connection.
     *
     * @param until the deadline of the work that follows
     * @return false if the resource does not support this, in which case the branch is unchanged
     * @throws org.springframework.transaction.CannotCreateTransactionException if the branch could not be started
     *     again, and must be rolled back
     */
    default boolean restart(Deadline until) {
        return false;
    }

    /** Makes the branch close its connection when it ends, instead of returning it to the pool. */
    default void preventReuse() {}

    /** Ends and prepares the branch. Keeps the connection if the database ties a prepared branch to it (rule P8). */
    PrepareResult prepare();

    /** Returns the resource's message for the last failed operation on this branch, if it gave one. */
    default Optional<String> objection() {
        return Optional.empty();
    }

    /** Commits the prepared branch, and returns whether the resource confirmed the commit. */
    boolean commitPrepared();

    /** Commits the open branch without preparing it, and returns whether the resource confirmed the commit. */
    boolean commitOnePhase();

    /** Rolls back the work on the connection that this instance holds for the branch, if any, and releases it. */
    void rollBackLive();

    /** Acts like {@link #rollBackLive}, and then rolls back the prepared branch by its id, if there is one. */
    void rollBack();

    /** Durably inserts the tombstone (F3), waiting at most one second for a lock on its key. */
    TombstoneResult writeTombstone();

    /**
     * Persists the commit decision (F4). Succeeds if the decision has already been persisted.
     *
     * @param members the members of the decision, or an empty list if they are unknown
     * @return whether the record is known to be durable
     */
    boolean writeKnown(List<Member> members);

    /** Reads the facts, in this order: F1, F4, and then the branch row or the tombstone. */
    FactsRead readFacts();

    /** Repeats a read that has found no facts. An implementation may use a slower check here, to be certain. */
    default FactsRead readFactsAgain() {
        return readFacts();
    }

    /**
     * Returns the event for a branch that recovery has found prepared. The event contains the branch's token (its
     * random identifier) and its number of calls if the resource has persisted them. By default, both are null.
     */
    default FoundPrepared foundPrepared() {
        return new FoundPrepared(null, null);
    }
}
