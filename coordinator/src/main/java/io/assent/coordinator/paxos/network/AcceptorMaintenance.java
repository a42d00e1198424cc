package io.assent.coordinator.paxos.network;

import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.TransactionStatus;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * Runs the periodic maintenance of this node's acceptors. Informs them of the outcomes and the floor in the
 * group's log, so that they can discard state.
 */
@Component
@EnableScheduling
final class AcceptorMaintenance {

    private static final Logger LOG = LoggerFactory.getLogger(AcceptorMaintenance.class);
    private static final int PAGE_SIZE = 512;
    private static final long TIMEOUT_SECONDS = 30;

    private final HostedAcceptors acceptors;
    private final AcceptorMetrics metrics;

    /** The incarnation seen and the floor last passed to the acceptor, by group. */
    private final Map<Integer, Progress> progressByGroup = new ConcurrentHashMap<>();

    private record Progress(long incarnation, Horizon floor) {}

    AcceptorMaintenance(HostedAcceptors acceptors, AcceptorMetrics metrics) {
        this.acceptors = acceptors;
        this.metrics = metrics;
    }

    /**
     * Opens acceptors that are not open yet. Terminates the process if the log records a different acceptor for this
     * replica (Q1).
     */
    @Scheduled(fixedDelay = 100, timeUnit = TimeUnit.MILLISECONDS)
    void checkAcceptors() {
        acceptors.openOrVerify();
    }

    /** Passes new outcomes and the current floor to each open acceptor in turn. */
    @Scheduled(fixedDelay = 5, timeUnit = TimeUnit.SECONDS)
    void syncWithLog() {
        for (OwnAcceptor acceptor : acceptors.all()) {
            if (acceptor.self() != null) {
                syncWithLog(acceptor);
            }
        }
    }

    private void syncWithLog(OwnAcceptor acceptor) {
        try {
            GroupState state = acceptor.log().state();
            Horizon floor = state.floor();
            metrics.observeFloor(acceptor.group(), floor, isFloorDue(acceptor, state));
            passOutcomes(acceptor, state);
            passFloor(acceptor, state, floor);
        } catch (CompletionException e) {
            LOG.debug("Failed to pass outcomes to the acceptor, will retry: group={}", acceptor.group(), e);
        }
    }

    /** Returns whether the acceptor has records above the group's floor. */
    private static boolean isFloorDue(OwnAcceptor acceptor, GroupState state) {
        TransactionId newest = acceptor.newestTransaction();
        return state.version() >= ClusterVersion.MINIMUM
                && newest != null
                && state.isOfThisIncarnation(newest)
                && !state.floor().covers(newest);
    }

    private static <T> T await(CompletableFuture<T> future) {
        return future.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }

    /**
     * Marks the acceptor's transactions as learned if the log has their outcome or the floor has passed them. Stops at the first partial page,
     * leaving transactions that arrive meanwhile to the next run.
     */
    private static void passOutcomes(OwnAcceptor acceptor, GroupState state) {
        TransactionId after = null;
        List<TransactionId> held;
        do {
            held = await(acceptor.submit(new AcceptorRequest.ListUnlearned(after, PAGE_SIZE)))
                            instanceof AcceptorReply.Unlearned page
                    ? page.held()
                    : List.of();
            await(CompletableFuture.allOf(held.stream()
                    .filter(id -> isBelowFloor(state, id) || isTerminal(state.read(id)))
                    .map(id -> acceptor.submit(new AcceptorRequest.Learned(id)))
                    .toArray(CompletableFuture[]::new)));
            after = held.isEmpty() ? null : held.getLast();
        } while (held.size() == PAGE_SIZE);
    }

    /** Covers votes that reached only a minority, which no seal reported and which are never LEARNED. */
    private static boolean isBelowFloor(GroupState state, TransactionId id) {
        return state.isOfThisIncarnation(id) && state.floor().covers(id);
    }

    private static boolean isTerminal(TransactionStatus status) {
        return status instanceof TransactionStatus.Finished
                || (status instanceof TransactionStatus.Open open
                        && open.transaction().isTerminal());
    }

    /**
     * Passes the floor to the acceptor, unless the group has never had acceptors.
     *
     * <p>An acceptor permanently rejects whatever it has forgotten, so the floor must belong to the right
     * incarnation. Initializing a group does not set the two atomically, so the floor is passed only if the previous
     * run already saw the same incarnation.
     */
    private void passFloor(OwnAcceptor acceptor, GroupState state, Horizon floor) {
        LogRecord.Founded founded = state.founded();
        if (founded == null || state.acceptors().all().isEmpty()) {
            return;
        }
        Progress previous = progressByGroup.get(acceptor.group());
        if (previous == null || previous.incarnation() != founded.incarnation()) {
            progressByGroup.put(acceptor.group(), new Progress(founded.incarnation(), Horizon.NONE));
        } else if (floor.compareTo(previous.floor()) > 0) {
            await(acceptor.submit(new AcceptorRequest.Forget(founded.incarnation(), floor)));
            progressByGroup.put(acceptor.group(), new Progress(founded.incarnation(), floor));
        }
    }
}
