package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Backups.Backup;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Triggers snapshots for backups and on a schedule, in addition to those that Ratis takes automatically. */
final class Snapshots {

    private static final Logger LOG = LoggerFactory.getLogger(Snapshots.class);
    private static final long TIMEOUT_MILLIS = 60_000;

    /**
     * The attempts per backup. A snapshot that was already in progress may be too old, and a newer one may replace the
     * file before it is opened.
     */
    private static final int ATTEMPTS = 4;

    private Snapshots() {}

    /** Triggers a scheduled snapshot, which keeps the replay after a restart short. A failure is only logged. */
    static void takeScheduled(GroupLog group) {
        int number = group.group().number();
        var unused = take(group)
                .thenAccept(failure ->
                        failure.ifPresent(e -> LOG.warn("Failed to take a scheduled snapshot: group={}", number, e)));
    }

    /**
     * Takes a snapshot that includes at least the given, locally applied entry, and opens it as a backup.
     *
     * @throws IOException if no such snapshot could be taken
     */
    static Backup backUp(GroupLog group, long index) throws IOException {
        IOException failure = new IOException(
                "Failed to take a snapshot of group " + group.group().number());
        for (int i = 0; i < ATTEMPTS; i++) {
            try {
                take(group).join().ifPresent(failure::addSuppressed);
                SingleFileSnapshotInfo latest = group.machine().latestSnapshot();
                if (latest != null && latest.getIndex() >= index) {
                    return BackupFile.of(latest);
                }
            } catch (IOException e) {
                failure.addSuppressed(e);
            }
        }
        throw failure;
    }

    private static CompletableFuture<Optional<Throwable>> take(GroupLog group) {
        return RatisCall.failureOf(() -> {
            RaftServer server = Objects.requireNonNull(group.division(), "The group is not open")
                    .getRaftServer();
            return server.snapshotManagementAsync(SnapshotManagementRequest.newCreate(
                    ClientId.randomId(), server.getId(), group.id(), 0, TIMEOUT_MILLIS, 1));
        });
    }
}
