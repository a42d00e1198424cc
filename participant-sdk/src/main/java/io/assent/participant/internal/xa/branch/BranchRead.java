package io.assent.participant.internal.xa.branch;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.internal.advice.ThrowingCall;
import java.sql.Connection;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A series of queries that run on a branch's connection outside a unit of work, and so see the branch's changes. An
 * open read keeps other requests out of the branch. It does not add to the branch's count of calls (rule L8). A
 * coordinator's message waits only for the statement that is running, so the branch can be prepared or can end while
 * the read is open.
 */
public final class BranchRead implements AutoCloseable {

    private final LiveBranch branch;
    private final Connection connection;

    /** The token of the branch when the read began. It identifies the work that this read may see. */
    private final @Nullable String token;

    private final Deque<Runnable> onClose = new ArrayDeque<>();
    private boolean closed;

    BranchRead(LiveBranch branch, Connection connection, @Nullable String token) {
        this.branch = branch;
        this.connection = connection;
        this.token = token;
    }

    /** Returns the branch's connection, which may only be used inside {@link #run}. */
    public Connection connection() {
        return connection;
    }

    /** Returns whether the connection can still be used, because the branch is neither prepared nor ended. */
    public boolean isOpen() {
        return branch.isWorking(token);
    }

    /**
     * Makes a JDBC call while nothing else uses the branch.
     *
     * @param cancel cancels the call if it outlasts the branch's deadline. It runs on another thread, possibly several
     *     times
     * @throws BranchRefusedException if the branch has been prepared or has ended
     */
    public @Nullable Object run(ThrowingCall call, Runnable cancel) throws Throwable {
        return branch.read(token, call, cancel);
    }

    /**
     * Runs a change, such as a rollback to a savepoint, while nothing else uses the branch.
     *
     * @param change returns whether it has succeeded
     * @return false if the change has failed, or has not run because the read is no longer {@linkplain #isOpen open}
     */
    public boolean tryChange(BooleanSupplier change) {
        return branch.withLock(() -> isOpen() && change.getAsBoolean());
    }

    /** Registers an action that runs when the read ends, while nothing else uses the branch. */
    public void onClose(Runnable action) {
        onClose.push(action);
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            branch.endRead(() -> onClose.forEach(Runnable::run));
        }
    }
}
