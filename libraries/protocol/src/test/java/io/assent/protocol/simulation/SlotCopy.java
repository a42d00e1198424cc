package io.assent.protocol.simulation;

import io.assent.protocol.cluster.SlotExport;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.SlotPart;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Sends the pages of a {@link SlotExport} from one {@link ClusterHost}. Its state is lost in a crash. */
final class SlotCopy {

    private static final int PAGE_SIZE = 2;
    private static final long RETRY_AFTER = 200;
    private static final long APPEND_WAIT = 55;

    private final ClusterSimulation cluster;
    private final ClusterHost host;
    private @Nullable SlotPart acquired;
    private long retryAt;

    SlotCopy(ClusterSimulation cluster, ClusterHost host) {
        this.cluster = cluster;
        this.host = host;
    }

    /** Performs the next step at the source's leader, and returns whether the move is complete. */
    boolean advance(ChangingReplica source, Catalog.SlotMove move) {
        SlotExport export = new SlotExport(move, source.state, PAGE_SIZE, PAGE_SIZE);
        SlotPart part = export.released().orElse(null);
        if (part == null || part.equals(acquired)) {
            Optional<LogRecord.Released> next = export.nextRelease(part);
            next.ifPresent(record -> cluster.groups.get(move.source()).submit(source, record));
            return next.isEmpty();
        }
        if (cluster.scheduler.now() >= retryAt) {
            send(export, export.page(part, null));
        }
        return false;
    }

    private void send(SlotExport export, LogRecord.Imported page) {
        ChangingGroup target = cluster.groups.get(export.move().target());
        if (target.leaders().isEmpty()) {
            return;
        }
        retryAt = cluster.scheduler.now() + RETRY_AFTER;
        ChangingReplica leader = cluster.pick(target.leaders());
        // The coordinator waits for each response, but the target must not depend on that (E7).
        boolean waits = page.last() || !cluster.fault(0.3);
        if (cluster.fault(0.3)) {
            cluster.scheduler.after(
                    cluster.scheduler.below(20_000),
                    "late page",
                    () -> target.leaders().forEach(later -> target.submit(later, page)));
        }
        cluster.send(host, leader.host, () -> {
            target.submit(leader, page);
            cluster.scheduler.after(APPEND_WAIT, "import", () -> {
                ClusterState state = leader.state.cluster();
                if (waits && leader.host.up && state.hasImported(page)) {
                    cluster.send(leader.host, host, () -> onImported(export, page, state.hasAcquired(page.part())));
                }
            });
        });
        if (!waits) {
            onImported(export, page, false);
        }
    }

    private void onImported(SlotExport export, LogRecord.Imported page, boolean complete) {
        if (!complete) {
            send(export, export.page(page.part(), page.keys().getLast().key()));
        } else if (page.part().isAfter(acquired)) {
            acquired = page.part();
            retryAt = 0;
        }
    }
}
