package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import io.assent.coordinator.node.PropertiesFile;
import io.assent.coordinator.node.StartupRefusedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * The files in which Ratis keeps a group's log, vote and members. Checks them against each other at startup, because
 * Ratis would start with whatever remains of them.
 *
 * @param directory the group's directory
 */
record GroupFiles(Topology.Group group, Path directory) {

    /** Returns the files of a group in the directory that holds all groups. */
    static GroupFiles in(Path groupsDirectory, Topology.Group group) {
        return new GroupFiles(
                group,
                groupsDirectory.resolve(GroupIds.idOf(group.number()).getUuid().toString()));
    }

    StoredMembership membership() {
        return new StoredMembership(directory.resolve("current"));
    }

    /**
     * Verifies the files, and then removes what a crash has left behind. Must be called before Ratis opens the log.
     *
     * @param replica the id under which this node starts
     * @param snapshot the position of the latest snapshot, or null if there is none
     * @return the index after the last entry in the log, which is now on disk, or 0 if the log is empty
     * @throws StartupRefusedException if anything that this replica has promised may be lost
     */
    long recover(String replica, @Nullable TermIndex snapshot) throws IOException {
        long snapshotIndex = snapshot == null ? -1 : snapshot.getIndex();
        LogRecovery log = new LogRecovery(group.number(), directory, snapshotIndex);
        checkVote(Math.max(log.lastTerm(), snapshot == null ? 0 : snapshot.getTerm()));
        membership().recover(group, replica, log, snapshotIndex);
        log.repair();
        return log.nextIndex();
    }

    /** Makes the path from the data directory to the group durable. Ratis creates it without a sync. */
    void syncPath() throws IOException {
        Path groups = Objects.requireNonNull(directory.toAbsolutePath().getParent());
        DurableFiles.forceDirectory(groups);
        DurableFiles.forceDirectory(groups.resolveSibling("."));
    }

    /**
     * Verifies the file that holds the current term and the vote, if the group has been created.
     *
     * @param minTerm the highest term of the entries that this replica has stored
     * @throws StartupRefusedException if the file is damaged or older than the log
     */
    void checkVote(long minTerm) throws IOException {
        Path file = directory.resolve("current").resolve(VoteStorage.FILE_NAME);
        if (!Files.exists(file)) {
            return;
        }
        String lost = "The Raft vote of group " + group.number() + " is lost. ";
        String term;
        try {
            term = PropertiesFile.read(file, "term", "votedFor").getProperty("term", "");
        } catch (StartupRefusedException e) {
            throw StartupRefusedException.dataLost(lost + e.getMessage());
        }
        if (!term.matches("[0-9]{1,18}") || Long.parseLong(term) < minTerm) {
            throw StartupRefusedException.dataLost(lost + "The file " + file + " is damaged: its term is \"" + term
                    + "\", but must be at least " + minTerm + ".");
        }
    }
}
