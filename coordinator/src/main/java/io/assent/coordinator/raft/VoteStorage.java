package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;

/**
 * Writes a replica's term and vote in place of Ratis, in the same format. Ratis renames its temporary file even if the
 * write has failed, so a full disk would leave an empty file, with which the replica could never restart.
 *
 * <p>An election persists its term without the division's monitor, and can arrive after the vote that has ended it. The
 * file therefore never returns to an earlier term, and never loses the vote of its term.
 */
final class VoteStorage implements RaftStorage, RaftStorageMetadataFile {

    static final String FILE_NAME = "raft-meta";

    private final RaftStorage storage;
    private final Consumer<IOException> onFailure;
    private RaftStorageMetadata persisted;

    private VoteStorage(RaftStorage storage, Consumer<IOException> onFailure) throws IOException {
        this.storage = storage;
        this.onFailure = onFailure;
        this.persisted = storage.getMetadataFile().getMetadata();
    }

    /**
     * Replaces the private storage field of an open group's log, because Ratis has no hook for it.
     *
     * @param onFailure stops the node, whose term is then ahead of its file, and frees the reserved disk space
     */
    static void install(RaftServer.Division division, Consumer<IOException> onFailure) throws IOException {
        synchronized (division) { // Ratis holds this monitor while it persists a vote for another replica.
            RatisInternals.replaceStorage(division.getRaftLog(), new VoteStorage(division.getRaftStorage(), onFailure));
        }
    }

    /** Returns the content of the vote file. */
    static String format(long term, String votedFor) {
        return "term=" + term + "\nvotedFor=" + votedFor + "\n";
    }

    @Override
    public synchronized void persist(RaftStorageMetadata metadata) throws IOException {
        if (!supersedes(metadata, persisted)) {
            return;
        }
        Path file = getStorageDir().getCurrentDir().toPath().resolve(FILE_NAME);
        String text = format(metadata.getTerm(), String.valueOf(metadata.getVotedFor()));
        try {
            DurableFiles.write(file, text);
        } catch (IOException e) {
            if (Thread.currentThread().isInterrupted()) {
                throw e;
            }
            onFailure.accept(e);
            DurableFiles.write(file, text);
        }
        persisted = metadata;
    }

    private static boolean supersedes(RaftStorageMetadata next, RaftStorageMetadata current) {
        return next.getTerm() == current.getTerm()
                ? !next.equals(current) && !next.getVotedFor().toString().isEmpty()
                : next.getTerm() > current.getTerm();
    }

    @Override
    public synchronized RaftStorageMetadata getMetadata() {
        return persisted;
    }

    @Override
    public RaftStorageMetadataFile getMetadataFile() {
        return this;
    }

    @Override
    public RaftStorageDirectory getStorageDir() {
        return storage.getStorageDir();
    }

    @Override
    public RaftServerConfigKeys.Log.CorruptionPolicy getLogCorruptionPolicy() {
        return storage.getLogCorruptionPolicy();
    }

    @Override
    public void initialize() throws IOException {
        storage.initialize();
    }

    @Override
    public void close() throws IOException {
        storage.close();
    }
}
