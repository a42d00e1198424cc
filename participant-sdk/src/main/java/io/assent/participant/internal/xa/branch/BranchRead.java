package io.assent.participant.internal.xa.branch;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.internal.advice.ThrowingCall;
import java.sql.Connection;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A series of queries on a branch's connection outside a unit of work, which see the branch's changes. An open read
 * keeps other requests out of the branch. It does not count as a call, and a coordinator's message waits only for the
 * statement that is running.
 */
public final class BranchRead implements AutoCloseable {

    private final LiveBranch branch;
    private final Connection connection;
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

    /** Returns whether the branch still holds the connection. */
    public boolean isOpen() {
        return branch.isWorking(token);
    }

    /**
     * Makes a call while nothing else uses the branch.
     *
     * @param cancel runs on another thread, possibly several times, if the call outlasts the branch's deadline
     * @throws BranchRefusedException if the branch has been prepared or has ended
     */
    public @Nullable Object run(ThrowingCall call, Runnable cancel) throws Throwable {
        return branch.read(token, call, cancel);
    }

    /** Makes a change while nothing else uses the branch. Returns false if it fails or the branch has ended. */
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
