package io.assent.coordinator.leader;

import io.assent.protocol.TransactionId;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.Step;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a leader's term on purpose without aborting its transactions.
 *
 * <p>A new term aborts every transaction that is not in the log (U1). The leader therefore holds new begin requests,
 * waits for its transactions to finish, passes the remaining ones on through the log, and only then transfers
 * leadership. If the transfer fails, the leader serves the held requests itself.
 *
 * <p>A slow transaction must not pause the whole group. Unless the node is stopping, the leader serves requests again
 * while it waits for such a transaction, and then retries. It stops doing so after the drain timeout, because under a
 * load of slow transactions no attempt would succeed.
 *
 * <p>Confined to the group's event loop.
 */
final class Handover {

    /** The sequence number at which the leader starts a new term, which leaves half of the range for retries. */
    static final long RENEWAL_SEQUENCE = 1L << 31;

    /** The highest sequence number that fits into a transaction ID. */
    static final long LAST_SEQUENCE = (1L << 32) - 1;

    /** Logs under the name of {@link Leader}, which is where operators expect these lines. */
    private static final Logger LOG = LoggerFactory.getLogger(Leader.class);

    /** How long the drain before a shutdown also waits for transactions that the next leader could continue. */
    private static final long SHUTDOWN_GRACE_MILLIS = 1_000;

    /** The same for a node that keeps running. It is short, because no transaction of the group begins meanwhile. */
    private static final long TRANSFER_GRACE_MILLIS = 200;

    /** How long an attempt that can be postponed holds begin requests, and the least time between two attempts. */
    private static final long ATTEMPT_MILLIS = 400;

    private static final long PASS_ON_TIMEOUT_MILLIS = 2_000;
    private static final long CHECK_INTERVAL_MILLIS = 5;
    private static final long RENEWAL_RETRY_MILLIS = 60_000;
    private static final int MAX_HELD = 8_192;

    private enum Stage {
        /** No handover is in progress. */
        SERVING,
        /** Begin requests are held while the open transactions finish. */
        DRAINING,
        /** Begin requests are served while slow transactions finish. */
        POSTPONED,
        /** The records of the transactions that are passed on have not all been applied. */
        PASSING_ON,
        /** The log is transferring leadership. */
        TRANSFERRING,
        /** The node is stopping and no other replica has taken over. */
        STOPPED
    }

    private final Leader.Context context;
    private final TransactionTable table;
    private final TransactionDriver driver;
    private final Consumer<Request.Begin> begin;
    private final List<Request.Begin> held = new ArrayList<>();
    private final List<TransactionId> unlogged = new ArrayList<>();

    /** The transactions that have postponed this handover, each with the time at which the wait for it ends. */
    private final Map<TransactionId, Long> slow = new HashMap<>();

    private Stage stage = Stage.SERVING;
    private Predicate<String> eligible = any -> true;
    private boolean stopping;
    private boolean exhaustionLogged;
    private long startedAt;
    private long stageSince;
    private long nextCheckAt;
    private long nextRenewalAt;

    /** Creates an instance that passes the held requests to {@code begin} if a transfer fails. */
    Handover(Leader.Context context, TransactionTable table, TransactionDriver driver, Consumer<Request.Begin> begin) {
        this.context = context;
        this.table = table;
        this.driver = driver;
        this.begin = begin;
    }

    /**
     * Starts a handover to one of the given replicas, or redirects the one in progress. Does nothing if none of them is
     * a responsive follower, so that a request that cannot succeed delays no transaction.
     */
    void transferTo(Predicate<String> replicas) {
        if (!stopping && hasFollower(replicas)) {
            start(replicas, "transfer");
        }
    }

    /** Starts a handover to any replica. If there is no other, this one steps down and is elected again. */
    void renewTerm() {
        if (!stopping) {
            start(any -> true, "replication");
        }
    }

    /** Starts a handover after which this leader never begins a transaction, even if no other replica takes over. */
    void stop() {
        if (!stopping) {
            stopping = true;
            start(replica -> !replica.equals(context.log().replica()), "shutdown");
        }
    }

    /** Returns whether no handover is in progress. */
    boolean isServing() {
        return stage == Stage.SERVING;
    }

    /** Returns whether the node is stopping and nothing more can be done for this leader's transactions. */
    boolean isStopped() {
        return stage == Stage.STOPPED;
    }

    private boolean hasFollower(Predicate<String> replicas) {
        return context.log().status().replicas().stream()
                .anyMatch(replica ->
                        replica.role() == Log.Role.FOLLOWER && replica.id() != null && replicas.test(replica.id()));
    }

    private void start(Predicate<String> replicas, String reason) {
        eligible = replicas;
        if (stage == Stage.SERVING || (stage == Stage.POSTPONED && stopping)) {
            startedAt = context.now();
            slow.clear();
            LOG.info(
                    "Holding new transactions until the open ones have finished: group={} reason={} open={}",
                    context.group(),
                    reason,
                    table.size());
            enter(Stage.DRAINING);
        }
    }

    private void enter(Stage next) {
        stage = next;
        stageSince = context.now();
        nextCheckAt = stageSince;
    }

    // Requests

    /** Returns whether a transaction may begin now. Otherwise this class responds to the request, now or later. */
    boolean admits(Request.Begin request) {
        if (stage == Stage.SERVING || stage == Stage.POSTPONED) {
            return hasSequenceFor(request);
        }
        if (stage == Stage.STOPPED || held.size() >= MAX_HELD) {
            request.response().complete(LeaderResponse.Plain.LEADER_CHANGED);
        } else {
            held.add(request);
        }
        return false;
    }

    private boolean hasSequenceFor(Request.Begin request) {
        if (table.issuedSequence() < LAST_SEQUENCE) {
            return true;
        }
        if (!exhaustionLogged) {
            exhaustionLogged = true;
            LOG.error(
                    "This term has no transaction IDs left, and every attempt to start a new term has failed. New"
                            + " transactions are rejected. Restart this node: group={} term={}",
                    context.group(),
                    table.term());
        }
        request.response().complete(LeaderResponse.Plain.OVERLOADED);
        return false;
    }

    /**
     * Returns whether a request must go to the next leader because its transaction has been passed on. An enlistment or
     * a vote that only this leader knows about would abort the transaction.
     */
    boolean redirects(TransactionEntry entry, Request.OfTransaction request) {
        return stage != Stage.SERVING
                && stage != Stage.DRAINING
                && stage != Stage.POSTPONED
                && !(request instanceof Request.Abort || request instanceof Request.Release)
                && isIdleAndTransferable(entry.role());
    }

    private static boolean isIdleAndTransferable(CoordinatorRole role) {
        return role.phase() == Phase.ACTIVE && role.handOver() != null;
    }

    /** Completes the held requests with {@code LEADER_CHANGED}, which routes them to the next leader. */
    void releaseHeld() {
        held.forEach(request -> request.response().complete(LeaderResponse.Plain.LEADER_CHANGED));
        held.clear();
    }

    // Progress

    /** Returns the time at which {@link #runDueTasks} must be called next. */
    long nextCheckAt() {
        return stage == Stage.DRAINING || stage == Stage.POSTPONED || stage == Stage.PASSING_ON
                ? nextCheckAt
                : Long.MAX_VALUE;
    }

    /** Advances the handover, and starts one if the term has used half of its sequence numbers. */
    void runDueTasks(long now) {
        if (stage == Stage.SERVING && table.issuedSequence() >= RENEWAL_SEQUENCE && now >= nextRenewalAt) {
            nextRenewalAt = now + RENEWAL_RETRY_MILLIS;
            start(any -> true, "sequence");
        }
        if (now < nextCheckAt()) {
            return;
        }
        if (stage == Stage.POSTPONED
                && now - stageSince >= ATTEMPT_MILLIS
                && unfinished(now).noneMatch(slow::containsKey)) {
            enter(Stage.DRAINING);
        }
        if (stage == Stage.DRAINING) {
            drain(now);
        }
        if (stage == Stage.PASSING_ON) {
            unlogged.removeIf(id -> !table.contains(id) || context.log().state().open(id) != null);
            if (unlogged.isEmpty() || now - stageSince >= PASS_ON_TIMEOUT_MILLIS) {
                transfer();
            }
        }
        nextCheckAt = now + CHECK_INTERVAL_MILLIS;
    }

    private void drain(long now) {
        long elapsed = now - stageSince;
        long timeout = context.settings().limits().drainTimeout().toMillis();
        long grace = stopping ? SHUTDOWN_GRACE_MILLIS : TRANSFER_GRACE_MILLIS;
        if (elapsed >= timeout
                || awaited(now).findAny().isEmpty()
                || (elapsed >= grace && unfinished(now).findAny().isEmpty())) {
            persistOpenTransactions();
        } else if (!stopping && elapsed >= ATTEMPT_MILLIS && stageSince - startedAt < timeout) {
            unfinished(now).toList().forEach(id -> slow.putIfAbsent(id, stageSince + timeout));
            LOG.info("Accepting new transactions until the slow ones have finished: group={}", context.group());
            serveHeld(Stage.POSTPONED);
        }
    }

    /** Returns the open transactions, except those for which the leader has already waited for the drain timeout. */
    private Stream<CoordinatorRole> awaited(long now) {
        return table.entries().stream()
                .map(TransactionEntry::role)
                .filter(role -> now < slow.getOrDefault(role.id(), Long.MAX_VALUE));
    }

    /** Returns the awaited transactions that a transfer would abort or interrupt. */
    private Stream<TransactionId> unfinished(long now) {
        return awaited(now)
                .filter(role -> role.outcome() == null && !isIdleAndTransferable(role))
                .map(CoordinatorRole::id);
    }

    private void persistOpenTransactions() {
        enter(Stage.PASSING_ON);
        List<TransactionId> endangered = new ArrayList<>();
        for (TransactionEntry entry : List.copyOf(table.entries())) {
            Step step = entry.role().handOver();
            if (step != null) {
                driver.advance(entry, step);
                unlogged.add(entry.role().id());
            } else if (entry.role().outcome() == null) {
                endangered.add(entry.role().id());
            }
        }
        if (!unlogged.isEmpty()) {
            LOG.info(
                    "Passing open transactions to the next leader: group={} count={}",
                    context.group(),
                    unlogged.size());
        }
        if (!endangered.isEmpty()) {
            LOG.warn(
                    "Transactions that cannot be passed to the next leader did not finish within"
                            + " assent.log.drain-timeout and may abort: group={} count={} example={}",
                    context.group(),
                    endangered.size(),
                    endangered.getFirst());
        }
    }

    private void transfer() {
        if (!unlogged.isEmpty()) {
            LOG.warn(
                    "The log did not record all open transactions in time, and the others may abort: group={} count={}",
                    context.group(),
                    unlogged.size());
            unlogged.clear();
        }
        enter(Stage.TRANSFERRING);
        var _ = context.log()
                .handOver(eligible)
                .thenRun(() -> context.mailbox().post(new Notification.Callback(table, this::finishTransfer)));
    }

    private void finishTransfer() {
        if (!context.log().leadership().ready()) {
            return; // The log is about to report the loss of leadership.
        }
        if (stopping) {
            enter(Stage.STOPPED);
            releaseHeld();
            return;
        }
        LOG.info("Leadership was not transferred, accepting new transactions again: group={}", context.group());
        serveHeld(Stage.SERVING);
    }

    private void serveHeld(Stage next) {
        enter(next);
        List<Request.Begin> waiting = List.copyOf(held);
        held.clear();
        waiting.stream().filter(request -> !request.response().isDone()).forEach(begin);
    }
}
