package io.assent.coordinator.paxos.storage;

import io.assent.coordinator.node.DurableFiles;
import io.assent.coordinator.node.LockedDirectory;
import io.assent.coordinator.node.PropertiesFile;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.node.Watermark;
import io.assent.protocol.AcceptorId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Locks and validates the directory of an acceptor.
 *
 * <p>A metadata file records the owning replica and group, the storage's incarnation (Q1), and the range of segments
 * that must exist. It is written last when the directory is initialized. Not thread-safe.
 */
final class StorageDirectory implements AutoCloseable {

    private static final String METADATA_FILE = "acceptor";
    private static final String REJOIN_ACTION =
            "If a volume is not mounted, mount it. If the data is lost, do not start this replica under its old ID,"
                    + " because its promises are no longer known. "
                    + StartupRefusedException.JOIN_ANEW;

    private final Path root;
    private final LockedDirectory lock;
    private final AcceptorId self;
    private final int group;
    private int oldest;
    private int newest;

    private StorageDirectory(AcceptorStoreSettings settings, LockedDirectory lock, AcceptorId self) {
        this.root = settings.directory();
        this.lock = lock;
        this.self = self;
        this.group = settings.group();
    }

    /**
     * Locks and opens the directory. Initializes it if it is empty and the log records no acceptor for this replica.
     *
     * @param known this replica's acceptor id according to the group's log, or null if there is none
     * @param incarnations supplies a random incarnation for new storage
     * @throws StartupRefusedException if the directory belongs to another acceptor, or files are missing
     */
    static StorageDirectory open(
            AcceptorStoreSettings settings, StorageFiles files, @Nullable AcceptorId known, LongSupplier incarnations) {
        Path root = settings.directory();
        return LockedDirectory.open(root, lock -> {
            Path file = root.resolve(METADATA_FILE);
            StorageDirectory directory = Files.exists(file)
                    ? openExisting(settings, lock, known)
                    : initialize(settings, files, lock, known, incarnations);
            directory.checkSegments();
            return directory;
        });
    }

    private static StorageDirectory openExisting(
            AcceptorStoreSettings settings, LockedDirectory lock, @Nullable AcceptorId known) throws IOException {
        Path file = settings.directory().resolve(METADATA_FILE);
        Properties content = PropertiesFile.read(file);
        AcceptorId self;
        StorageDirectory directory;
        try {
            if (!content.getProperty("format", "").equals("1")) {
                throw new IllegalArgumentException("its format is not 1");
            }
            self = AcceptorId.of(content.getProperty("replica", ""), content.getProperty("incarnation", ""));
            directory = new StorageDirectory(settings, lock, self);
            directory.oldest = Integer.parseInt(content.getProperty("oldest", ""));
            directory.newest = Integer.parseInt(content.getProperty("newest", ""));
        } catch (IllegalArgumentException e) {
            throw new StartupRefusedException(
                    "The file " + file + " cannot be read: " + e.getMessage() + ".",
                    "Run the version that wrote it. If it is damaged: " + REJOIN_ACTION,
                    e);
        }
        String group = content.getProperty("group", "");
        if (!self.replica().equals(settings.replica()) || !group.equals(Integer.toString(settings.group()))) {
            throw new StartupRefusedException(
                    "The acceptor's data in " + settings.directory() + " belongs to replica \"" + self.replica()
                            + "\" of group " + group + ", but this is replica \"" + settings.replica()
                            + "\" of group " + settings.group() + ".",
                    "Start each replica with its original directory.");
        }
        directory.check(known);
        return directory;
    }

    private static StorageDirectory initialize(
            AcceptorStoreSettings settings,
            StorageFiles files,
            LockedDirectory lock,
            @Nullable AcceptorId known,
            LongSupplier incarnations)
            throws IOException {
        Path root = settings.directory();
        if (known != null) {
            throw new StartupRefusedException(
                    "The group has recorded this replica as acceptor " + known + ", but its data is missing from "
                            + root + ".",
                    REJOIN_ACTION);
        }
        for (Path segment : listSegments(root).values()) {
            if (Files.size(segment) > 0) {
                throw new StartupRefusedException(
                        "The file " + root.resolve(METADATA_FILE) + ", which identifies the owner of " + segment
                                + " and the other segments, is missing.",
                        REJOIN_ACTION);
            }
        }
        long incarnation = 0;
        while (incarnation == 0) {
            incarnation = incarnations.getAsLong();
        }
        StorageDirectory directory =
                new StorageDirectory(settings, lock, new AcceptorId(settings.replica(), incarnation));
        Files.write(directory.segment(1), new byte[0]);
        try (Watermark watermark =
                new Watermark(files.open(directory.watermark(), StandardOpenOption.CREATE, StandardOpenOption.WRITE))) {
            watermark.reset(0);
        }
        directory.writeSegmentRange(1, 1);
        DurableFiles.forceDirectory(root.toAbsolutePath().resolveSibling("."));
        return directory;
    }

    /** Returns whether the directory has been initialized, that is, whether its metadata file exists. */
    static boolean isInitialized(Path root) {
        return Files.exists(root.resolve(METADATA_FILE));
    }

    /** Rejects the directory if the log records a different acceptor id for this replica (Q1). */
    void check(@Nullable AcceptorId known) {
        if (known != null && !known.equals(self)) {
            throw new StartupRefusedException(
                    "The group has recorded this replica as acceptor " + known + ", but the data in " + root
                            + " belongs to " + self + ".",
                    REJOIN_ACTION);
        }
    }

    /** Verifies that all required segments exist, and deletes those left over from a crash. */
    private void checkSegments() throws IOException {
        NavigableMap<Integer, Path> present = listSegments(root);
        for (int number = oldest; number <= newest; number++) {
            if (!present.containsKey(number)) {
                throw new StartupRefusedException(
                        "The acceptor's segment " + segment(number) + " is missing.", REJOIN_ACTION);
            }
        }
        if (!present.isEmpty() && present.lastKey() > newest + 1) {
            throw new StartupRefusedException(
                    "The acceptor's directory " + root + " contains " + present.get(present.lastKey())
                            + ", but its newest segment should be " + newest + ". The file "
                            + root.resolve(METADATA_FILE)
                            + " is older than the segments.",
                    REJOIN_ACTION);
        }
        for (var entry : present.entrySet()) {
            // Below the range: an interrupted deletion. Above it: a new segment on which no reply was based.
            if (entry.getKey() < oldest || entry.getKey() > newest) {
                Files.delete(entry.getValue());
            }
        }
    }

    private static NavigableMap<Integer, Path> listSegments(Path root) throws IOException {
        NavigableMap<Integer, Path> segments = new TreeMap<>();
        try (Stream<Path> paths = Files.list(root)) {
            for (Path path : paths.toList()) {
                String name = String.valueOf(path.getFileName());
                if (name.matches("segment-[0-9]{9}")) {
                    segments.put(Integer.parseInt(name.substring(8)), path);
                }
            }
        }
        return segments;
    }

    /** Returns the id of the acceptor that owns the directory. */
    AcceptorId self() {
        return self;
    }

    int oldest() {
        return oldest;
    }

    int newest() {
        return newest;
    }

    Path segment(int number) {
        return root.resolve(String.format(Locale.ROOT, "segment-%09d", number));
    }

    Path watermark() {
        return root.resolve("watermark");
    }

    /** Durably records the range of segments that must exist. */
    void writeSegmentRange(int newOldest, int newNewest) throws IOException {
        PropertiesFile.write(
                root.resolve(METADATA_FILE),
                "# Identifies an acceptor's data. Check the node's log before you change or delete"
                        + " anything.\nformat=1\nreplica="
                        + self.replica() + "\ngroup=" + group + "\nincarnation=" + self.incarnationText() + "\noldest="
                        + newOldest + "\nnewest=" + newNewest + "\n");
        oldest = newOldest;
        newest = newNewest;
    }

    @Override
    public void close() {
        lock.close();
    }
}
