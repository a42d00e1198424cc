package io.assent.coordinator.paxos.network;

import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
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
 * Runs the periodic maintenance of this node's acceptors. Informs them of the outcomes and the retention horizon in the
 * group's log, so that they can discard state.
 */
@Component
@EnableScheduling
final class AcceptorUpkeep {

    private static final Logger LOG = LoggerFactory.getLogger(AcceptorUpkeep.class);
    private static final int PAGE = 512;
    private static final long PATIENCE_SECONDS = 30;

    private final OwnAcceptors acceptors;

    /** The incarnation seen and the horizon last passed to the acceptor, by group. */
    private final Map<Integer, Seen> seen = new ConcurrentHashMap<>();

    private record Seen(long incarnation, Horizon told) {}

    AcceptorUpkeep(OwnAcceptors acceptors) {
        this.acceptors = acceptors;
    }

    /**
     * Opens acceptors that are not open yet. Terminates the process if the log records a different acceptor for this
     * replica (Q1).
     */
    @Scheduled(fixedDelay = 1, timeUnit = TimeUnit.SECONDS)
    void watch() {
        acceptors.watch();
    }

    /** Passes new outcomes and the current horizon to each open acceptor in turn. */
    @Scheduled(fixedDelay = 5, timeUnit = TimeUnit.SECONDS)
    void keepUp() {
        for (OwnAcceptor acceptor : acceptors.all()) {
            if (acceptor.self() != null) {
                keepUp(acceptor);
            }
        }
    }

    private void keepUp(OwnAcceptor acceptor) {
        try {
            GroupState state = acceptor.log().state();
            Horizon horizon = state.horizon();
            learn(acceptor, state);
            forget(acceptor, state, horizon);
        } catch (CompletionException e) {
            LOG.debug("Failed to pass outcomes to the acceptor, will retry: group={}", acceptor.group(), e);
        }
    }

    private static <T> T await(CompletableFuture<T> answer) {
        return answer.orTimeout(PATIENCE_SECONDS, TimeUnit.SECONDS).join();
    }

    /**
     * Marks the acceptor's transactions as learned if the log has their outcome. Stops at the first partial page,
     * leaving transactions that arrive meanwhile to the next run.
     */
    private static void learn(OwnAcceptor acceptor, GroupState state) {
        TransactionId after = null;
        List<TransactionId> held;
        do {
            held = await(acceptor.submit(new AcceptorRequest.ListUnlearned(after, PAGE)))
                            instanceof AcceptorReply.Unlearned page
                    ? page.held()
                    : List.of();
            await(CompletableFuture.allOf(held.stream()
                    .filter(id -> isTerminal(state.read(id)))
                    .map(id -> acceptor.submit(new AcceptorRequest.Learned(id)))
                    .toArray(CompletableFuture[]::new)));
            after = held.isEmpty() ? null : held.getLast();
        } while (held.size() == PAGE);
    }

    private static boolean isTerminal(TransactionStatus standing) {
        return standing instanceof TransactionStatus.Finished
                || standing instanceof TransactionStatus.Open open
                        && open.transaction().isTerminal();
    }

    /**
     * Passes the retention horizon to the acceptor, unless the group has never had acceptors.
     *
     * <p>An acceptor permanently rejects whatever it has forgotten, so the horizon must belong to the right
     * incarnation. Initializing a group does not set the two atomically, so the horizon is passed only if the previous
     * run already saw the same incarnation.
     */
    private void forget(OwnAcceptor acceptor, GroupState state, Horizon horizon) {
        LogRecord.Founded founded = state.founded();
        if (founded == null || state.acceptors().all().isEmpty()) {
            return;
        }
        Seen before = seen.get(acceptor.group());
        if (before == null || before.incarnation() != founded.incarnation()) {
            seen.put(acceptor.group(), new Seen(founded.incarnation(), Horizon.NONE));
        } else if (horizon.compareTo(before.told()) > 0) {
            await(acceptor.submit(new AcceptorRequest.Forget(founded.incarnation(), horizon)));
            seen.put(acceptor.group(), new Seen(founded.incarnation(), horizon));
        }
    }
}
