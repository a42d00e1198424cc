package io.assent.cli.backup;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Text;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/** A directory that only its owner can read, and that gets its final name only when it is complete and synced. */
public final class StagingDirectory implements AutoCloseable {

    private final Path target;
    private final Path parent;
    private final Path staging;
    private final Set<Path> files = new HashSet<>();

    public StagingDirectory(Path directory) throws IOException {
        target = directory.toAbsolutePath();
        if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
            throw new CommandException(
                    ExitCode.USAGE,
                    directory + " already exists, and a backup replaces nothing. Name a new directory.");
        }
        parent = Files.createDirectories(Objects.requireNonNull(target.getParent()));
        staging = Files.createTempDirectory(parent, ".assent-partial-");
        staging.toFile().deleteOnExit();
    }

    /** Returns the error for a directory that could not be created, filled or published. */
    public static CommandException unwritable(Path directory, IOException cause) {
        return new CommandException(
                ExitCode.FAILED,
                "Cannot write " + directory + ": " + Text.cause(cause)
                        + ". Check the path, its permissions and the free space.");
    }

    /** Returns the path for a file. Unless it is published, the file is deleted, even if a signal ends the process. */
    public Path file(String name) {
        Path file = staging.resolve(name);
        files.add(file);
        file.toFile().deleteOnExit();
        return file;
    }

    public void publish() throws IOException {
        boolean posix = staging.getFileSystem().supportedFileAttributeViews().contains("posix");
        for (Path file : files) {
            if (Files.exists(file)) {
                if (posix) {
                    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
                }
                sync(file, StandardOpenOption.WRITE);
            }
        }
        // Other systems cannot open a directory.
        if (posix) {
            sync(staging, StandardOpenOption.READ);
        }
        Files.move(staging, target, StandardCopyOption.ATOMIC_MOVE);
        if (posix) {
            sync(parent, StandardOpenOption.READ);
        }
    }

    private static void sync(Path path, StandardOpenOption mode) throws IOException {
        try (FileChannel channel = FileChannel.open(path, mode)) {
            channel.force(true);
        }
    }

    @Override
    public void close() throws IOException {
        for (Path file : files) {
            Files.deleteIfExists(file);
        }
        Files.deleteIfExists(staging);
    }
}
