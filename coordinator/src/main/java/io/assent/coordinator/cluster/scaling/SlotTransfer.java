package io.assent.coordinator.cluster.scaling;

import io.assent.coordinator.cluster.scaling.CatalogForms.ImportForm;
import io.assent.coordinator.cluster.scaling.CatalogForms.ImportResult;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.coordinator.routing.NoLeaderException;
import io.assent.protocol.cluster.SlotExport;
import io.assent.protocol.state.Catalog.SlotMove;
import io.assent.protocol.state.ClusterCodec;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.RetainedFacts;
import io.assent.protocol.state.SlotPart;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Copies the keys of moving slots from the leader of their source to the leader of their target. The cluster has one
 * move at a time, which runs on a thread of its own and resumes from the source's log after any failure.
 */
@Component
final class SlotTransfer {

    private static final Logger LOG = LoggerFactory.getLogger(SlotTransfer.class);

    private static final int PART_SIZE = 1_000;
    private static final int PAGE_SIZE = 4_000;
    private static final Duration BACKLOG_WAIT = Duration.ofMillis(500);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    private final ClusterLayout layout;
    private final Logs logs;
    private final LeaderRouting routing;
    private final CatalogClient client;
    private final AtomicBoolean running = new AtomicBoolean();

    private volatile long completedEpoch;
    private volatile @Nullable String failure;

    SlotTransfer(ClusterLayout layout, Logs logs, LeaderRouting routing, CatalogClient client) {
        this.layout = layout;
        this.logs = logs;
        this.routing = routing;
        this.client = client;
    }

    // The source

    /** Returns whether this node has completed a move, and otherwise starts it unless it is running. */
    boolean advance(Log source, SlotMove move) {
        if (completedEpoch != move.epoch() && running.compareAndSet(false, true)) {
            Thread.ofVirtual().name("assent-slot-move").start(() -> run(source, move));
        }
        return completedEpoch == move.epoch();
    }

    /** Returns a clause that describes a move in progress. */
    String status(Log source, SlotMove move) {
        int first = move.slots().from();
        int copied = exportOf(source, move)
                .released()
                .map(part -> part.slots().from() - first)
                .orElse(0);
        String cause = failure;
        return "is copying idempotency keys to group " + move.target() + " (" + copied + " of "
                + move.slots().size() + " slots)"
                + (cause == null ? "" : ", and retries after a failure: " + cause);
    }

    private void run(Log source, SlotMove move) {
        try {
            if (export(source, move)) {
                completedEpoch = move.epoch();
            }
        } catch (CompletionException e) {
            failure = CatalogClient.describe(e);
            LOG.debug("Failed to send keys, will retry: move={}", move, e);
        } catch (RetainedFacts.UnavailableException e) {
            LOG.debug("Failed to read keys, will retry: move={}", move, e);
        } finally {
            running.set(false);
        }
    }

    private boolean export(Log source, SlotMove move) {
        while (source.leadership().ready()) {
            SlotExport export = exportOf(source, move);
            SlotPart part = export.released().orElse(null);
            if (part != null) {
                sendAll(source, export, part);
            }
            LogRecord.Released next = export.nextRelease(part).orElse(null);
            if (next == null) {
                return true;
            }
            if (!ClusterLog.append(source, next, state -> !next.part().isAfter(state.released()))) {
                return false;
            }
        }
        return false;
    }

    private static SlotExport exportOf(Log source, SlotMove move) {
        return new SlotExport(move, source.state(), PART_SIZE, PAGE_SIZE);
    }

    private void sendAll(Log source, SlotExport export, SlotPart part) {
        LogRecord.Imported page = export.page(part, null);
        while (!sendPaced(source, export.move(), page).acquired()) {
            page = export.page(part, page.keys().getLast().key());
        }
        failure = null;
    }

    /**
     * Repeats a page, which has no further effect, until the target has room for the next one. It fails once this node
     * no longer leads the source, because the new leader continues the move.
     */
    private ImportResult sendPaced(Log source, SlotMove move, LogRecord.Imported page) {
        ImportResult result = send(move.target(), page);
        while (result.backlogged()) {
            if (!source.leadership().ready()) {
                throw new CompletionException(new NoLeaderException(move.source(), null));
            }
            result = send(move.target(), page);
        }
        return result;
    }

    private ImportResult send(int target, LogRecord.Imported page) {
        if (routing.ledHere(target).isPresent()) {
            return importPage(target, page)
                    .orElseThrow(() -> new CompletionException(new NoLeaderException(target, null)));
        }
        List<String> hosts = layout.others(layout.groups().get(target).replicas());
        if (hosts.isEmpty()) {
            throw new CompletionException(new NoLeaderException(target, null));
        }
        String url = routing.leaderUrl(target)
                .filter(known -> failure == null && hosts.contains(known))
                .orElseGet(() -> hosts.get(ThreadLocalRandom.current().nextInt(hosts.size())));
        return client.importPage(url, new ImportForm(target, ClusterCodec.toText(page)))
                .join();
    }

    // The target

    /** Stores a page in a group that this node leads. Returns empty if the page has not taken effect. */
    Optional<ImportResult> importPage(int group, LogRecord.Imported page) {
        return logs.of(group)
                .filter(log -> log.state().cluster().hasImported(page)
                        || ClusterLog.append(log, page, state -> state.hasImported(page)))
                .map(log -> new ImportResult(log.state().cluster().hasAcquired(page.part()), staysBacklogged(log)));
    }

    private static boolean staysBacklogged(Log log) {
        long deadline = System.nanoTime() + BACKLOG_WAIT.toNanos();
        while (log.isStoreBacklogged() && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        return log.isStoreBacklogged();
    }
}
