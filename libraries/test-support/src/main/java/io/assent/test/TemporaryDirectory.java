package io.assent.test;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.FileSystemUtils;

/**
 * The directory of the extracted coordinator and its data. It is large, and a JVM that an IDE kills cannot delete it. A
 * file lock therefore marks it as in use, and a later JVM deletes the directories whose lock is free.
 */
final class TemporaryDirectory implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TemporaryDirectory.class);
    private static final String PREFIX = "assent-test-coordinator-";
    private static final String LOCK = "in-use";

    private final Path path;
    private final FileChannel lock;

    private TemporaryDirectory(Path path, FileChannel lock) {
        this.path = path;
        this.lock = lock;
    }

    /** Creates a directory in the parent, and deletes those that other JVMs have abandoned there. */
    static TemporaryDirectory create(Path parent) throws IOException {
        String ownPrefix = PREFIX + ProcessHandle.current().pid() + "-";
        Path path = Files.createTempDirectory(parent, ownPrefix);
        // The file gets its name only when it is locked, so that no other JVM can find it free.
        Path file = path.resolve(LOCK + ".new");
        FileChannel lock = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        lock.lock();
        Files.move(file, path.resolve(LOCK));

        try (DirectoryStream<Path> siblings = Files.newDirectoryStream(parent, PREFIX + "*")) {
            for (Path sibling : siblings) {
                // Closing any channel of a file releases this process's lock on it, so its own files are not probed.
                if (!String.valueOf(sibling.getFileName()).startsWith(ownPrefix) && isAbandoned(sibling, path)) {
                    delete(sibling);
                }
            }
        }
        return new TemporaryDirectory(path, lock);
    }

    private static boolean isAbandoned(Path directory, Path own) {
        try (FileChannel file = FileChannel.open(directory.resolve(LOCK), StandardOpenOption.WRITE)) {
            return Files.getOwner(directory, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(own))
                    && file.tryLock() != null;
        } catch (IOException e) {
            return false; // It belongs to another user, or is being created or deleted.
        }
    }

    private static void delete(Path directory) {
        try {
            FileSystemUtils.deleteRecursively(directory);
        } catch (IOException e) {
            LOG.debug("Failed to delete {}", directory, e);
        }
    }

    Path path() {
        return path;
    }

    @Override
    public void close() throws IOException {
        lock.close();
        delete(path);
    }
}
