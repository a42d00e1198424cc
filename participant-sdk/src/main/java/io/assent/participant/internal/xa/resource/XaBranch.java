package io.assent.participant.internal.xa.resource;

import io.assent.participant.Deadline;
import io.assent.participant.ResourceBranch;
import io.assent.participant.facts.Dialect.Prepared;
import io.assent.participant.internal.jdbc.IsolationControl;
import io.assent.participant.internal.jdbc.dialect.BranchXid;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.pool.BorrowedSession;
import io.assent.participant.internal.jdbc.pool.BranchPermit;
import io.assent.participant.internal.jdbc.pool.XaSession;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.xa.resource.XaDatabase.XaCall;
import io.assent.protocol.Member;
import io.assent.protocol.participant.BranchEvent.FactsRead;
import io.assent.protocol.participant.BranchEvent.FoundPrepared;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import io.assent.protocol.participant.Facts;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.transaction.xa.XAException;
import javax.transaction.xa.XAResource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.annotation.Isolation;

/**
 * A {@link ResourceBranch} that is an XA branch.
 *
 * <p>An instance knows only the {@link State} of its session. The branch's own state is in the database, because it may
 * have been prepared elsewhere or before a restart. Without a session, it is completed on a spare one.
 *
 * <pre>
 * DETACHED --begin--&gt; ACTIVE --XA end--&gt; ENDED --release or discard--&gt; DETACHED
 *                       ^------restart------'
 * </pre>
 *
 * <p>If prepared branches outlive their connection, a session that has failed is closed before the stored state is
 * read. It can then have no further effect, and another session can complete the branch.
 */
final class XaBranch implements ResourceBranch {

    private static final Logger LOG = LoggerFactory.getLogger(XaBranch.class);

    private enum State {
        /** The instance has no session: the branch has not been opened here, or has given its session back. */
        DETACHED,
        /** The session's statements belong to the branch. */
        ACTIVE,
        /**
         * XA end has been called, which only H2 allows twice. The session stays until the branch is prepared, or until
         * it is decided if the engine requires that, and after a failure until {@link #readFacts} or a rollback.
         */
        ENDED
    }

    private final BranchXid xid;
    private final XaDatabase database;
    private final BranchFactReader stored;
    private final IsolationControl.Restart restarter = this::restartAt;

    private State state = State.DETACHED;

    /** Null if and only if the state is {@code DETACHED}. The deadline may clear it while a unit is running. */
    private volatile @Nullable BorrowedSession borrowed;

    /** Whether the borrowed session has inserted or deferred the branch row (F2). Only read-only work can lack it. */
    private boolean rowInserted;

    /** Whether the session may return to the pool. Once false, it stays false. */
    private boolean reusable = true;

    /** Why the latest operation has failed. It is only reported by {@link #objection()}, and never affects an operation. */
    private @Nullable String objection;

    /** The deadline of the latest unit of work. */
    private Deadline until = Deadline.in(Duration.ZERO);

    XaBranch(BranchXid xid, XaDatabase database) {
        this.xid = xid;
        this.database = database;
        this.stored = new BranchFactReader(xid.transaction(), database);
    }

    @Override
    public Optional<Obstacle> begin(Opening opening) {
        Optional<Obstacle> openFailure = opening.open() ? open(opening) : Optional.empty();
        if (openFailure.isPresent()) {
            return openFailure;
        }
        useSdkTimeout();
        Optional<Obstacle> obstacle = insertRow(opening);
        until = opening.until();
        if (borrowed != null) {
            borrowed.session().networkTimeout().allowUntil(until);
            if (opening.open()) {
                borrowed.session().isolationControl().begin(restarter, opening.isolation() != Isolation.DEFAULT);
            }
        }
        return obstacle;
    }

    private void useSdkTimeout() {
        BorrowedSession open = borrowed;
        if (open != null) {
            open.session().networkTimeout().useSdkTimeout();
        }
    }

    private Optional<Obstacle> insertRow(Opening opening) {
        boolean needsRow = opening.insertRow() || !database.dialect().knowsUncommittedChanges();
        if (!needsRow || rowInserted) {
            return Optional.empty();
        }
        Optional<Obstacle> obstacle = opening.open()
                ? database.records().insertInNewBranch(connection(), xid.transaction())
                : database.records().insertInBranch(connection(), xid.transaction());
        rowInserted = obstacle.isEmpty();
        if (obstacle.isPresent() && opening.open()) {
            rollBackLive();
        }
        if (obstacle.equals(Optional.of(Obstacle.FAILED))) {
            objection = "The insert into assent_branch failed. The participant's log has the details";
        }
        return obstacle;
    }

    private Optional<Obstacle> open(Opening opening) {
        BranchPermit permit = BranchPermit.ofNewBranch(xid.transaction());
        BorrowedSession opened;
        try {
            opened = database.pool().borrow(permit, opening.until().left());
        } catch (SQLException e) {
            LOG.warn(
                    "Failed to obtain a connection for a branch: transaction={} cause={}",
                    xid.transaction(),
                    e.getCause() instanceof SQLException
                            ? NestedExceptionUtils.getMostSpecificCause(e).toString()
                            : e.getMessage());
            objection = e.getMessage();
            return Optional.of(Obstacle.FAILED);
        }
        try {
            if (opening.isolation() != Isolation.DEFAULT) {
                opened.connection().setTransactionIsolation(opening.isolation().value());
            }
            opened.session().assignTo(permit);
            opened.session().begin(xid);
            borrowed = opened;
            state = State.ACTIVE;
            return Optional.empty();
        } catch (SQLException | XAException e) {
            opened.discard();
            if (e instanceof XAException failure && failure.errorCode == XAException.XAER_DUPID) {
                return Optional.of(Obstacle.KEY_HELD); // MariaDB detects that another session uses this XID.
            }
            LOG.warn("Failed to open a branch: transaction={}", xid.transaction(), e);
            objection = Sql.summarize("The XA transaction failed to start", e);
            return Optional.of(Obstacle.FAILED);
        }
    }

    @Override
    public Connection connection() {
        BorrowedSession open = borrowed;
        if (open == null) {
            throw new IllegalStateException("The branch of " + xid.transaction() + " is not open");
        }
        return open.connection();
    }

    /** Returns the session for a running unit, whose branch the deadline may have ended. */
    private BorrowedSession requireSession() throws SQLException {
        BorrowedSession open = borrowed;
        if (open == null) {
            throw new SQLException("The transaction has timed out, and its branch has been rolled back");
        }
        return open;
    }

    @Override
    public void preventReuse() {
        reusable = false;
    }

    @Override
    public boolean isIntact() {
        return findDamage().isEmpty();
    }

    /** Returns why the branch may lack some of its work, or empty if it is intact (rule P10). */
    private Optional<String> findDamage() {
        useSdkTimeout();
        try {
            Connection connection = requireSession().connection();
            XaSession.of(connection).insertDeferredRow();
            boolean intact = !rowInserted || database.records().isVisibleInBranch(connection, xid.transaction());
            return intact ? Optional.empty() : Optional.of(BuiltInDialect.DAMAGED);
        } catch (SQLException e) {
            LOG.info("A branch failed its integrity check: transaction={} cause={}", xid.transaction(), e.getMessage());
            return Optional.of(BuiltInDialect.DAMAGED + ": " + e.getMessage());
        }
    }

    @Override
    public boolean restart(Deadline deadline) {
        until = deadline;
        try {
            BorrowedSession open = requireSession();
            restartAt(open.connection().getTransactionIsolation());
            open.session().isolationControl().begin(restarter, /* declared= */ true);
        } catch (SQLException e) {
            throw new CannotCreateTransactionException(
                    "Failed to restart the branch of " + xid.transaction()
                            + " for a retry. Retry the whole transaction.",
                    e);
        }
        return true;
    }

    /**
     * Rolls the branch back, and begins it again with the same XID.
     *
     * <p>The row's key is free for a moment. If a tombstone or another instance takes it, the branch fails (F2).
     * Any failure closes the session, so that an application that catches the exception cannot work outside the branch.
     */
    private void restartAt(int isolation) throws SQLException {
        BorrowedSession open = requireSession();
        try {
            endWork(open, XAResource.TMSUCCESS);
            open.session().resource().rollback(xid);
            open.session().leaveForRestart();
            if (open.connection().getTransactionIsolation() != isolation) {
                open.connection().setTransactionIsolation(isolation);
            }
            open.session().begin(xid);
            state = State.ACTIVE;
            Optional<Obstacle> obstacle = rowInserted
                    ? database.records().insertInNewBranch(open.connection(), xid.transaction())
                    : Optional.empty();
            if (obstacle.isPresent()) {
                throw new SQLException("The branch could not insert its row again: " + obstacle.get());
            }
        } catch (SQLException | XAException | RuntimeException e) {
            open.session().terminate();
            throw new SQLException("Failed to restart the branch of " + xid.transaction(), e);
        }
        open.session().networkTimeout().allowUntil(until);
    }

    @Override
    public Optional<String> objection() {
        return Optional.ofNullable(objection)
                .or(() -> database.records().failures().of(xid.transaction()));
    }

    @Override
    public PrepareResult prepare() {
        objection = null;
        BorrowedSession open = borrowed;
        if (open == null) {
            return failPrepare("the branch has lost its connection");
        }
        if (!rowInserted) {
            return completeReadOnly(open);
        }
        try {
            open.session().insertDeferredRow();
        } catch (SQLException e) {
            return failPrepare(BuiltInDialect.DAMAGED + ": " + e.getMessage());
        }
        Optional<String> damage =
                state == State.ACTIVE && open.session().checksAtPrepare() ? Optional.empty() : findDamage();
        if (damage.isPresent()) {
            return failPrepare(damage.get());
        }
        try {
            endWork(open, XAResource.TMSUCCESS);
        } catch (XAException e) {
            return failPrepare(XaFailures.describe("XA end", e), e);
        }
        PrepareResult result = prepare(open);
        stored.afterPrepare(result);
        return result;
    }

    private PrepareResult prepare(BorrowedSession open) {
        try {
            int result = open.session().prepare(xid, () -> database.records().intactQuery(xid.transaction()));
            if (result != XAResource.XA_OK) {
                failPrepare("XA prepare returned " + result);
                return PrepareResult.UNKNOWN; // It has written its row, so it cannot be read-only.
            }
        } catch (XAException e) {
            PrepareResult failed = failPrepare(XaFailures.describe("XA prepare", e), e);
            return XaFailures.isRollback(e) ? failed : PrepareResult.UNKNOWN;
        }
        switch (database.dialect().prepared()) {
            case LOST_WITH_CONNECTION -> open.session().markPrepared();
            case BOUND_TO_CONNECTION -> {}
            case FREE -> release(open);
        }
        return PrepareResult.PREPARED;
    }

    /** Ends a read-only branch. It has no row to prove a commit, so it fails if it has written anything. */
    private PrepareResult completeReadOnly(BorrowedSession open) {
        useSdkTimeout();
        try {
            if (database.dialect().hasUncommittedChanges(open.connection())) {
                return failPrepare("the branch modified data although all of its methods are declared read-only");
            }
        } catch (SQLException e) {
            return failPrepare("the check for uncommitted changes failed: " + e.getMessage(), e);
        }
        rollBackLive();
        return PrepareResult.READ_ONLY;
    }

    private PrepareResult failPrepare(String reason) {
        return failPrepare(reason, null);
    }

    private PrepareResult failPrepare(String reason, @Nullable Exception cause) {
        LOG.warn("Failed to prepare a branch: transaction={}: {}", xid.transaction(), reason, cause);
        objection = reason;
        return PrepareResult.FAILED;
    }

    private void endWork(BorrowedSession open, int flag) throws XAException {
        if (state == State.ACTIVE) {
            state = State.ENDED;
            open.session().end(xid, flag);
        }
    }

    /**
     * While the preparing session is closing, MariaDB can acknowledge another session's commit without executing it.
     * Such a commit counts as unconfirmed, so that the branch's row is read (rule P4).
     */
    @Override
    public boolean commitPrepared() {
        BorrowedSession held = borrowed;
        if (held != null) {
            return report(completeAndRelease(held, resource -> resource.commit(xid, false)));
        }
        boolean acknowledged = database.completeOnSpare(xid, spare -> spare.commit(xid, false));
        stored.afterCommit(acknowledged);
        return acknowledged && !isBoundToConnection();
    }

    private boolean isBoundToConnection() {
        return database.dialect().prepared() == Prepared.BOUND_TO_CONNECTION;
    }

    @Override
    public boolean commitOnePhase() {
        BorrowedSession held = borrowed;
        if (held == null) {
            return report(Optional.of(BuiltInDialect.DAMAGED));
        }
        return report(findDamage()
                .or(() -> completeAndRelease(held, resource -> {
                    endWork(held, XAResource.TMSUCCESS);
                    resource.commit(xid, true);
                })));
    }

    /** Makes the failure of a commit the objection, and returns whether there was none. */
    private boolean report(Optional<String> failure) {
        objection = failure.orElse(null);
        return failure.isEmpty();
    }

    @Override
    public void rollBackLive() {
        BorrowedSession held = borrowed;
        if (held == null) {
            return;
        }
        if (held.session().isDisconnected()) {
            discard(held);
            return;
        }
        Optional<String> failure = completeAndRelease(held, resource -> {
            try {
                endWork(held, XAResource.TMFAIL);
            } catch (XAException e) {
                LOG.debug(
                        "XA end failed, probably because the branch is already rolled back: transaction={}",
                        xid.transaction(),
                        e);
            }
            resource.rollback(xid);
        });
        if (failure.isPresent()) {
            discard(held); // The objection stays, because the failure that has led to the rollback says more.
        }
    }

    @Override
    public void rollBack() {
        rollBackLive();
        if (database.mayBePrepared(xid.transaction())) {
            database.completeOnSpare(xid, spare -> database.dialect().rollBackPrepared(spare, xid));
        }
    }

    @Override
    public TombstoneResult writeTombstone() {
        return database.records().writeTombstone(xid.transaction());
    }

    @Override
    public boolean writeKnown(List<Member> members) {
        return database.records().writeKnown(xid.transaction(), members);
    }

    /**
     * Reads the branch's stored state. A session is still held at this point only after a failed prepare or commit.
     *
     * <p>That session is closed first if closing it cannot harm a prepared branch. On H2, it is closed only if the
     * database shows nothing or the connection is broken. The state is then read again, when the session can no longer
     * change it.
     */
    @Override
    public FactsRead readFacts() {
        BorrowedSession held = borrowed;
        if (held == null) {
            return stored.read();
        }
        if (database.dialect().prepared() == Prepared.LOST_WITH_CONNECTION) {
            FactsRead read = stored.read();
            boolean absent = read.facts() == Facts.NONE || read.facts() == Facts.FORGOTTEN;
            if (!absent && held.session().isOpen()) {
                return read;
            }
        }
        discard(held);
        return stored.read();
    }

    /**
     * MariaDB can acknowledge a commit without executing it. The branch is then missing from XA RECOVER, but still locks
     * the key of its row.
     */
    @Override
    public FactsRead readFactsAgain() {
        FactsRead read = readFacts();
        return read.facts() == Facts.NONE && isBoundToConnection() ? stored.readIfEnded() : read;
    }

    @Override
    public FoundPrepared foundPrepared() {
        stored.confirmPrepare();
        return ResourceBranch.super.foundPrepared();
    }

    /** Completes the branch on its own session and releases that, or keeps the session and returns the failure. */
    private Optional<String> completeAndRelease(BorrowedSession held, XaCall call) {
        try {
            call.on(held.session().resource());
        } catch (XAException e) {
            LOG.warn("Failed to complete a branch: transaction={} code={}", xid.transaction(), e.errorCode, e);
            return Optional.of(XaFailures.describe("XA completion", e));
        }
        release(held);
        return Optional.empty();
    }

    private void release(BorrowedSession held) {
        detach();
        if (reusable) {
            held.release();
        } else {
            held.discard();
        }
    }

    private void discard(BorrowedSession held) {
        detach();
        held.discard();
    }

    private void detach() {
        state = State.DETACHED;
        borrowed = null;
        rowInserted = false;
    }
}
