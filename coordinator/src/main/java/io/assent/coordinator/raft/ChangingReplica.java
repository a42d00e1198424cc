package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.FileSystemUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Guards a replica while it is being added to its group or removed from it. Its own log then lags behind the group's
 * configuration, which Ratis handles wrongly in two cases.
 *
 * <p>If the log ends at a time when the replica was the only voter, Ratis elects it, although the group has long had
 * other members. Such a log is discarded (E9).
 *
 * <p>If the log does not list the replica in both halves of the configuration, Ratis lets it vote only after a leader has
 * contacted it. A group of two cannot elect that leader without its vote. The replica is therefore activated when it has
 * received nothing for a while.
 */
final class ChangingReplica {

    private static final Logger LOG = LoggerFactory.getLogger(ChangingReplica.class);

    /** Longer than the interval at which an idle leader appends an entry. */
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Exists while a log is being discarded, so that a restart completes that. */
    private static final String DISCARDING = "discarding";

    private long nextIndex = -1;
    private long unchangedSince;

    /** Empties the replica's directory, except for its vote, if it would start as the only voter. */
    static void discardIfOnlyVoter(GroupFiles files, String replica) throws IOException {
        Path flag = files.directory().resolve(DISCARDING);
        Path current = files.membership().directory();
        if (!Files.isDirectory(current) || !Files.exists(flag) && !isOnlyVoter(files.membership(), replica)) {
            return;
        }
        LOG.info(
                "Discarding an incomplete copy of the group, which will be fetched again: group={}",
                files.group().number());
        DurableFiles.write(flag, "");
        Set<Path> kept = Set.of(flag, current, current.resolve("raft-meta"));
        for (Path directory : List.of(current, files.directory())) {
            try (Stream<Path> entries = Files.list(directory)) {
                for (Path entry : entries.filter(path -> !kept.contains(path)).toList()) {
                    FileSystemUtils.deleteRecursively(entry);
                }
            }
            DurableFiles.forceDirectory(directory);
        }
        Files.delete(flag);
        DurableFiles.forceDirectory(files.directory());
    }

    private static boolean isOnlyVoter(StoredMembership stored, String replica) throws IOException {
        return Stream.concat(
                        Stream.ofNullable(stored.read()),
                        SegmentFile.scanAll(stored.directory()).stream()
                                .flatMap(segment -> segment.configurations().stream()))
                .max(Comparator.comparingLong(LogEntryProto::getIndex))
                .map(LogEntryProto::getConfigurationEntry)
                .filter(voters -> isOnly(voters.getPeersList(), replica) || isOnly(voters.getOldPeersList(), replica))
                .isPresent();
    }

    private static boolean isOnly(List<RaftPeerProto> voters, String replica) {
        return voters.size() == 1 && voters.getFirst().getId().toStringUtf8().equals(replica);
    }

    /** Lets a replica vote that has waited in vain for a leader. Must be called periodically, by one thread. */
    void activateIfAbandoned(RaftServer.Division division) {
        long next = division.getRaftLog().getNextIndex();
        if (next != nextIndex) {
            nextIndex = next;
            unchangedSince = System.nanoTime();
        }
        if (next == 0 || System.nanoTime() - unchangedSince < SILENCE_NANOS) {
            return;
        }
        // Ratis holds this lock when a leader's request activates the replica.
        synchronized (division) {
            RaftConfiguration voters = division.getRaftConf();
            boolean onlyVoter = Stream.of(voters.getCurrentPeers(), voters.getPreviousPeers())
                    .anyMatch(
                            half -> half.stream().map(RaftPeer::getId).toList().equals(List.of(division.getId())));
            if (division.getInfo().getLifeCycleState() == LifeCycle.State.STARTING && !onlyVoter) {
                // Ratis has no public method for this. ReplicaChangeTest fails if the private one changes.
                Method start = Objects.requireNonNull(
                        ReflectionUtils.findMethod(division.getClass(), "startAsPeer", RaftPeerRole.class));
                ReflectionUtils.makeAccessible(start);
                ReflectionUtils.invokeMethod(start, division, RaftPeerRole.FOLLOWER);
            }
        }
    }
}
