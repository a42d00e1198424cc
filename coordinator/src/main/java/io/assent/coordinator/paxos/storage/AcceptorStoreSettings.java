package io.assent.coordinator.paxos.storage;

import java.nio.file.Path;

/**
 * The location and limits of an acceptor's storage.
 *
 * @param directory a directory used only by this acceptor; one per group and node
 * @param replica the replica id
 * @param group the group number
 * @param segmentBytes the size at which a new segment file is started; space is reclaimed in whole segments
 * @param queueCapacity the capacity of the request queue; further requests are rejected immediately
 * @param minFreeBytes the free disk space below which the acceptor stops, before a write can fail partway
 */
public record AcceptorStoreSettings(
        Path directory, String replica, int group, int segmentBytes, int queueCapacity, long minFreeBytes) {

    private static final int MB = 1024 * 1024;

    public AcceptorStoreSettings {
        if (segmentBytes < 1 || queueCapacity < 1 || minFreeBytes < 0) {
            throw new IllegalArgumentException("The limits of an acceptor's storage must be positive: " + segmentBytes
                    + ", " + queueCapacity + ", " + minFreeBytes);
        }
    }

    /** Returns settings with the default limits. */
    public static AcceptorStoreSettings of(Path directory, String replica, int group) {
        return new AcceptorStoreSettings(directory, replica, group, 16 * MB, 16_384, 64L * MB);
    }
}
