package io.assent.participant.internal.xa.resource;

import io.assent.participant.Deadline;
import io.assent.participant.internal.jdbc.dialect.BlockedSession;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.dialect.LockWaits;
import io.assent.participant.internal.jdbc.pool.BranchAdmission;
import io.assent.participant.internal.jdbc.pool.BranchPermit;
import io.assent.participant.internal.xa.branch.WaitSource;
import io.assent.protocol.AbortReason;
import io.assent.protocol.TransactionId;
import io.assent.protocol.deadlock.ObservedWait;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out which of one database's branches wait for rows, files or connections, and for whom. The coordinators use
 * this to detect deadlocks between services.
 *
 * <p>Waits form chains: if A waits for B, and B for C, then C is the <i>head</i>, which does not wait in this database.
 * Both A and B are reported as waiting for C, because aborting B would leave A waiting for C and end no deadlock. A
 * cycle inside the database has no head, and is left to the database.
 */
public final class DatabaseWaits implements WaitSource {

    /** The age at which a branch counts as <i>slow</i>. {@link #observe} runs no query until a branch is slow. */
    private static final long SLOW_MILLIS = 100;

    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(DatabaseWaits.class);

    private final XaDatabase database;
    private final DatabaseTraits traits;
    private final LockWaits locks;

    /** Whether the last attempt to read the lock waits failed, which has then been logged. */
    private volatile boolean failing;

    /** The end of the pause that follows repeated failures. */
    private volatile Deadline nextAttempt = Deadline.in(Duration.ZERO);

    /**
     * What a branch was doing before the database was queried.
     *
     * @param permit the branch's claim to a connection, which knows its transaction, session and age
     * @param activity its statement, or its wait for a connection or a file, or null if it was doing neither
     */
    private record Sample(BranchPermit permit, BranchPermit.@Nullable Activity activity) {

        Sample(BranchPermit permit) {
            this(permit, permit.activity());
        }

        /** Returns whether the branch is still in the same statement or wait, so that the query's result applies. */
        boolean isCurrent() {
            return activity != null && activity == permit.activity();
        }
    }

    /**
     * The blocker at the end of a chain of waits.
     *
     * @param prepared the blocker's transaction if the database reports the blocker as a prepared branch, or else null
     */
    private record Head(String session, @Nullable TransactionId prepared) {

        /** Returns the heads of all chains that begin at these sessions. */
        static List<Head> findAll(List<String> waiters, Map<String, List<BlockedSession>> waitsBySession) {
            return heads(waiters, waitsBySession).stream()
                    .map(lastWait -> new Head(lastWait.blocker(), lastWait.prepared()))
                    .toList();
        }

        /** Returns the head's transaction, or null if it is neither prepared nor a branch of this instance. */
        @Nullable
        TransactionId transaction(Map<String, TransactionId> ownSessions) {
            return prepared != null ? prepared : ownSessions.get(session);
        }
    }

    /**
     * The heads for which a branch waits.
     *
     * @param transactions the heads whose transaction this instance knows
     * @param sessions the database sessions of the other heads
     */
    private record Blockers(List<TransactionId> transactions, List<String> sessions) {

        static final Blockers NONE = new Blockers(List.of(), List.of());

        boolean isEmpty() {
            return transactions.isEmpty() && sessions.isEmpty();
        }
    }

    public DatabaseWaits(XaDatabase database, DatabaseTraits traits, LockWaits locks) {
        this.database = database;
        this.traits = traits;
        this.locks = locks;
        readLocks(); // Reports a missing privilege at startup.
    }

    @Override
    public List<Observation> observe() {
        BranchAdmission admission = database.pool().admission();
        List<Sample> open = admission.granted().stream().map(Sample::new).toList();
        if (open.stream().noneMatch(sample -> isSlow(sample.permit()))) {
            return List.of();
        }
        Map<String, List<BlockedSession>> waitsBySession = readLocks();
        // A connection may have passed to another branch during the query.
        Set<BranchPermit> stillOpen = Set.copyOf(admission.granted());
        List<Sample> remaining = open.stream()
                .filter(sample -> stillOpen.contains(sample.permit()))
                .toList();
        List<Observation> observed = new ArrayList<>(lockWaits(remaining, waitsBySession));
        observed.addAll(connectionWaits(admission, stillOpen));
        return List.copyOf(observed);
    }

    /** Reports the branches that wait for a lock, and those that block a session outside this instance's branches. */
    private List<Observation> lockWaits(List<Sample> open, Map<String, List<BlockedSession>> waitsBySession) {
        Map<String, TransactionId> ownSessions = transactionsBySession(open);
        Set<String> blockingOthers = blockersOfOtherSessions(ownSessions.keySet(), waitsBySession);
        List<Observation> observed = new ArrayList<>();
        for (Sample sample : open) {
            Blockers blockers = blockersOf(sample, ownSessions, waitsBySession);
            if (!blockers.isEmpty()) {
                observed.add(observation(sample, ObservedWait.Resource.LOCK, blockers));
            } else if (blockingOthers.contains(sample.permit().session())) {
                observed.add(onlyBlocksOthers(sample));
            }
        }
        return observed;
    }

    private static Map<String, TransactionId> transactionsBySession(List<Sample> open) {
        Map<String, TransactionId> transactions = new HashMap<>();
        for (Sample sample : open) {
            String session = sample.permit().session();
            if (session != null) {
                transactions.put(session, sample.permit().transaction());
            }
        }
        return transactions;
    }

    /** Returns the sessions at the heads of the chains that begin outside this instance's branches. */
    private static Set<String> blockersOfOtherSessions(
            Set<String> ownSessions, Map<String, List<BlockedSession>> waitsBySession) {
        List<String> others = waitsBySession.keySet().stream()
                .filter(session -> !ownSessions.contains(session))
                .toList();
        return Head.findAll(others, waitsBySession).stream().map(Head::session).collect(Collectors.toSet());
    }

    /** Returns the heads for which a branch waits, or none if it has moved on since the sample was taken. */
    private static Blockers blockersOf(
            Sample sample, Map<String, TransactionId> ownSessions, Map<String, List<BlockedSession>> waitsBySession) {
        String session = sample.permit().session();
        BranchPermit.Activity activity = sample.activity();
        if (activity == null || !sample.isCurrent()) {
            return Blockers.NONE;
        }
        List<TransactionId> transactions = new ArrayList<>();
        List<String> sessions = new ArrayList<>();
        TransactionId blockerOutsideDatabase = activity.blocker(); // Such as the holder of a file's lock.
        if (blockerOutsideDatabase != null) {
            transactions.add(blockerOutsideDatabase);
        }
        List<String> waiters = session == null ? List.of() : List.of(session);
        for (Head head : Head.findAll(waiters, waitsBySession)) {
            TransactionId transaction = head.transaction(ownSessions);
            if (transaction != null) {
                transactions.add(transaction);
            } else {
                sessions.add(head.session());
            }
        }
        return new Blockers(transactions, sessions);
    }

    /**
     * Reports the branches that wait for a connection, as waiting for all branches that have one. Any of those ends the
     * wait when it releases its connection, so nothing is reported unless all of them are slow.
     */
    private List<Observation> connectionWaits(BranchAdmission admission, Set<BranchPermit> withConnection) {
        if (!withConnection.stream().allMatch(DatabaseWaits::isSlow)) {
            return List.of();
        }
        Blockers blockers = new Blockers(
                withConnection.stream().map(BranchPermit::transaction).toList(), List.of());
        return admission.waitingHolders().stream()
                .filter(DatabaseWaits::isSlow)
                .map(waiter -> observation(new Sample(waiter), ObservedWait.Resource.CONNECTION, blockers))
                .toList();
    }

    /**
     * Reports a branch that waits for nothing, but blocks a session that may be another instance's branch. That
     * instance knows only the blocker's session, so this report supplies the blocker's transaction.
     */
    private Observation onlyBlocksOthers(Sample sample) {
        return observation(sample, /* resource= */ null, Blockers.NONE);
    }

    private Observation observation(Sample sample, ObservedWait.@Nullable Resource resource, Blockers blockers) {
        BranchPermit permit = sample.permit();
        return new Observation(
                new ObservedWait(
                        permit.transaction(),
                        permit.session(),
                        permit.ageMillis(),
                        resource,
                        blockers.transactions(),
                        blockers.sessions()),
                reason -> cancel(sample, reason));
    }

    /**
     * Interrupts the victim's wait in this process, and then cancels its statement at the server if it still runs. The
     * statement is cancelled only if the session is confirmed to be the victim's, because the server could otherwise
     * cancel an unrelated statement.
     */
    private void cancel(Sample victim, AbortReason reason) {
        BranchPermit permit = victim.permit();
        permit.cancel(victim.activity(), reason);
        String session = permit.isSessionConfirmed() ? permit.session() : null;
        try {
            if (session != null && victim.isCurrent()) {
                locks.cancel(database.pool().spares(), session, victim::isCurrent);
            }
        } catch (SQLException e) {
            LOG.warn("Failed to cancel a statement: transaction={} cause={}", permit.transaction(), e.getMessage());
        }
    }

    private static boolean isSlow(BranchPermit permit) {
        return permit.ageMillis() >= SLOW_MILLIS;
    }

    /** Returns the database's lock waits by waiting session, or none if they cannot be read. */
    private Map<String, List<BlockedSession>> readLocks() {
        if (!nextAttempt.isOver()) {
            return Map.of();
        }
        try (Connection connection = database.pool().spares().getConnection()) {
            List<BlockedSession> pairs = locks.read(connection, database, traits);
            failing = false;
            return pairs.stream().collect(Collectors.groupingBy(BlockedSession::waiter));
        } catch (SQLException e) {
            onReadFailure(e);
            return Map.of();
        }
    }

    /** Logs the first failure in a row. Each further one pauses the reads instead. */
    private void onReadFailure(SQLException failure) {
        if (failing) {
            nextAttempt = Deadline.in(PAUSE_AFTER_FAILURE);
        } else {
            LOG.warn(
                    "Failed to read the database's lock waits, so a deadlock between services may last until a"
                            + " timeout. If a privilege is missing, grant it and restart the service. {}"
                            + " participant={} cause={}",
                    locks.remedy(),
                    database.participant(),
                    failure.getMessage());
        }
        failing = true;
    }

    /** Follows the waits of the sessions, and returns the last wait of each chain. Its blocker is the chain's head. */
    public static List<BlockedSession> heads(List<String> sessions, Map<String, List<BlockedSession>> waitsBySession) {
        List<BlockedSession> lastWaits = new ArrayList<>();
        Set<String> visited = new HashSet<>(sessions);
        Deque<String> pending = new ArrayDeque<>(sessions);
        while (!pending.isEmpty()) {
            String waiter = pending.remove();
            for (BlockedSession wait : waitsBySession.getOrDefault(waiter, List.of())) {
                boolean blockerIsHead = !waitsBySession.containsKey(wait.blocker());
                if (blockerIsHead) {
                    lastWaits.add(wait);
                } else if (visited.add(wait.blocker())) {
                    pending.add(wait.blocker());
                }
            }
        }
        return lastWaits;
    }
}
