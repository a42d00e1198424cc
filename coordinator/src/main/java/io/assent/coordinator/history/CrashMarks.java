package io.assent.coordinator.history;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers when a node has restarted without closing its history. It has then lost its open transactions and its last
 * batch, and no other node knows those that left no record in the log. Each mark is an empty file.
 */
final class CrashMarks {

    private static final Logger LOG = LoggerFactory.getLogger(CrashMarks.class);
    private static final String RESTART = "history.restart-";

    private final Path directory;
    private final Path open;
    private final List<Long> restarts = new ArrayList<>();
    private boolean isOpen;

    /** Reads the marks, and deletes those before {@code oldest}. Times are in epoch milliseconds. */
    CrashMarks(Path directory, long now, long oldest) {
        this.directory = directory;
        this.open = directory.resolve("history.open");
        if (!Files.isDirectory(directory)) {
            return;
        }
        try {
            if (Files.exists(open)) {
                Files.move(open, directory.resolve(RESTART + now));
            }
            read(oldest);
        } catch (IOException | NumberFormatException e) {
            LOG.warn("Failed to read the history's marks, so searches do not report its gaps: {}", e.toString());
        }
    }

    private void read(long oldest) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, RESTART + "*")) {
            for (Path file : files) {
                long at = Long.parseLong(file.getFileName().toString().substring(RESTART.length()));
                if (at < oldest) {
                    Files.delete(file);
                } else {
                    restarts.add(at);
                }
            }
        }
        restarts.sort(Comparator.reverseOrder());
    }

    /** Returns the times of the restarts, newest first. */
    List<Long> restarts() {
        return restarts;
    }

    /** Notes that this node has led a transaction. Only the history's thread calls this. */
    void open() throws IOException {
        if (!isOpen) {
            Files.write(open, new byte[0]);
            isOpen = true;
        }
    }

    /** Notes that every transaction has been written. */
    void close() throws IOException {
        if (isOpen) {
            Files.deleteIfExists(open);
        }
    }
}
