package io.assent.participant.internal.xa.resource;

import io.assent.participant.Deadline;
import io.assent.participant.facts.Dialect.Prepared;
import io.assent.participant.internal.jdbc.IsolationControl;
import io.assent.participant.internal.jdbc.dialect.BranchXid;
import io.assent.participant.internal.jdbc.dialect.BuiltInDialect;
import io.assent.participant.internal.jdbc.pool.BorrowedSession;
import io.assent.participant.internal.jdbc.pool.BranchPermit;
import io.assent.participant.internal.jdbc.pool.XaSession;
import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.resource.ResourceBranch;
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
 * Performs the database operations of one branch as an XA transaction: begin, prepare, commit and rollback.
 *
 * <p>This object knows only the {@linkplain HeldSession session that it holds}. The branch's own state is in the
 * database, because the branch may have been prepared elsewhere or before a restart. If this object holds no session,
 * it completes the branch on one of the pool's spare sessions.
 *
 * <p>Before a branch writes, it inserts its <i>branch row</i>, which serves three purposes. The row's key prevents the
 * same branch from being opened twice. If the row has vanished before the prepare, the database has rolled back work.
 * If the row is visible to other sessions, the branch has committed. Where the insert would take the branch's snapshot
 * too early, the session <i>defers</i> it, at the latest until the prepare (rule P3).
 *
 * <p>If the database keeps prepared branches after their connection has closed, a session that has failed is closed
 * before the stored state is read. That session can then no longer change the state, and another session can complete
 * the branch.
 */
final class XaBranch implements ResourceBranch {

    private static final Logger LOG = LoggerFactory.getLogger(XaBranch.class);

    private final BranchXid xid;
    private final XaDatabase database;
    private final BranchFactReader factReader;
    private final HeldSession heldSession;

    /**
     * Changes the branch's isolation level by restarting its XA transaction. The session's {@link IsolationControl}
     * calls this only before the application first uses the transaction.
     */
    private final IsolationControl.Restart restarter = this::restartAt;

    /**
     * Why the latest operation has failed, or null. It is only reported by {@link #objection()}, and never affects an
     * operation.
     */
    private @Nullable String objection;

    /** The deadline of the latest unit of work, which limits how long its statements wait for the database. */
    private Deadline unitDeadline = Deadline.in(Duration.ZERO);

    XaBranch(BranchXid xid, XaDatabase database) {
        this.xid = xid;
        this.database = database;
        this.heldSession = new HeldSession(xid);
        this.factReader = new BranchFactReader(xid.transaction(), database);
    }

    @Override
    public Optional<Obstacle> begin(Opening opening) {
        boolean isNewBranch = opening.open();
        Optional<Obstacle> openFailure = isNewBranch ? open(opening) : Optional.empty();
        if (openFailure.isPresent()) {
            return openFailure;
        }
        heldSession.useSdkTimeout();
        Optional<Obstacle> obstacle = insertRow(opening);
        unitDeadline = opening.until();
        configureSessionForUnit(opening);
        return obstacle;
    }

    /** Lets the unit's statements wait until its deadline, and allows a new branch to change its isolation level. */
    private void configureSessionForUnit(Opening opening) {
        BorrowedSession held = heldSession.current();
        if (held == null) {
            return; // A failed insert or the deadline has rolled the branch back.
        }
        held.session().networkTimeout().allowUntil(unitDeadline);
        boolean isNewBranch = opening.open();
        if (isNewBranch) {
            boolean declaresIsolation = opening.isolation() != Isolation.DEFAULT;
            held.session().isolationControl().begin(restarter, declaresIsolation);
        }
    }

    /** Inserts the branch row if that is needed and missing. A new branch that cannot insert it is rolled back. */
    private Optional<Obstacle> insertRow(Opening opening) {
        // Read-only work needs no row, provided that the database can later confirm that the branch has no changes.
        boolean needsRow = opening.insertRow() || !database.dialect().knowsUncommittedChanges();
        if (!needsRow || heldSession.hasBranchRow()) {
            return Optional.empty();
        }
        boolean isNewBranch = opening.open();
        Optional<Obstacle> obstacle = isNewBranch
                ? database.records().insertInNewBranch(connection(), xid.transaction())
                : database.records().insertInBranch(connection(), xid.transaction());
        heldSession.setHasBranchRow(obstacle.isEmpty());
        if (obstacle.isPresent() && isNewBranch) {
            rollBackLive();
        }
        if (obstacle.equals(Optional.of(Obstacle.FAILED))) {
            objection = "The insert into assent_branch failed. The participant's log has the details";
        }
        return obstacle;
    }

    /** Borrows a session, and starts the XA transaction on it. */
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
            heldSession.attach(opened);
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
        BorrowedSession held = heldSession.current();
        if (held == null) {
            throw new IllegalStateException("The branch of " + xid.transaction() + " is not open");
        }
        return held.connection();
    }

    @Override
    public void preventReuse() {
        heldSession.preventReuse();
    }

    @Override
    public boolean isIntact() {
        return findDamage().isEmpty();
    }

    /**
     * Returns why the branch may lack some of its work, or empty if it is intact. An SQL error that the application has
     * caught may have rolled back the whole transaction, and a YES vote would then lose that work (rule P10). Such a
     * rollback also removes the branch row, so this method looks for that row, after running any deferred insert.
     */
    private Optional<String> findDamage() {
        heldSession.useSdkTimeout();
        try {
            Connection connection = heldSession.require().connection();
            XaSession.of(connection).insertDeferredRow();
            boolean intact =
                    !heldSession.hasBranchRow() || database.records().isVisibleInBranch(connection, xid.transaction());
            return intact ? Optional.empty() : Optional.of(BuiltInDialect.DAMAGED);
        } catch (SQLException e) {
            LOG.info("A branch failed its integrity check: transaction={} cause={}", xid.transaction(), e.getMessage());
            return Optional.of(BuiltInDialect.DAMAGED + ": " + e.getMessage());
        }
    }

    @Override
    public boolean restart(Deadline deadline) {
        unitDeadline = deadline;
        try {
            BorrowedSession held = heldSession.require();
            restartAt(held.connection().getTransactionIsolation());
            held.session().isolationControl().begin(restarter, /* declared= */ true);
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
     * <p>The rollback frees the key of the branch row until the row is inserted again. If an abort's tombstone or
     * another instance takes the key meanwhile, the branch fails (rule P3).
     *
     * <p>Any failure closes the session, so that an application that catches the exception cannot work outside the
     * branch.
     */
    private void restartAt(int isolation) throws SQLException {
        BorrowedSession held = heldSession.require();
        try {
            heldSession.endWork(held, XAResource.TMSUCCESS);
            held.session().resource().rollback(xid);
            held.session().leaveForRestart();
            if (held.connection().getTransactionIsolation() != isolation) {
                held.connection().setTransactionIsolation(isolation);
            }
            held.session().begin(xid);
            heldSession.restarted();
            Optional<Obstacle> obstacle = heldSession.hasBranchRow()
                    ? database.records().insertInNewBranch(held.connection(), xid.transaction())
                    : Optional.empty();
            if (obstacle.isPresent()) {
                throw new SQLException("The branch could not insert its row again: " + obstacle.get());
            }
        } catch (SQLException | XAException | RuntimeException e) {
            held.session().terminate();
            throw new SQLException("Failed to restart the branch of " + xid.transaction(), e);
        }
        held.session().networkTimeout().allowUntil(unitDeadline);
    }

    @Override
    public Optional<String> objection() {
        return Optional.ofNullable(objection)
                .or(() -> database.records().failures().of(xid.transaction()));
    }

    @Override
    public PrepareResult prepare() {
        objection = null;
        BorrowedSession held = heldSession.current();
        if (held == null) {
            return failPrepare("the branch has lost its connection");
        }
        if (!heldSession.hasBranchRow()) {
            return completeReadOnly(held);
        }
        try {
            held.session().insertDeferredRow();
        } catch (SQLException e) {
            return failPrepare(BuiltInDialect.DAMAGED + ": " + e.getMessage());
        }
        // Some sessions check the branch row as part of XA prepare, so that no separate query is needed.
        boolean prepareIncludesCheck = heldSession.isActive() && held.session().checksAtPrepare();
        Optional<String> damage = prepareIncludesCheck ? Optional.empty() : findDamage();
        if (damage.isPresent()) {
            return failPrepare(damage.get());
        }
        try {
            heldSession.endWork(held, XAResource.TMSUCCESS);
        } catch (XAException e) {
            return failPrepare(XaFailures.describe("XA end", e), e);
        }
        PrepareResult result = callXaPrepare(held);
        factReader.recordPrepare(result);
        return result;
    }

    /** Calls XA prepare. After a failure, the branch may be prepared unless the database has reported a rollback. */
    private PrepareResult callXaPrepare(BorrowedSession held) {
        try {
            int result = held.session().prepare(xid, () -> database.records().intactQuery(xid.transaction()));
            if (result != XAResource.XA_OK) {
                recordPrepareFailure("XA prepare returned " + result, null);
                return PrepareResult.UNKNOWN; // The branch has written its row, so XA_RDONLY cannot be right.
            }
        } catch (XAException e) {
            recordPrepareFailure(XaFailures.describe("XA prepare", e), e);
            return XaFailures.isRollback(e) ? PrepareResult.FAILED : PrepareResult.UNKNOWN;
        }
        keepOrReleasePrepared(held);
        return PrepareResult.PREPARED;
    }

    /** Releases the session of the prepared branch, unless the engine needs it until the decision. */
    private void keepOrReleasePrepared(BorrowedSession held) {
        switch (database.dialect().prepared()) {
            // The mark postpones any close of the session, which would roll the branch back.
            case LOST_WITH_CONNECTION -> held.session().markPrepared();
            case BOUND_TO_CONNECTION -> {} // No other session can complete the branch while this one is open.
            case FREE -> heldSession.release(held);
        }
    }

    /** Ends a read-only branch. It has no row to prove a commit, so it fails if it has written anything. */
    private PrepareResult completeReadOnly(BorrowedSession held) {
        heldSession.useSdkTimeout();
        try {
            if (database.dialect().hasUncommittedChanges(held.connection())) {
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
        recordPrepareFailure(reason, cause);
        return PrepareResult.FAILED;
    }

    private void recordPrepareFailure(String reason, @Nullable Exception cause) {
        LOG.warn("Failed to prepare a branch: transaction={}: {}", xid.transaction(), reason, cause);
        objection = reason;
    }

    /**
     * Commits the prepared branch on its own session, or else on a spare one.
     *
     * <p>While the preparing session is closing, MariaDB can acknowledge another session's commit without executing it.
     * On such an engine, a commit on a spare session counts as unconfirmed, so that the branch's row is read (rule P4).
     */
    @Override
    public boolean commitPrepared() {
        BorrowedSession held = heldSession.current();
        if (held != null) {
            Optional<String> failure =
                    completeAndRelease(held, resource -> resource.commit(xid, /* onePhase= */ false));
            return recordCommitResult(failure);
        }
        boolean acknowledged = database.completeOnSpare(xid, spare -> spare.commit(xid, /* onePhase= */ false));
        factReader.recordCommit(acknowledged);
        return acknowledged && !isBoundToConnection();
    }

    private boolean isBoundToConnection() {
        return database.dialect().prepared() == Prepared.BOUND_TO_CONNECTION;
    }

    @Override
    public boolean commitOnePhase() {
        BorrowedSession held = heldSession.current();
        if (held == null) {
            return recordCommitResult(Optional.of(BuiltInDialect.DAMAGED));
        }
        Optional<String> damage = findDamage();
        if (damage.isPresent()) {
            return recordCommitResult(damage);
        }
        Optional<String> failure = completeAndRelease(held, resource -> {
            heldSession.endWork(held, XAResource.TMSUCCESS);
            resource.commit(xid, /* onePhase= */ true);
        });
        return recordCommitResult(failure);
    }

    /** Keeps the failure of a commit for {@link #objection()}, and returns whether the commit has succeeded. */
    private boolean recordCommitResult(Optional<String> failure) {
        objection = failure.orElse(null);
        return failure.isEmpty();
    }

    @Override
    public void rollBackLive() {
        BorrowedSession held = heldSession.current();
        if (held == null) {
            return;
        }
        if (held.session().isDisconnected()) {
            heldSession.discard(held);
            return;
        }
        Optional<String> failure = completeAndRelease(held, resource -> {
            try {
                heldSession.endWork(held, XAResource.TMFAIL);
            } catch (XAException e) {
                LOG.debug(
                        "XA end failed, probably because the branch is already rolled back: transaction={}",
                        xid.transaction(),
                        e);
            }
            resource.rollback(xid);
        });
        if (failure.isPresent()) {
            // This failure does not replace the objection, which tells why the branch had to roll back.
            heldSession.discard(held);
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
     * <p>That session could still change the state, so it is closed before the read. On H2, however, closing it would
     * roll back a prepared branch (rule P8). There the state is read first, and the session is closed only if the
     * database has no trace of the branch, or if the connection is already broken.
     */
    @Override
    public FactsRead readFacts() {
        BorrowedSession held = heldSession.current();
        if (held == null) {
            return factReader.read();
        }
        boolean closingRollsBackPrepared = database.dialect().prepared() == Prepared.LOST_WITH_CONNECTION;
        if (closingRollsBackPrepared) {
            FactsRead read = factReader.read();
            boolean absent = read.facts() == Facts.NONE || read.facts() == Facts.FORGOTTEN;
            boolean mayHoldPreparedBranch = !absent && held.session().isOpen();
            if (mayHoldPreparedBranch) {
                return read;
            }
        }
        heldSession.discard(held);
        return factReader.read();
    }

    /**
     * Repeats a read that has found no trace of the branch.
     *
     * <p>After MariaDB has acknowledged a commit without executing it, the branch is missing from XA RECOVER, but still
     * locks the key of its row. On such an engine, the branch therefore counts as absent only if that key is free (rule
     * P4).
     */
    @Override
    public FactsRead readFactsAgain() {
        FactsRead read = readFacts();
        return read.facts() == Facts.NONE && isBoundToConnection() ? factReader.readIfEnded() : read;
    }

    @Override
    public FoundPrepared foundPrepared() {
        factReader.awaitPrepareOnStandby();
        return ResourceBranch.super.foundPrepared();
    }

    /**
     * Commits or rolls back the branch on its own session, and then releases the session.
     *
     * @return empty on success, or else a description of the failure, in which case the session is still held
     */
    private Optional<String> completeAndRelease(BorrowedSession held, XaCall call) {
        try {
            call.on(held.session().resource());
        } catch (XAException e) {
            LOG.warn("Failed to complete a branch: transaction={} code={}", xid.transaction(), e.errorCode, e);
            return Optional.of(XaFailures.describe("XA completion", e));
        }
        heldSession.release(held);
        return Optional.empty();
    }
}
