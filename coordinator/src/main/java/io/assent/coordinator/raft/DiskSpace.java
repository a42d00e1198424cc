package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors the free space in the data directory and reserves some of it with a ballast file.
 *
 * <p>On a completely full disk, Ratis would replace the file that holds its vote with an empty one, and the node could
 * never restart. Deleting the ballast first leaves room for that file while the node shuts down.
 */
final class DiskSpace {

    private static final Logger LOG = LoggerFactory.getLogger(DiskSpace.class);
    private static final int BLOCK_BYTES = 64 * 1024;

    private final Path directory;
    private final Path ballast;
    private final long lowBytes;
    private final long ballastBytes;
    private boolean low;

    /** The level of free space. */
    enum Level {
        AMPLE,
        LOW,
        FULL
    }

    DiskSpace(Path directory, LogProperties.Space limits) {
        this.directory = directory;
        this.ballast = directory.resolve("ballast");
        this.lowBytes = limits.low().toBytes();
        this.ballastBytes = limits.ballast().toBytes();
    }

    /**
     * Checks the free space, and creates the ballast file if it is missing and there is room for it.
     *
     * @throws IOException if the free space cannot be determined
     */
    synchronized Level check() throws IOException {
        long free = freeBytes();
        // Leaving LOW requires a 10% margin. Otherwise a temporary file could toggle the level at every check.
        low = free < lowBytes || (low && free < lowBytes + lowBytes / 10);
        if (free < fullThresholdBytes()) {
            return Level.FULL;
        }
        if (!low && ballastBytes > 0 && free > lowBytes + 2 * ballastBytes && ballastSize() != ballastBytes) {
            createBallast();
        }
        return low ? Level.LOW : Level.AMPLE;
    }

    /** Deletes the ballast file. Returns true if a file was deleted. */
    synchronized boolean releaseBallast() {
        try {
            return Files.deleteIfExists(ballast);
        } catch (IOException e) {
            LOG.error("Failed to delete the ballast file {}", ballast, e);
            return false;
        }
    }

    /**
     * Returns the free space below which the disk counts as full. The threshold is a fraction of the ballast size, with
     * a fixed minimum, so that the whole ballast is still available for the shutdown.
     */
    private long fullThresholdBytes() {
        return Math.max(64 * 1024, ballastBytes / 4);
    }

    private long freeBytes() throws IOException {
        return Files.getFileStore(directory).getUsableSpace();
    }

    private long ballastSize() throws IOException {
        return Files.exists(ballast) ? Files.size(ballast) : 0;
    }

    private void createBallast() {
        byte[] block = new byte[BLOCK_BYTES];
        try {
            try (OutputStream out = Files.newOutputStream(ballast)) {
                for (long remaining = ballastBytes; remaining > 0; remaining -= block.length) {
                    out.write(block, 0, (int) Math.min(block.length, remaining));
                }
            }
            DurableFiles.force(ballast);
        } catch (IOException e) {
            LOG.warn("Failed to write the ballast file {}", ballast, e);
            releaseBallast();
        }
    }
}
