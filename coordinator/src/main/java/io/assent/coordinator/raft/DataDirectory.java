package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import io.assent.coordinator.node.LockedDirectory;
import io.assent.coordinator.node.StartupRefusedException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;
import org.springframework.util.FileSystemUtils;

/**
 * The directory of one node's logs, held by one process at a time. Outside the engine's part a marker says which node
 * and which groups it belongs to: a replica that lost its data must not come back empty under its old name, because it
 * would vote again in terms in which it has voted, and acknowledged entries could be lost.
 */
final class DataDirectory implements AutoCloseable {

    private final Topology topology;
    private final OwnReplica own;
    private final Path root;
    private final Path marker;
    private final LockedDirectory lock;

    private DataDirectory(Topology topology, OwnReplica own, Path marker, LockedDirectory lock) {
        this.topology = topology;
        this.own = own;
        this.root = topology.dataDir();
        this.marker = marker;
        this.lock = lock;
    }

    /**
     * Takes the directory.
     *
     * @param marker where the marker is, or null for a file in the directory
     * @throws StartupRefusedException when another process has it, or its content does not fit this node
     */
    static DataDirectory open(Topology topology, OwnReplica own, @Nullable Path marker) {
        Path root = topology.dataDir();
        return LockedDirectory.open(root, lock -> {
            DataDirectory directory = new DataDirectory(topology, own, NodeMarker.file(root, marker), lock);
            directory.check();
            if (own.enters()) {
                // Before there are any data: without it they would be taken for those of the replica that is lost.
                directory.content(true).write(directory.marker);
            }
            if (own.restores()) {
                directory.restore();
            }
            return directory;
        });
    }

    /** All at once: the groups are there when the marker names their replicas, or the next start begins anew. */
    private void restore() throws IOException {
        Path backups = topology.backups();
        if (backups != null) {
            Path written = root.resolve("restored");
            new Restoration(topology, own.id(), backups).write(written);
            content(false).write(marker);
            FileSystemUtils.deleteRecursively(groups());
            DurableFiles.moveInto(written, groups());
        }
    }

    /** Where the engine keeps its groups. */
    Path groups() {
        return groupsOf(root);
    }

    static Path groupsOf(Path dataDir) {
        return dataDir.resolve("raft");
    }

    /** Where the engine puts groups that were removed. */
    Path removed() {
        return root.resolve("removed");
    }

    /** Writes the marker where it does not say it yet: from now on the groups of this node have data. */
    void mark() {
        try {
            NodeMarker content = content(false);
            if (!content.equals(NodeMarker.read(marker))) {
                content.write(marker);
            }
        } catch (IOException e) {
            throw LockedDirectory.unusable(root, e);
        }
    }

    private NodeMarker content(boolean entering) {
        SortedMap<Integer, Set<String>> groups = new TreeMap<>();
        topology.hosted().forEach(group -> groups.put(group.number(), Set.copyOf(group.nodes())));
        return new NodeMarker(topology.self(), own.id(), groups, entering);
    }

    private void check() throws IOException {
        Set<Integer> present = presentGroups();
        Set<Integer> hosted = content(false).groups().keySet();
        NodeMarker content = NodeMarker.read(marker);
        if (content != null) {
            checkMarker(content, hosted, present);
        }
        for (int group : present) {
            if (!hosted.contains(group)) {
                throw new StartupRefusedException(
                        "The data directory " + root + " holds group " + group
                                + ", which the configuration does not place on node " + topology.self() + ".",
                        "Start it with the nodes, groups and replicas with which it was created.");
            }
        }
        for (Topology.Group group : topology.hosted().toList()) {
            if (present.contains(group.number())) {
                checkVote(group);
                checkMembers(group, content);
            }
        }
    }

    private void checkMarker(NodeMarker content, Set<Integer> hosted, Set<Integer> present) {
        String node = content.node();
        if (!node.equals(topology.self())) {
            throw new StartupRefusedException(
                    "The data in " + root + " belong to node \"" + node + "\" (says " + marker
                            + "), and this node is \"" + topology.self() + "\".",
                    "Set assent.node.id to \"" + node + "\", or assent.node.data-dir to this node's own directory.");
        }
        if (own.enters() || own.restores()) {
            return; // Nothing was promised under its name yet.
        }
        Set<Integer> marked = new TreeSet<>(content.groups().keySet());
        if (!present.containsAll(marked)) {
            marked.removeAll(present);
            throw new StartupRefusedException(
                    "Node " + node + " has had data of group " + marked + " (says " + marker
                            + "), and they are gone from " + groups() + ".",
                    "If a volume is not mounted, mount it. If the data are lost: " + StartupRefusedException.JOIN_ANEW);
        }
        if (!marked.equals(hosted)) {
            throw new StartupRefusedException(
                    "Node " + node + " was created with groups " + marked + ", and the configuration gives it " + hosted
                            + ".",
                    "Start it with the nodes, groups and replicas with which it was created.");
        }
    }

    /** The vote is one small file; without it this replica could vote twice in a term. */
    private void checkVote(Topology.Group group) throws IOException {
        Path file = current(group).resolve("raft-meta");
        Properties vote = new Properties();
        try (InputStream in = Files.newInputStream(file)) {
            vote.load(in);
        }
        if (vote.getProperty("term") == null || vote.getProperty("votedFor") == null) {
            throw new StartupRefusedException(
                    "The vote of group " + group.number() + " is lost: " + file
                            + " is damaged, as happens when the disk is full.",
                    StartupRefusedException.JOIN_ANEW);
        }
    }

    /**
     * The members in the log win over the configuration; two opinions about them could become two leaders. Only a node
     * that lost its data is away, until it has joined anew.
     */
    private void checkMembers(Topology.Group group, @Nullable NodeMarker content) throws IOException {
        Set<String> stored = storedNodes(group);
        Set<String> configured = Set.copyOf(group.nodes());
        if (stored.isEmpty() || stored.equals(configured)) {
            return;
        }
        boolean asCreated =
                content != null && configured.equals(content.groups().get(group.number()));
        if (!asCreated || !configured.containsAll(stored)) {
            throw new StartupRefusedException(
                    "Group " + group.number() + " was created on the nodes " + stored
                            + ", and the configuration places it on " + new TreeSet<>(configured) + ".",
                    "Start all nodes with the nodes and replicas with which the cluster was created, or with empty data"
                            + " directories if it was never used.");
        }
    }

    /** The nodes of the members; empty when a full disk has emptied the file: the log itself has them too. */
    private Set<String> storedNodes(Topology.Group group) throws IOException {
        Path file = current(group).resolve("raft-meta.conf");
        Set<String> stored = new TreeSet<>();
        if (Files.exists(file)) {
            try (InputStream in = Files.newInputStream(file)) {
                LogEntryProto.parseFrom(in)
                        .getConfigurationEntry()
                        .getPeersList()
                        .forEach(
                                peer -> stored.add(ReplicaId.nodeOf(peer.getId().toStringUtf8())));
            }
        }
        return stored;
    }

    private Path current(Topology.Group group) {
        return groups().resolve(GroupLog.idOf(group.number()).getUuid().toString())
                .resolve("current");
    }

    /** The groups of which there are data. */
    private Set<Integer> presentGroups() throws IOException {
        if (!Files.isDirectory(groups())) {
            return Set.of();
        }
        try (Stream<Path> directories = Files.list(groups())) {
            return directories
                    .filter(directory ->
                            Files.exists(directory.resolve("current").resolve("raft-meta")))
                    .map(directory -> numberOf(String.valueOf(directory.getFileName())))
                    .filter(number -> number >= 0)
                    .collect(Collectors.toCollection(TreeSet::new));
        }
    }

    private static int numberOf(String directoryName) {
        try {
            return GroupLog.numberOf(UUID.fromString(directoryName));
        } catch (IllegalArgumentException e) {
            return -1;
        }
    }

    @Override
    public void close() {
        lock.close();
    }
}
