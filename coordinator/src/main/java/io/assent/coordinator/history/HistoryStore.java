package io.assent.coordinator.history;

import io.assent.protocol.TransactionId;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.h2.api.ErrorCode;
import org.h2.jdbcx.JdbcConnectionPool;
import org.h2.mvstore.DataUtils;
import org.h2.mvstore.MVStoreException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * Stores batches of finished transactions in an embedded H2 database. The database is opened on first use and recreated
 * if it is corrupt.
 *
 * <p>Each row holds a whole batch, because one row per transaction costs ten times as much, mostly on deletion.
 */
final class HistoryStore implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(HistoryStore.class);
    private static final String SUFFIX = ".mv.db";
    private static final int PAGE_SIZE = 100;

    private static final String CANDIDATES = "SELECT number FROM batch WHERE id_last >= ? AND id_first <= ? AND ";

    /** An ID starts with its group and that group's incarnation. */
    private static final String ONE_GROUP =
            "(LEFT(id_first, %1$d) = LEFT(id_last, %1$d))".formatted(TransactionId.INCARNATION_TEXT_LENGTH);

    private static final List<String> SCHEMA = List.of(
            """
            CREATE TABLE IF NOT EXISTS batch (
                number BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
                written_at BIGINT NOT NULL,
                born_first BIGINT NOT NULL,
                born_last BIGINT NOT NULL,
                id_first VARCHAR(40) NOT NULL,
                id_last VARCHAR(40) NOT NULL,
                size INTEGER NOT NULL,
                content BLOB NOT NULL)\
            """,
            "CREATE INDEX IF NOT EXISTS batch_by_birth ON batch (born_last DESC, number DESC, born_first)",
            "CREATE INDEX IF NOT EXISTS batch_by_id ON batch (id_last, id_first)",
            "CREATE INDEX IF NOT EXISTS batch_by_age ON batch (written_at)");

    private final Path file;
    private final long minFree;
    private @Nullable JdbcConnectionPool pool;

    /** A batch's number and latest begin time, without its content. */
    record BatchHeader(long number, long lastBeganAt) {}

    /**
     * Creates a store for the file {@code history.mv.db} in the given directory.
     *
     * @param minFree the free disk space in bytes below which writes are rejected
     */
    HistoryStore(Path directory, long minFree) {
        this.minFree = minFree;
        file = directory.toAbsolutePath().normalize().resolve("history");
    }

    private Path fileOnDisk() {
        return file.resolveSibling(file.getFileName() + SUFFIX);
    }

    /**
     * Returns a client, opening the database if necessary. Reopens it if the file has been deleted, because writes to a
     * deleted file would be lost.
     */
    private synchronized JdbcClient client() {
        if (!exists()) {
            close();
        }
        JdbcConnectionPool open = pool;
        if (open == null) {
            try {
                open = open();
            } catch (DataAccessException e) {
                if (!isCausedByFile(e)) {
                    throw e;
                }
                moveAside(e);
                open = open();
            }
            pool = open;
        }
        return JdbcClient.create(open);
    }

    private JdbcConnectionPool open() {
        JdbcConnectionPool opened = JdbcConnectionPool.create(
                "jdbc:h2:file:" + file + ";DB_CLOSE_ON_EXIT=FALSE;CACHE_SIZE=4096;TRACE_LEVEL_FILE=0", "sa", "");
        try {
            JdbcClient client = JdbcClient.create(opened);
            SCHEMA.forEach(statement -> client.sql(statement).update());
            return opened;
        } catch (DataAccessException e) {
            opened.dispose();
            throw e;
        }
    }

    /**
     * Returns whether a failure to open is caused by the file itself rather than by its environment, such as a full
     * disk, exhausted file descriptors or another process. A lock held by this process counts as damage, because it is
     * left over from a damaged file that could not be closed.
     */
    private boolean isCausedByFile(DataAccessException e) {
        Throwable root = e.getMostSpecificCause();
        if (root instanceof OverlappingFileLockException) {
            return true;
        }
        boolean environmental = root instanceof Error
                || (root instanceof IOException && !(root instanceof EOFException))
                || (e.getCause() instanceof SQLException cause
                        && cause.getErrorCode() == ErrorCode.DATABASE_ALREADY_OPEN_1);
        return Files.exists(fileOnDisk()) && !environmental;
    }

    /** Runs an update. If it reveals corruption, moves the file aside so that the next update creates a new one. */
    private void update(Consumer<JdbcClient> operation) {
        try {
            operation.accept(client());
        } catch (DataAccessException e) {
            if (isCorrupt(e)) {
                moveAside(e);
            }
            throw e;
        }
    }

    private static boolean isCorrupt(Throwable e) {
        return Stream.iterate(e, Objects::nonNull, Throwable::getCause)
                .anyMatch(cause -> cause instanceof MVStoreException storeException
                        && storeException.getErrorCode() == DataUtils.ERROR_FILE_CORRUPT);
    }

    private synchronized void moveAside(DataAccessException failure) {
        close();
        Path brokenFile = file.resolveSibling(file.getFileName() + ".broken");
        try {
            Files.move(fileOnDisk(), brokenFile, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        LOG.warn(
                "The transaction history is unreadable and will be recreated. Transaction processing is not affected."
                        + " The old file was moved to {}: {}",
                brokenFile,
                failure.getMostSpecificCause().getMessage());
    }

    /**
     * Writes a batch.
     *
     * @throws RuntimeException if the write fails, or would use disk space that is reserved for the log
     */
    void write(List<FinishedTransaction> batch, long now) {
        requireSpace();
        List<String> ids = batch.stream()
                .map(finished -> finished.transaction().id().toString())
                .sorted()
                .toList();
        byte[] content = BatchWriter.write(batch);
        LongSummaryStatistics began =
                batch.stream().mapToLong(FinishedTransaction::beganAt).summaryStatistics();
        update(client -> {
            int _ = client.sql("INSERT INTO batch (written_at, born_first, born_last, id_first, id_last, size, content)"
                            + " VALUES (?, ?, ?, ?, ?, ?, ?)")
                    .params(now, began.getMin(), began.getMax(), ids.getFirst(), ids.getLast(), content.length, content)
                    .update();
        });
    }

    private void requireSpace() {
        try {
            Path directory = Objects.requireNonNull(file.getParent(), "The history file has no parent directory");
            long free = Files.getFileStore(directory).getUsableSpace();
            if (free < minFree) {
                throw new IllegalStateException("The volume of " + directory + " has " + free
                        + " bytes free, but assent.history.min-free is " + minFree);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Deletes batches written before the given time, and then the oldest until the rest fit into {@code maxBytes}. */
    void prune(long before, long maxBytes) {
        if (!exists()) {
            return;
        }
        update(client -> {
            int unused = client.sql("DELETE FROM batch WHERE written_at < ?")
                    .param(before)
                    .update();
            if (fileOnDisk().toFile().length() > maxBytes) { // The file size bounds the content size.
                unused = client.sql(
                                "DELETE FROM batch WHERE number <= (SELECT MAX(number) FROM (SELECT number, SUM(size)"
                                        + " OVER"
                                        + " (ORDER BY number DESC) AS kept FROM batch) WHERE kept > ?)")
                        .param(maxBytes)
                        .update();
            }
        });
    }

    /** Returns the most recently written entry of a transaction, if any. */
    Optional<FinishedTransaction> find(TransactionId id) {
        return find(id, Integer.MAX_VALUE);
    }

    /** Acts like {@link #find(TransactionId)}, but reads only the newest of the batches that span several groups. */
    Optional<FinishedTransaction> find(TransactionId id, int maxSpanningBatches) {
        if (!exists()) {
            return Optional.empty();
        }
        String text = id.toString();
        List<Long> numbers = client().sql("(" + CANDIDATES + ONE_GROUP + ") UNION ALL (" + CANDIDATES + "NOT "
                        + ONE_GROUP + " ORDER BY number DESC LIMIT ?) ORDER BY number DESC")
                .params(text, text, text, text, maxSpanningBatches)
                .query((row, any) -> row.getLong(1))
                .list();
        return numbers.stream()
                .flatMap(number -> read(number).reversed().stream())
                .filter(finished -> finished.transaction().id().equals(id))
                .findFirst();
    }

    /**
     * Returns a page of batch headers, in descending order of their latest begin time.
     *
     * @param after the last header of the previous page, or null for the first page
     * @param from excludes batches whose transactions all began before this time
     * @param to excludes batches whose transactions all began after this time
     */
    List<BatchHeader> headers(@Nullable BatchHeader after, long from, long to) {
        if (!exists()) {
            return List.of();
        }
        BatchHeader before = after == null ? new BatchHeader(Long.MAX_VALUE, Long.MAX_VALUE) : after;
        return client().sql("SELECT number, born_last FROM batch WHERE born_last BETWEEN ? AND ? AND born_first <= ?"
                        + " AND (born_last < ? OR number < ?) ORDER BY born_last DESC, number DESC LIMIT "
                        + PAGE_SIZE)
                .params(from, before.lastBeganAt(), to, before.lastBeganAt(), before.number())
                .query((row, any) -> new BatchHeader(row.getLong(1), row.getLong(2)))
                .list();
    }

    /** Returns a batch's transactions in the order in which they finished, or none if it is missing or damaged. */
    List<FinishedTransaction> read(long number) {
        List<FinishedTransaction> transactions = new ArrayList<>();
        client().sql("SELECT content FROM batch WHERE number = ?")
                .param(number)
                .query((row, any) -> row.getBytes(1))
                .optional()
                .ifPresent(content -> {
                    try {
                        transactions.addAll(BatchReader.read(content));
                    } catch (RuntimeException e) {
                        LOG.debug("Failed to read a history batch: number={}", number, e);
                    }
                });
        return transactions;
    }

    private boolean exists() {
        return Files.exists(fileOnDisk());
    }

    /** Closes the database. It is reopened on next use. */
    @Override
    public synchronized void close() {
        JdbcConnectionPool open = pool;
        pool = null;
        if (open != null) {
            open.dispose();
        }
    }
}
