package io.assent.participant.file;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;

/**
 * Changes files below one root directory as part of the current distributed transaction. A bean of this type exists if
 * {@code assent.files.root} is set. It is thread-safe.
 *
 * <p>A change is staged on disk immediately, and replaces the file atomically after the transaction has committed.
 * Until then, all readers see the previous content. The file is locked against other transactions in the meantime, and
 * a transaction can change each file only once.
 *
 * <p>Call the methods that change a file in a read-write {@code @Branch} or {@code @DistributedTransactional} method.
 * They throw the following exceptions:
 *
 * <ul>
 *   <li>{@link IllegalArgumentException} if {@link #resolve} would reject the path, if its parent directory does not
 *       exist, or if it names something other than a regular file
 *   <li>{@link FileConflictException} if another transaction keeps the file locked, or its superclass
 *       {@code CannotAcquireLockException} if the database denies the lock and no holder is known
 *   <li>{@link IllegalStateException} if the transaction has already attempted to change the file, even if a savepoint
 *       has undone that attempt
 *   <li>{@link java.io.UncheckedIOException} if the change cannot be staged, for example because the disk is full
 * </ul>
 *
 * <p>After an {@code UncheckedIOException}, the transaction aborts even if the caller catches the exception. After the
 * other exceptions, the transaction can continue.
 *
 * <p>A new file gets the group and default ACL of its directory. A replaced file keeps its group and POSIX permissions,
 * but loses its owner and other attributes, and gets the default ACL. The target of a move follows the same rules, and
 * inherits nothing from the source. Paths that differ only in letter case or Unicode normalization share one lock.
 */
public interface TransactionalFiles {

    /** Creates or replaces a file. */
    default void write(String path, byte[] content) {
        write(path, new ByteArrayInputStream(content));
    }

    /** Creates or replaces a file with the rest of the stream. The stream is not closed. */
    void write(String path, InputStream content);

    /**
     * Locks a file, reads it, and replaces its content. No other transaction can change the file in between.
     *
     * @param change receives the content, or an empty value if the file does not exist, and returns the new content
     */
    void update(String path, Function<Optional<byte[]>, byte[]> change);

    /**
     * Deletes a file. A file that does not exist is not an error.
     *
     * @throws FileConflictException if the file has been written since this transaction passed it to {@link #resolve},
     *     because the deletion would lose the new content. The check covers the first 100,000 paths that a request
     *     resolves.
     */
    void delete(String path);

    /**
     * Locks two files, writes the content of the source to the target as {@link #write} does, and deletes the source.
     * The transaction aborts if the source does not exist.
     */
    void move(String source, String target);

    /**
     * Returns the location of a path, for reading committed content or for creating directories. This method does not
     * need a transaction.
     *
     * @param path a path relative to the root, of at most 1,024 characters
     * @throws IllegalArgumentException if the path is empty or absolute, contains {@code ..}, passes through a symbolic
     *     link, or is inside the directory {@code .assent}
     */
    Path resolve(String path);
}
