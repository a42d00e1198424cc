package io.assent.coordinator.store;

import io.assent.coordinator.node.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.DigestUtils;

/**
 * An immutable directory that holds a group's state at one log entry: the files of the database, the remaining state,
 * and a manifest that lists every file with its size and checksum.
 *
 * <p>The database's table files are hard links, so consecutive checkpoints share most of their disk space.
 *
 * @param term the term of the last log entry that the checkpoint includes
 * @param index the index of that entry
 * @param files the files, including the manifest, which is the first
 */
public record Checkpoint(Path directory, long term, long index, List<StoredFile> files) {

    /** The name of the manifest. */
    public static final String MANIFEST = "checkpoint.manifest";

    private static final String STATE = "checkpoint.state";
    private static final String HEADER = "assent-checkpoint 1";
    private static final Pattern POSITION = Pattern.compile("position (\\d{1,18}) (\\d{1,18})");
    private static final Pattern FILE = Pattern.compile("([0-9a-f]{32}) (\\d{1,18}) (\\w[\\w.-]*)");

    /**
     * The number of bytes that {@link #verify} reads at most, which keeps the startup time independent of the size.
     * Every block of a table file also has a checksum, which is verified when the block is read.
     */
    private static final long VERIFIED_BYTES = 512L * 1024 * 1024;

    public Checkpoint {
        files = List.copyOf(files);
    }

    /**
     * Reads the manifest of a checkpoint.
     *
     * @throws IOException if it is missing or damaged
     */
    public static Checkpoint read(Path directory) throws IOException {
        Path manifest = directory.resolve(MANIFEST);
        long _ = StoredFile.sizeOf(manifest);
        List<String> lines = Files.readAllLines(manifest, StandardCharsets.ISO_8859_1);
        if (lines.size() < 3 || !lines.getLast().equals(checksumOf(lines.subList(0, lines.size() - 1)))) {
            throw new IOException("the file " + MANIFEST + " does not match its checksum");
        }
        Matcher position = POSITION.matcher(lines.get(1));
        if (!lines.getFirst().equals(HEADER) || !position.matches()) {
            throw new IOException("it was written by a newer release");
        }
        List<StoredFile> files = new ArrayList<>(List.of(StoredFile.of(manifest)));
        for (String line : lines.subList(2, lines.size() - 1)) {
            Matcher file = FILE.matcher(line);
            if (!file.matches()) {
                throw new IOException("the file " + MANIFEST + " has an invalid entry");
            }
            files.add(new StoredFile(file.group(3), Long.parseLong(file.group(2)), file.group(1)));
        }
        return new Checkpoint(directory, Long.parseLong(position.group(1)), Long.parseLong(position.group(2)), files);
    }

    /**
     * Adds the state and the manifest to a directory that holds the database's files, and syncs them.
     *
     * @param previous an earlier checkpoint of the same database, whose table files need not be read again
     */
    static Checkpoint complete(Path directory, long term, long index, byte[] state, @Nullable Checkpoint previous)
            throws IOException {
        DurableFiles.force(Files.write(directory.resolve(STATE), state));
        Map<String, StoredFile> known = new HashMap<>();
        if (previous != null) {
            previous.files.stream().filter(Checkpoint::isTable).forEach(file -> known.put(file.name(), file));
        }
        List<String> lines = new ArrayList<>(List.of(HEADER, "position " + term + " " + index));
        try (Stream<Path> paths = Files.list(directory)) {
            for (Path path : paths.sorted().toList()) {
                StoredFile file = known.get(String.valueOf(path.getFileName()));
                file = file == null ? StoredFile.of(path) : file;
                lines.add(file.md5() + " " + file.size() + " " + file.name());
            }
        }
        lines.add(checksumOf(lines));
        DurableFiles.write(directory.resolve(MANIFEST), String.join("\n", lines) + "\n");
        return read(directory);
    }

    private static String checksumOf(List<String> lines) {
        return DigestUtils.md5DigestAsHex(String.join("\n", lines).getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Returns whether the file is a table, which RocksDB never modifies. */
    private static boolean isTable(StoredFile file) {
        return file.name().endsWith(".sst");
    }

    /**
     * Verifies the size of every file, and the checksums of all other files and of as many tables as the limit allows.
     *
     * @throws IOException if a file is missing or damaged
     */
    public void verify() throws IOException {
        long remaining = VERIFIED_BYTES;
        for (StoredFile file : files.stream()
                .sorted(Comparator.comparingLong(StoredFile::size))
                .toList()) {
            remaining -= file.size();
            file.verifySize(directory);
            if (remaining >= 0 || !isTable(file)) {
                file.verify(directory);
            }
        }
    }

    /** Returns the encoded state of the group, without its facts. */
    public byte[] state() throws IOException {
        return Files.readAllBytes(directory.resolve(STATE));
    }

    /** Puts the database's files into a working directory, as hard links where that is safe and possible. */
    void linkInto(Path target) throws IOException {
        for (StoredFile file : files) {
            Path from = directory.resolve(file.name());
            Path to = target.resolve(file.name());
            if (!file.name().equals(MANIFEST) && !file.name().equals(STATE) && !(isTable(file) && link(from, to))) {
                Files.copy(from, to);
            }
        }
    }

    private static boolean link(Path from, Path to) {
        try {
            Files.createLink(to, from);
            return true;
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }
}
