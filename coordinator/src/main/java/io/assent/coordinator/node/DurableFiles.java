package io.assent.coordinator.node;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;

/** File operations that sync their changes to disk before they return. */
public final class DurableFiles {

    private DurableFiles() {}

    /**
     * Creates a directory and its missing parents, and syncs each new name into its parent. Returns the directory. Only
     * its owner can open a new directory, because the node's data has labels, keys and the secrets of sagas.
     */
    public static Path createDirectories(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent == null) {
            return directory;
        }
        if (!Files.isDirectory(directory)) {
            createDirectories(parent);
            Files.createDirectories(directory, ownerOnly(directory));
            forceDirectory(parent);
        } else if (Files.isReadable(parent) && Files.isWritable(parent)) {
            forceDirectory(parent); // A process may have created it, and crashed before the sync.
        }
        return directory;
    }

    private static FileAttribute<?>[] ownerOnly(Path directory) {
        return directory.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"))
                }
                : new FileAttribute<?>[0];
    }

    /** Atomically moves a file, replacing any existing target. The file's content must already be synced. */
    public static void moveInto(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        forceDirectory(to.resolveSibling("."));
    }

    /** Atomically creates or replaces a small text file. */
    public static void write(Path file, String text) throws IOException {
        write(file, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Atomically creates or replaces a small file. */
    public static void write(Path file, byte[] content) throws IOException {
        Path part = file.resolveSibling(file.getFileName() + ".part");
        Files.write(part, content);
        force(part);
        moveInto(part, file);
    }

    /** Syncs a file's content and metadata. */
    public static void force(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
    }

    /** Syncs a directory, so that a created or renamed file survives a power failure. */
    public static void forceDirectory(Path directory) throws IOException {
        if (File.separatorChar == '\\') {
            return; // Windows cannot open directories, but its file systems journal directory entries.
        }
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Syncs all files and directories in a tree. Does nothing if the directory does not exist. */
    public static void forceTree(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return;
        }
        try (Stream<Path> walk = Files.walk(directory)) {
            for (Path path : walk.toList()) {
                if (Files.isDirectory(path)) {
                    forceDirectory(path);
                } else {
                    force(path);
                }
            }
        }
    }
}
