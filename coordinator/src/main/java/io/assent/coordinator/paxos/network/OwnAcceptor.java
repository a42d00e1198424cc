package io.assent.coordinator.paxos.network;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.node.ProcessEnd;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.paxos.storage.AcceptorStore;
import io.assent.coordinator.paxos.storage.AcceptorStoreSettings;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the lifecycle of this node's acceptor for one group. Opens its storage and verifies that it is the storage
 * recorded in the group's log (Q1).
 *
 * <p>Existing storage is opened at startup. New storage is created only after the replica has caught up with the log,
 * because until then it cannot know whether it had storage before.
 */
final class OwnAcceptor {

    private static final Logger LOG = LoggerFactory.getLogger(OwnAcceptor.class);

    private final Log log;
    private final AcceptorStoreSettings settings;
    private final ProcessEnd processEnd;
    private final AcceptorMetrics metrics;
    private volatile @Nullable AcceptorStore store;
    private boolean closed;
    private boolean failureLogged;

    OwnAcceptor(Log log, AcceptorStoreSettings settings, ProcessEnd processEnd, AcceptorMetrics metrics) {
        this.log = log;
        this.settings = settings;
        this.processEnd = processEnd;
        this.metrics = metrics;
    }

    int group() {
        return settings.group();
    }

    /** Returns this replica's member id in the group. */
    String replica() {
        return settings.replica();
    }

    Log log() {
        return log;
    }

    /** Returns the acceptor's id, or null until its storage is open. */
    @Nullable
    AcceptorId self() {
        AcceptorStore current = store;
        return current == null ? null : current.self();
    }

    /** Returns the highest id in the acceptor's records, or null if there is none or the storage is not open. */
    @Nullable
    TransactionId newestTransaction() {
        AcceptorStore current = store;
        return current == null ? null : current.newestTransaction();
    }

    /** Returns whether the acceptor's storage has been created. */
    boolean hasStorage() {
        return AcceptorStore.exists(settings);
    }

    /**
     * Returns the acceptor id of each replica, taken from the latest list in the log that includes the replica. The
     * result is empty if the group has never used PAXOS_COMMIT.
     */
    SortedMap<String, AcceptorId> recordedIds() {
        SortedMap<String, AcceptorId> last = new TreeMap<>();
        for (AcceptorList list : log.state().acceptors().all().values()) {
            list.acceptors().forEach(entry -> last.put(entry.id().replica(), entry.id()));
        }
        return last;
    }

    /**
     * Fails startup because the acceptor's storage has been lost.
     *
     * @param lost the acceptor id that other nodes have recorded for this replica, for which no local storage exists
     * @throws StartupRefusedException always
     */
    synchronized void failOnLostStorage(AcceptorId lost) {
        open(lost, true);
    }

    /**
     * Opens the storage at startup if it exists, or if the log records that it should exist.
     *
     * @throws StartupRefusedException if the storage is missing or unusable and the group has used PAXOS_COMMIT
     */
    synchronized void start() {
        if (hasStorage() || recordedIds().containsKey(settings.replica())) {
            open();
        }
    }

    /**
     * Opens the storage once that is safe, or checks the open storage against the log. Terminates the process if the
     * group has recorded a different acceptor for this replica, or if required storage cannot be opened.
     */
    synchronized void openOrVerify() {
        try {
            AcceptorStore current = store;
            if (current != null) {
                current.check(recordedIds().get(settings.replica()));
            } else if (hasStorage() || log.status().caughtUp()) {
                open();
            }
        } catch (StartupRefusedException e) {
            processEnd.because(e.getMessage() + " " + e.action(), e);
        }
    }

    private void open() {
        SortedMap<String, AcceptorId> recorded = recordedIds();
        open(recorded.get(settings.replica()), !recorded.isEmpty());
    }

    /**
     * Opens the storage. A failure is fatal only if {@code required} is true: a group that has never had acceptors can
     * run without this one.
     */
    private void open(@Nullable AcceptorId recorded, boolean required) {
        if (closed) {
            return;
        }
        try {
            AcceptorStore opened = AcceptorStore.open(settings, recorded, processEnd::because);
            store = opened;
            metrics.registerGauge(group(), opened);
            LOG.info("Opened the acceptor: group={} acceptor={}", group(), opened.self());
        } catch (StartupRefusedException e) {
            if (required) {
                throw e;
            }
            if (!failureLogged) {
                failureLogged = true;
                LOG.error(
                        "Failed to open the acceptor, so PAXOS_COMMIT is unavailable for group={}: {} {}",
                        group(),
                        e.getMessage(),
                        e.action());
            }
        }
    }

    /**
     * Submits a request to the acceptor.
     *
     * @return a future that fails with {@link NotOpenException} if the storage is not open, and otherwise behaves as
     *     described for {@link AcceptorStore#submit}
     */
    CompletableFuture<AcceptorReply> submit(AcceptorId addressed, AcceptorRequest request) {
        AcceptorStore current = store;
        CompletableFuture<AcceptorReply> reply = current == null
                ? CompletableFuture.failedFuture(new NotOpenException(group()))
                : current.submit(addressed, request);
        return metrics.count(request, reply);
    }

    /** Submits a request on behalf of the local replica. */
    CompletableFuture<AcceptorReply> submit(AcceptorRequest request) {
        AcceptorId self = self();
        return self == null ? CompletableFuture.failedFuture(new NotOpenException(group())) : submit(self, request);
    }

    /** Closes the storage after serving the queued requests. */
    synchronized void close() {
        closed = true;
        AcceptorStore current = store;
        if (current != null) {
            store = null;
            current.close();
        }
    }

    /** Signals that the storage is not open yet. The request had no effect. */
    static final class NotOpenException extends RuntimeException {
        NotOpenException(int group) {
            super("The acceptor of group " + group + " is not open on this node yet", null, false, false);
        }
    }
}
