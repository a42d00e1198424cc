package io.assent.coordinator.store;

import io.assent.protocol.state.RetainedFacts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.Filter;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.WriteOptions;

/**
 * An open RocksDB database with the settings for retained facts.
 *
 * <p>The database has no write-ahead log. Its directory is disposable, because every start rebuilds it from a snapshot
 * and the replicated log. Every error is reported to the failure handler and thrown, and closing waits for running
 * calls, because a call into a closed database would crash the JVM.
 */
final class Database implements AutoCloseable {

    /** The format that earlier releases write. RocksDB's default rises with its releases, and snapshots share tables. */
    private static final int TABLE_FORMAT = 6;

    private static final long MB = 1024 * 1024;

    /** The age at which files are compacted even without new writes, so that an idle store releases deleted rows. */
    private static final Duration MAX_FILE_AGE = Duration.ofHours(6);

    private final Path directory;
    private final Consumer<Throwable> onFailure;
    private final ReadWriteLock closeLock = new ReentrantReadWriteLock();
    private final BlockCache cache;
    private final Filter filter;
    private final Options options;
    private final WriteOptions writeOptions;
    private final RocksDB db;
    private boolean closed;

    private interface Call<T extends @Nullable Object> {
        T run() throws RocksDBException;
    }

    /** Receives the rows of a scan. */
    interface RowVisitor {

        /** Returns whether the scan should continue. */
        boolean visit(byte[] row, byte[] value);
    }

    /** Opens the database in the directory, or creates one if {@code create} is set. The library must be loaded. */
    Database(Path directory, boolean create, BlockCache cache, Consumer<Throwable> onFailure) throws IOException {
        this.directory = directory;
        this.onFailure = onFailure;
        this.cache = cache;
        filter = new BloomFilter(10);
        options = options().setCreateIfMissing(create);
        writeOptions = new WriteOptions().setDisableWAL(true);
        try {
            db = RocksDB.open(options, directory.toString());
        } catch (RocksDBException e) {
            closeOptions();
            throw new IOException(e.getMessage(), e);
        }
    }

    private Options options() {
        // Partitioned indexes and filters are loaded on demand into the cache, which therefore bounds the memory.
        BlockBasedTableConfig tables = new BlockBasedTableConfig()
                .setFormatVersion(TABLE_FORMAT)
                .setBlockCache(cache.acquire())
                .setBlockSize(16 * 1024)
                .setFilterPolicy(filter)
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setPartitionFilters(true)
                .setCacheIndexAndFilterBlocks(true)
                .setPinTopLevelIndexAndFilter(true);
        return new Options()
                .setTableFormatConfig(tables)
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setWriteBufferSize(16 * MB)
                .setArenaBlockSize(MB / 4)
                .setTargetFileSizeBase(32 * MB)
                .setMaxBytesForLevelBase(64 * MB)
                .setTtl(MAX_FILE_AGE.toSeconds())
                // A checkpoint waits while too many new files await compaction, and all stores share the threads.
                // Compactions are therefore short, and one runs beside another.
                .setMaxCompactionBytes(128 * MB)
                .setMaxBackgroundJobs(3)
                .setMaxFileOpeningThreads(2)
                // Write files back steadily. One large sync would delay the syncs of the replicated log.
                .setBytesPerSync(MB)
                .setAllowFAllocate(false)
                .setAvoidFlushDuringShutdown(true)
                // Every checkpoint copies the manifest.
                .setMaxManifestFileSize(MB)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setMaxLogFileSize(MB)
                .setKeepLogFileNum(2)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0);
    }

    /** Returns the decoded value of a row, or null if the row does not exist. */
    <T> @Nullable T get(byte[] row, Function<byte[], T> decoder) {
        return this.<@Nullable T>call(() -> {
            byte[] value = db.get(row);
            return value == null ? null : decoder.apply(value);
        });
    }

    void put(byte[] row, byte[] value) {
        run(() -> db.put(writeOptions, row, value));
    }

    void delete(byte[] row) {
        run(() -> db.delete(writeOptions, row));
    }

    /** Deletes the rows from {@code from}, inclusive, to {@code to}, exclusive. */
    void deleteRange(byte[] from, byte[] to) {
        run(() -> db.deleteRange(writeOptions, from, to));
    }

    /** Visits the rows from {@code from}, inclusive, to {@code to}, exclusive, without adding them to the cache. */
    void scan(byte[] from, byte[] to, RowVisitor visitor) {
        run(() -> {
            try (Slice end = new Slice(to);
                    ReadOptions read = new ReadOptions().setFillCache(false).setIterateUpperBound(end);
                    RocksIterator rows = db.newIterator(read)) {
                rows.seek(from);
                while (rows.isValid() && visitor.visit(rows.key(), rows.value())) {
                    rows.next();
                }
                rows.status();
            }
        });
    }

    /** Returns the last row before the given one, or null if there is none. */
    byte @Nullable [] lastRowBefore(byte[] row) {
        return this.<byte @Nullable []>call(() -> {
            try (RocksIterator rows = db.newIterator()) {
                rows.seekForPrev(row);
                rows.status();
                return rows.isValid() ? rows.key() : null;
            }
        });
    }

    /**
     * Writes all rows to files, and creates a directory with hard links to them.
     *
     * @throws IOException if that fails; the database remains usable
     */
    void checkpoint(Path target) throws IOException {
        closeLock.readLock().lock();
        try {
            requireOpen();
            try (org.rocksdb.Checkpoint checkpoint = org.rocksdb.Checkpoint.create(db)) {
                checkpoint.createCheckpoint(target.toString());
            }
        } catch (RocksDBException e) {
            throw new IOException(e.getMessage(), e);
        } finally {
            closeLock.readLock().unlock();
        }
    }

    /** Returns the size of the database's files in bytes. */
    long size() {
        return call(() -> db.getLongProperty("rocksdb.live-sst-files-size"));
    }

    private interface Action {
        void run() throws RocksDBException;
    }

    private void run(Action action) {
        call(() -> {
            action.run();
            return true;
        });
    }

    private <T extends @Nullable Object> T call(Call<T> call) {
        closeLock.readLock().lock();
        try {
            requireOpen();
            return call.run();
        } catch (RocksDBException e) {
            onFailure.accept(e);
            throw new RetainedFacts.UnavailableException("Failed to access the store in " + directory, e);
        } finally {
            closeLock.readLock().unlock();
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new RetainedFacts.UnavailableException("The store in " + directory + " is closed", null);
        }
    }

    @Override
    public void close() {
        closeLock.writeLock().lock();
        try {
            if (!closed) {
                closed = true;
                db.close();
                closeOptions();
            }
        } finally {
            closeLock.writeLock().unlock();
        }
    }

    private void closeOptions() {
        writeOptions.close();
        options.close();
        filter.close();
        cache.release();
    }
}
