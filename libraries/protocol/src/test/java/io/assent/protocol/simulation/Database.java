package io.assent.protocol.simulation;

import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import io.assent.protocol.participant.Facts;
import io.assent.protocol.state.Horizon;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Models a participant's database, with row locks and the unique key of {@code assent_branch}. Only prepared branches
 * survive the loss of their connection. Every change is durable when its method returns.
 */
final class Database {

    static final int ACCOUNTS = 40;

    private final String participant;
    private final InvariantChecker checker;
    private final Hooks hooks;
    private final Scheduler scheduler;
    private final long[] balances = new long[ACCOUNTS];
    private final Map<TransactionId, Session> live = new TreeMap<>();
    private final Map<TransactionId, Session> prepared = new TreeMap<>();
    private final Map<TransactionId, Facts> rows = new TreeMap<>();
    private final Map<TransactionId, List<Member>> known = new TreeMap<>();
    private Horizon horizon = Horizon.NONE;

    /** A change of an account by one business call. */
    record Effect(int id, int account, long delta) {}

    /** The uncommitted work of a connection or a prepared branch. */
    static final class Session {
        final TransactionId transaction;
        boolean holdsKey;
        boolean ended;
        /** Whether the branch is still bound to its connection, so that no other connection may finish it. */
        boolean bound;
        /** Whether a command is still running. Closing the connection does not cancel it. */
        boolean inFlight;

        private final List<Effect> effects = new ArrayList<>();

        Session(TransactionId transaction) {
            this.transaction = transaction;
        }

        boolean has(@Nullable Effect effect) {
            return !ended && effects.contains(effect);
        }
    }

    /** The state of the unique key of a branch's row. */
    enum Key {
        FREE,
        TOMBSTONE,
        COMMITTED,
        HELD,
        FORGOTTEN
    }

    Database(String participant, InvariantChecker checker, Hooks hooks, Scheduler scheduler) {
        this.participant = participant;
        this.checker = checker;
        this.hooks = hooks;
        this.scheduler = scheduler;
    }

    /** Adds a branch's state change to the fingerprint of the run. */
    private void note(TransactionId id, String what) {
        scheduler.note(31L * id.hashCode() + what.hashCode());
    }

    String participant() {
        return participant;
    }

    // Work.

    /** Opens a branch, or returns null if it already exists. */
    @Nullable
    Session open(TransactionId id) {
        if (live.containsKey(id) || prepared.containsKey(id)) {
            return null;
        }
        Session session = new Session(id);
        live.put(id, session);
        return session;
    }

    private Key key(TransactionId id) {
        Facts row = rows.get(id);
        if (row != null) {
            return row == Facts.COMMITTED ? Key.COMMITTED : Key.TOMBSTONE;
        }
        Session alive = live.get(id);
        Session promised = prepared.get(id);
        boolean held = hooks.rowComesWithWork()
                && ((alive != null && alive.holdsKey) || (promised != null && promised.holdsKey));
        return held ? Key.HELD : Key.FREE;
    }

    /** Inserts the row of the branch inside the branch. */
    Key insertRow(Session session) {
        Key key = key(session.transaction);
        if (key == Key.FREE && hooks.checksHorizonBeforeWork() && horizon.covers(session.transaction)) {
            return Key.FORGOTTEN;
        }
        if (key == Key.FREE) {
            session.holdsKey = true;
        }
        return key;
    }

    /** Does the work of a call; false when another branch has locked the account. */
    boolean work(Session session, Effect effect) {
        if (session.ended || isLocked(effect.account(), session)) {
            return false;
        }
        session.effects.add(effect);
        return true;
    }

    /** Returns the other transactions that have written to an account's page. The accounts fill two pages. */
    List<TransactionId> pageHolders(int account, TransactionId waiter) {
        return Stream.concat(live.values().stream(), prepared.values().stream())
                .filter(other -> other.effects.stream().anyMatch(effect -> effect.account() % 2 == account % 2))
                .map(other -> other.transaction)
                .filter(holder -> !holder.equals(waiter))
                .toList();
    }

    private boolean isLocked(int account, Session by) {
        for (Session other : live.values()) {
            if (other != by && other.effects.stream().anyMatch(e -> e.account() == account)) {
                return true;
            }
        }
        for (Session other : prepared.values()) {
            if (other != by && other.effects.stream().anyMatch(e -> e.account() == account)) {
                return true;
            }
        }
        return false;
    }

    // The end of a branch.

    PrepareResult prepare(Session session) {
        TransactionId id = session.transaction;
        if (session.ended || live.get(id) != session) {
            return PrepareResult.FAILED;
        }
        live.remove(id);
        session.ended = true;
        if (!session.holdsKey && session.effects.isEmpty()) {
            checker.leftReadOnly(participant, id);
            return PrepareResult.READ_ONLY;
        }
        prepared.put(id, session);
        session.bound = true;
        checker.prepared(participant, id);
        note(id, "prepared");
        return PrepareResult.PREPARED;
    }

    /** Commits the prepared branch; false when it is not there, or bound to another connection. */
    boolean commit(TransactionId id, @Nullable Session own, boolean bindsConnections) {
        Session session = prepared.get(id);
        if (session == null || (bindsConnections && session.bound && session != own)) {
            return false;
        }
        prepared.remove(id);
        settle(session, session.holdsKey);
        return true;
    }

    boolean commitOnePhase(Session session) {
        if (session.ended || live.get(session.transaction) != session) {
            return false;
        }
        live.remove(session.transaction);
        session.ended = true;
        settle(session, hooks.provesOnePhase());
        return true;
    }

    private void settle(Session session, boolean withRow) {
        Set<Integer> done = new TreeSet<>();
        for (Effect effect : session.effects) {
            balances[effect.account()] += effect.delta();
            checker.effectCommitted(participant, session.transaction, done.add(effect.id()));
        }
        if (withRow) {
            rows.put(session.transaction, Facts.COMMITTED);
        }
        checker.committed(participant, session.transaction, done);
        note(session.transaction, "committed");
    }

    /** Ends a connection: live work is gone, a prepared branch stays. */
    void close(Session session) {
        session.bound = false;
        if (!session.ended && !session.inFlight) {
            session.ended = true;
            live.remove(session.transaction, session);
        }
    }

    /** Rolls back the prepared branch, unless it is not there, or bound to another connection. */
    void rollBackPrepared(TransactionId told, @Nullable Session own, boolean bindsConnections) {
        TransactionId id = hooks.rollbackTarget(told, prepared.keySet());
        Session session = prepared.get(id);
        if (session != null && (!bindsConnections || !session.bound || session == own)) {
            prepared.remove(id);
            checker.rolledBack(participant, id);
            note(id, "rolled back");
        }
    }

    TombstoneResult writeTombstone(TransactionId id) {
        if (horizon.covers(id)) {
            return TombstoneResult.UNKNOWN;
        }
        switch (key(id)) {
            case FREE -> {
                rows.put(id, Facts.ABORTED);
                checker.rolledBack(participant, id);
                note(id, "buried");
                return TombstoneResult.STANDS;
            }
            case TOMBSTONE -> {
                return TombstoneResult.STANDS;
            }
            case COMMITTED -> {
                return TombstoneResult.COMMITTED;
            }
            case HELD -> {
                return TombstoneResult.KEY_HELD;
            }
            case FORGOTTEN -> {} // Handled above.
        }
        throw new IllegalStateException();
    }

    // Durable state.

    boolean isPrepared(TransactionId id) {
        return prepared.containsKey(id);
    }

    boolean isLive(TransactionId id) {
        return live.containsKey(id);
    }

    /** The row of the branch: COMMITTED, ABORTED or NONE. */
    Facts row(TransactionId id) {
        return rows.getOrDefault(id, Facts.NONE);
    }

    /** Persists the commit decision. */
    void persistDecision(TransactionId id, List<Member> members) {
        List<Member> before = known.get(id);
        if (before == null || before.isEmpty()) {
            known.put(id, members);
        }
        checker.preCommitted(participant, id);
        note(id, "known");
    }

    /** Returns the members of the persisted decision, or null if there is none. */
    @Nullable
    List<Member> known(TransactionId id) {
        return known.get(id);
    }

    List<TransactionId> inDoubt() {
        return new ArrayList<>(prepared.keySet());
    }

    /** Stores the horizon, and deletes the rows that it covers. */
    void forget(Horizon next) {
        if (next.compareTo(horizon) > 0) {
            horizon = next;
            rows.keySet().removeIf(next::covers);
            known.keySet().removeIf(next::covers);
        }
    }

    /** Deletes the rows of all finished branches, regardless of the horizon. */
    void forgetAll() {
        rows.clear();
        known.clear();
    }

    Horizon horizon() {
        return horizon;
    }

    long total() {
        long sum = 0;
        for (long balance : balances) {
            sum += balance;
        }
        return sum;
    }

    /** Returns whether there are no live or prepared branches. */
    boolean isQuiet() {
        return live.isEmpty() && prepared.isEmpty();
    }

    @Override
    public String toString() {
        return participant + " live=" + live.keySet() + " prepared=" + prepared.keySet();
    }
}
