package io.assent.coordinator.raft;

import io.assent.coordinator.store.BlockCache;
import io.assent.coordinator.store.DiskFacts;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/**
 * The settings for the store and the snapshots of each group on this node.
 *
 * @param directory the directory that contains the working directories of the stores
 * @param cache the cache that all groups share
 * @param groups supplies the number of open groups
 */
record StoreSettings(Path directory, BlockCache cache, RaftNodeProperties properties, IntSupplier groups) {

    static StoreSettings of(Topology topology, RaftNodeProperties properties, IntSupplier groups) {
        return new StoreSettings(
                directoryOf(topology),
                new BlockCache(properties.store().cacheSize().toBytes()),
                properties,
                groups);
    }

    /** Returns each group's current share of the node's write buffer. */
    long bufferBytes() {
        return properties.store().bufferSize().toBytes() / Math.max(1, groups.getAsInt());
    }

    RaftNodeProperties.Snapshot snapshot() {
        return properties.snapshot();
    }

    static Path directoryOf(Topology topology) {
        return topology.dataDir().resolve("store");
    }

    DiskFacts.Settings forDisk(Consumer<Throwable> onFailure) {
        return new DiskFacts.Settings(directory, cache, onFailure);
    }
}
