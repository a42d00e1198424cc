package io.assent.participant.internal.xa.spring;

import io.assent.protocol.TransactionId;
import java.sql.Savepoint;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.annotation.Isolation;

/**
 * The view that one {@code UnitOfWork} has of its branch's <em>resource</em>, which is the database connection. The
 * implementation sees each of the application's statements, and so can report errors and enforce restrictions.
 *
 * <p>An instance is confined to the unit's thread, except for {@link #cancel} and {@link #disconnect}.
 */
public interface BranchAccess {

    /** Returns the first error of the resource, which may have rolled back work of the branch, or null. */
    @Nullable
    String error();

    /** Returns why the work must not commit although its method returned, or null. */
    @Nullable
    String violation();

    /** Forbids the commit of the work, even if the application catches the exception that reports the reason. */
    void recordViolation(String reason);

    /** Returns whether the current Spring transaction uses this access. */
    boolean isUsedByCurrentTransaction();

    /**
     * Checks the isolation level of the branch, and raises it if the branch has run no statement.
     *
     * @throws org.springframework.transaction.InvalidIsolationLevelException if it stays weaker than this level
     */
    void requireIsolation(int level);

    /** Returns whether all reads of the branch use one snapshot, as they do at REPEATABLE READ and above. */
    boolean readsFromSnapshot();

    /**
     * Announces that the transaction manager is about to commit. Any earlier commit is the application's.
     *
     * @param action runs when the manager commits the resource, which is after a persistence context has been flushed
     */
    void expectCommit(Runnable action);

    /** Runs the action once the transaction manager has released its connection. */
    void whenReleased(Runnable action);

    /** Makes a rollback to any existing savepoint a {@linkplain #violation violation}, with the given reason. */
    void sealSavepoints(String reason);

    /** Sets a savepoint, or returns empty after an {@linkplain #error error}. */
    Optional<Savepoint> setSavepoint();

    /** Undoes the work since the savepoint, including any violation, and returns whether that succeeded. */
    boolean rollBackTo(Savepoint savepoint);

    /**
     * Makes any change by this unit a {@linkplain #violation violation}. The connection itself cannot be read-only,
     * because other units of the branch may write.
     */
    void declareReadOnly();

    /**
     * Watches for an update that could overwrite a concurrent change.
     *
     * @param action receives an isolation level that prevents this, if the branch has a weaker one
     */
    void onReadModifyWrite(Consumer<Isolation> action);

    /**
     * Includes a wait for a lock of the SDK in deadlock detection. A victim's access is {@linkplain #cancel cancelled}.
     *
     * @param acquire polls for the lock, and passes each holder that it finds to its argument
     */
    void awaitLock(Consumer<Consumer<TransactionId>> acquire);

    /** Returns whether the unit has run nothing but queries that neither lock rows nor call unknown functions. */
    boolean hasOnlyRead();

    /** Returns whether a cancellation may have kept the application from resetting the state of the resource. */
    boolean mayHaveLeftState();

    /** Returns whether the unit has selected a schema, a role or the like, as an application with tenants does. */
    boolean hasSelectedData();

    /** Cancels the running statement and rejects further ones. */
    void cancel();

    /** Cancels the access because the deadline has passed, and closes its connection (rule P15). */
    void disconnect();

    /** Ends the access, because its unit has ended. The branch itself stays open. */
    void end();
}
