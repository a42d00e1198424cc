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
 * <p>A node on a full disk must still persist a new term to transfer its leadership. Deleting the ballast first leaves
 * room for that while the node shuts down.
 */
final class DiskSpace {

    private static final Logger LOG = LoggerFactory.getLogger(DiskSpace.class);
    private static final int BLOCK_BYTES = 64 * 1024;

    /** The most space that a compaction of the store needs. It never needs more than the size of the store. */
    private static final long MAX_COMPACTION_BYTES = 512L * 1024 * 1024;

    /** The number of consecutive checks that must find enough space before the level leaves LOW. */
    private static final int RECOVERY_CHECKS = 5;

    private final Path directory;
    private final Path ballast;
    private final long lowBytes;
    private final long ballastBytes;
    private volatile long reserveBytes;
    private volatile long roomBytes;
    private volatile boolean low;
    private int recoveredChecks;

    /** The level of free space. */
    enum Level {
        AMPLE,
        LOW,
        FULL
    }

    DiskSpace(Path directory, RaftNodeProperties.Space limits) {
        this.directory = directory;
        this.ballast = directory.resolve("ballast");
        this.lowBytes = limits.low().toBytes();
        this.ballastBytes = limits.ballast().toBytes();
        this.reserveBytes = lowBytes;
    }

    /** Returns the free space below which the level is LOW, as of the last check. */
    long reserveBytes() {
        return reserveBytes;
    }

    /** Returns the free space above the reserve as of the last check, or 0 if the level is not AMPLE. */
    long roomBytes() {
        return low ? 0 : roomBytes;
    }

    /** Returns whether the last check found too little space for new transactions. */
    boolean isLow() {
        return low;
    }

    /**
     * Checks the free space, and creates the ballast file if it is missing and there is room for it.
     *
     * @param storeBytes the size of the stores of all groups
     * @throws IOException if the free space cannot be determined
     */
    synchronized Level check(long storeBytes) throws IOException {
        long free = freeBytes();
        long reserve = lowBytes + Math.min(storeBytes, MAX_COMPACTION_BYTES);
        reserveBytes = reserve;
        roomBytes = free - reserve;
        // Leaving LOW requires a lasting 10% margin. Otherwise a temporary file could toggle the level at every check.
        recoveredChecks = low && free >= reserve + reserve / 10 ? recoveredChecks + 1 : 0;
        low = free < reserve || (low && recoveredChecks < RECOVERY_CHECKS);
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
