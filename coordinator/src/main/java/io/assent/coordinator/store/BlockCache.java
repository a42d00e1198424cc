package io.assent.coordinator.store;

import org.jspecify.annotations.Nullable;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;

/** A cache outside the heap that several stores share. It exists while at least one of them is open. */
public final class BlockCache {

    private final long bytes;
    private @Nullable Cache cache;
    private int users;

    /** Describes a cache of the given capacity, without allocating it. */
    public BlockCache(long bytes) {
        this.bytes = bytes;
    }

    synchronized Cache acquire() {
        if (cache == null) {
            cache = new LRUCache(bytes);
        }
        users++;
        return cache;
    }

    synchronized void release() {
        if (--users == 0 && cache != null) {
            cache.close();
            cache = null;
        }
    }
}
