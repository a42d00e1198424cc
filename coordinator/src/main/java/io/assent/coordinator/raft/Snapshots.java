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

/** Has the engine take snapshots, beyond those that it takes by itself. */
final class Snapshots {

    private static final Logger LOG = LoggerFactory.getLogger(Snapshots.class);
    private static final long TIMEOUT_MILLIS = 60_000;

    /** One that was under way already may be too old, and the next one may replace what was just found. */
    private static final int ATTEMPTS = 4;

    private Snapshots() {}

    /** Takes one now and then, so that a restart replays little. */
    static void takeInTime(GroupLog group) {
        int number = group.group().number();
        var unused = take(group)
                .thenAccept(failure ->
                        failure.ifPresent(e -> LOG.warn("group={} took no snapshot at its time", number, e)));
    }

    /**
     * Takes one that holds at least this entry, which is applied here, and opens it as a backup.
     *
     * @throws IOException when that was not possible
     */
    static Backup backUp(GroupLog group, long index) throws IOException {
        IOException failure =
                new IOException("The log of group " + group.group().number() + " took no snapshot");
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
        return EngineCall.failureOf(() -> {
            RaftServer server = Objects.requireNonNull(group.division(), "The group is not open")
                    .getRaftServer();
            return server.snapshotManagementAsync(SnapshotManagementRequest.newCreate(
                    ClientId.randomId(), server.getId(), group.id(), 0, TIMEOUT_MILLIS, 1));
        });
    }
}
