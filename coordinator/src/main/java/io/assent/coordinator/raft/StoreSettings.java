package io.assent.coordinator.raft;

import io.assent.coordinator.store.DiskFacts;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * The settings for the store and the snapshots of each group on this node.
 *
 * @param directory the directory that contains the working directories of the stores
 * @param cacheBytes each group's share of the node's cache
 * @param bufferBytes each group's share of the node's write buffer
 */
record StoreSettings(Path directory, long cacheBytes, long bufferBytes, LogProperties.Snapshot snapshot) {

    static StoreSettings of(Topology topology, LogProperties properties) {
        long groups = Math.max(1, topology.hosted().count());
        return new StoreSettings(
                directoryOf(topology),
                properties.store().cacheSize().toBytes() / groups,
                properties.store().bufferSize().toBytes() / groups,
                properties.snapshot());
    }

    static Path directoryOf(Topology topology) {
        return topology.dataDir().resolve("store");
    }

    DiskFacts.Settings forDisk(Consumer<Throwable> onFailure) {
        return new DiskFacts.Settings(directory, cacheBytes, onFailure);
    }
}
