package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.state.ClusterNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code raft-meta.conf}, in which Ratis copies the last applied entry that lists a group's members.
 *
 * <p>Once that entry is purged from the log, the file is the only record of the members. If it is missing, Ratis falls
 * back to the initial members, which may include removed replicas.
 *
 * @param directory the directory that contains the group's log segments
 */
record StoredMembership(Path directory) {

    private static final Logger LOG = LoggerFactory.getLogger(StoredMembership.class);

    Path file() {
        return directory.resolve("raft-meta.conf");
    }

    /** Returns the stored entry, or null if the file is missing or does not contain one. */
    @Nullable
    LogEntryProto read() throws IOException {
        try {
            LogEntryProto entry = Files.exists(file()) ? LogEntryProto.parseFrom(Files.readAllBytes(file())) : null;
            return entry == null || replicasOf(entry).isEmpty() ? null : entry;
        } catch (InvalidProtocolBufferException e) {
            return null;
        }
    }

    /** Returns the nodes of the stored members, or none if the file is missing or does not contain an entry. */
    Set<String> nodes() throws IOException {
        LogEntryProto stored = read();
        return stored == null
                ? Set.of()
                : replicasOf(stored).stream().map(ClusterNode::nodeOf).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Only warns, because both addresses may lead to this node. */
    void warnIfAddressDiffers(Topology.Peer self) throws IOException {
        LogEntryProto stored = read();
        if (stored == null || replicasOf(stored).size() == 1) {
            return;
        }
        stored.getConfigurationEntry().getPeersList().stream()
                .filter(peer -> ClusterNode.nodeOf(peer.getId().toStringUtf8()).equals(self.node())
                        && !peer.getAddress().equals(self.address()))
                .forEach(peer -> LOG.warn(
                        "The cluster lists node {} with the Raft address {}, but this node is configured with {}."
                                + " Configure the listed address, unless it also leads to this node.",
                        self.node(),
                        peer.getAddress(),
                        self.address()));
    }

    /** Returns the replicas that an entry lists. During a membership change, these are the new members. */
    static List<String> replicasOf(LogEntryProto entry) {
        return entry.getConfigurationEntry().getPeersList().stream()
                .map(peer -> peer.getId().toStringUtf8())
                .toList();
    }

    /**
     * Returns whether Ratis stored an entry because it applied it. An entry that came with the leader's snapshot has no
     * term. It may be uncommitted, and ahead of this replica's log.
     */
    static boolean wasApplied(LogEntryProto stored) {
        return stored.getTerm() != 0;
    }

    /**
     * Removes the files for which Ratis would refuse to open the group before {@link #recover} can run: an unreadable
     * entry, and its copy of the initial members. The node passes those members at each start, and they can change.
     */
    void prepareToOpen() throws IOException {
        Files.deleteIfExists(directory.resolve("raft-meta.bootstrap"));
        if (Files.exists(file()) && read() == null) {
            Files.move(file(), directory.resolve("raft-meta.broken"), StandardCopyOption.REPLACE_EXISTING);
        }
    }

    /**
     * Verifies the file against the log, and rewrites it from the log if it is missing, unreadable or outdated.
     *
     * @param replica the id under which this node starts
     * @param snapshotIndex the last index in the latest snapshot, or -1 if there is none
     * @throws StartupRefusedException if the members cannot be determined, or the data is that of another replica
     */
    void recover(Topology.Group group, String replica, LogRecovery log, long snapshotIndex) throws IOException {
        LogEntryProto stored = read();
        List<LogEntryProto> logged = log.configurations();
        boolean alone = group.nodes().size() == 1;
        if (stored != null && wasApplied(stored)) {
            checkAgainstLog(stored, log, snapshotIndex);
        }
        if (logged.isEmpty() && stored == null && !alone && log.hasStoredEntries()) {
            throw StartupRefusedException.dataLost("The members of group " + group.number() + " are unknown, because "
                    + file() + " is missing or damaged, and the log no longer lists them.");
        }
        LogEntryProto latest = logged.isEmpty() ? stored : logged.getLast();
        if (latest != null) {
            checkReplica(replica, latest, alone);
        }
        // Ratis does not apply the entries in the snapshot again, so it would not write them before they are purged.
        LogEntryProto replacement = logged.stream()
                .filter(entry -> entry.getIndex() <= snapshotIndex)
                .filter(entry -> stored == null || entry.getIndex() > stored.getIndex())
                .reduce((earlier, later) -> later)
                .orElse(null);
        if (replacement != null) {
            LOG.warn("Restoring the group's members from the log: group={} file={}", group.number(), file());
            DurableFiles.write(file(), replacement.toByteArray());
        }
    }

    private void checkAgainstLog(LogEntryProto stored, LogRecovery log, long snapshotIndex) {
        long index = stored.getIndex();
        if (log.contains(index) && !log.configurations().contains(stored)) {
            throw damaged("it does not match the log");
        }
        if (!log.contains(index) && index > snapshotIndex) {
            throw StartupRefusedException.dataLost("The file " + file() + " names entry " + index
                    + ", which is missing from the log. Either the file or the log is damaged.");
        }
    }

    /** Creates the refusal for wrong content. Deleting the file is safe, because {@link #recover} notices its loss. */
    StartupRefusedException damaged(String reason) {
        return new StartupRefusedException(
                "The file " + file() + " is damaged: " + reason + ".",
                "Delete that file and restart the node, which then reads the group's members from the log.");
    }

    /**
     * Detects a lost marker, without which a replacement replica would start under the node's original id. A replica
     * that is still joining may see its predecessors in the log, but a lone replica never joins.
     */
    private void checkReplica(String replica, LogEntryProto latest, boolean alone) {
        String node = ClusterNode.nodeOf(replica);
        for (String member : replicasOf(latest)) {
            if (!member.equals(replica) && ClusterNode.nodeOf(member).equals(node) && (alone || replica.equals(node))) {
                throw new StartupRefusedException(
                        "The data in " + directory + " belongs to replica " + member + ", but this node would start as "
                                + replica + ". Its marker file is missing or damaged.",
                        "The marker is the file \"node\" in the data directory, unless assent.raft.marker is set. If"
                                + " its volume is not mounted, mount it. If it is lost: "
                                + StartupRefusedException.JOIN_ANEW);
            }
        }
    }

    /** Makes the file durable after Ratis has replaced it, which it does without syncing the directory. */
    void sync() throws IOException {
        DurableFiles.forceDirectory(directory);
    }
}
