/**
 * Keeps a group's outcomes and idempotency keys on disk, and writes them as checkpoints. No other package depends on
 * RocksDB.
 */
@NullMarked
package io.assent.coordinator.store;

import org.jspecify.annotations.NullMarked;
