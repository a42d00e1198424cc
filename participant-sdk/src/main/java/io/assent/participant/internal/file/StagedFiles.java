package io.assent.participant.internal.file;

import io.assent.participant.file.FileConflictException;
import io.assent.participant.file.TransactionalFiles;
import io.assent.participant.internal.action.ActionRunner;
import io.assent.protocol.api.Sha256;
import jakarta.servlet.ServletInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.Normalizer;
import java.time.Duration;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/**
 * Implements {@link TransactionalFiles}. Each change of a file runs as an action that locks the file's path.
 * {@link FileChanges} stages the change at once, and applies it after the transaction has committed.
 */
public final class StagedFiles implements TransactionalFiles {

    private static final boolean HAS_SERVLETS =
            ClassUtils.isPresent("jakarta.servlet.ServletInputStream", StagedFiles.class.getClassLoader());

    /** Matches the class names of streams such as {@code ZipInputStream}. */
    private static final Pattern ARCHIVE_STREAM = Pattern.compile("Zip|Jar|Archive");

    /** The streams from which a write has read content. */
    private final Set<InputStream> consumed =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    /** The state of each file when a transaction {@linkplain #resolve resolved} it, to read it without a lock. */
    private final ResolvedFiles resolved = new ResolvedFiles();

    private final FileRoot root;
    private final FileChanges changes;
    private final ActionRunner actions;
    private final Duration lockTimeout;

    public StagedFiles(FileRoot root, FileChanges changes, ActionRunner actions, Duration lockTimeout) {
        this.root = root;
        this.changes = changes;
        this.actions = actions;
        this.lockTimeout = lockTimeout;
    }

    @Override
    public void write(String path, InputStream content) {
        stageContent(path, target -> takeContent(content));
    }

    /**
     * Returns the stream that a write must read, and remembers the given one as consumed if it has content. Fails if it
     * is empty only because it has been read before. A retried transaction passes the same stream again, and would
     * otherwise commit an empty file.
     */
    private InputStream takeContent(InputStream content) throws IOException {
        PushbackInputStream checked = new PushbackInputStream(content);
        int first = checked.read();
        boolean hasContent = first >= 0;
        if (hasContent) {
            checked.unread(first);
            consumed.add(content);
            return checked;
        }
        if (consumed.contains(content) && !isArchive(content)) {
            throw new IOException("An earlier write has consumed the stream. If the transaction may be retried, open a"
                    + " new stream for each attempt, or pass a byte array.");
        }
        if (HAS_SERVLETS && Servlets.isConsumedBody(content)) {
            throw new IOException("The request's body has already been read, as a form or a multipart request is. Send"
                    + " the content as application/octet-stream, or accept a MultipartFile.");
        }
        return checked;
    }

    /** The stream of an archive is rightly used for several writes, one for each entry, and an entry may be empty. */
    private static boolean isArchive(InputStream content) {
        return ARCHIVE_STREAM.matcher(content.getClass().getSimpleName()).find();
    }

    /** A separate class, which is loaded only if the Servlet API is present. */
    private static final class Servlets {

        /** Returns whether an empty stream is the body of the current request, although that request had content. */
        static boolean isConsumedBody(InputStream empty) {
            return empty instanceof ServletInputStream
                    && RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes current
                    && (current.getRequest().getContentLengthLong() > 0
                            || StringUtils.startsWithIgnoreCase(
                                    current.getRequest().getContentType(), "multipart/"));
        }
    }

    @Override
    public void update(String path, Function<Optional<byte[]>, byte[]> change) {
        stageContent(path, target -> new ByteArrayInputStream(change.apply(changes.read(target))));
    }

    @Override
    public void delete(String path) {
        runLocked(path, (id, change) -> {
            // If the file has been replaced since this transaction resolved it, deleting it would lose the new content.
            resolved.requireUnchanged(change.path(), root.resolve(path));
            return changes.stageDeletion(id, change);
        });
    }

    /**
     * Stages the deletion of the source, and a copy of its content at the target.
     *
     * <p>The deletion must never commit without the copy. The target is therefore locked first, because the application
     * may catch a lock conflict and continue. Any failure after the deletion is thrown as an
     * {@link UncheckedIOException}, which aborts the transaction even if it is caught.
     */
    @Override
    public void move(String source, String target) {
        Path file = root.resolve(source);
        runLocked(target, (id, change) -> {
            stageDeletionOfSource(source);
            try (InputStream content = Files.newInputStream(file)) {
                return changes.stageContent(id, change, _ -> content);
            } catch (IOException | RuntimeException e) {
                throw new UncheckedIOException(
                        "Failed to move the file \"" + source + "\": " + e,
                        e instanceof IOException cause ? cause : new IOException(e));
            }
        });
    }

    @Override
    public Path resolve(String path) {
        Path location = root.resolve(path);
        resolved.record(location);
        return location;
    }

    private void stageContent(String path, FileChanges.ContentSource content) {
        runLocked(path, (id, change) -> changes.stageContent(id, change, content));
    }

    /** Unlike {@link #delete}, this accepts a file that has changed, because a move copies its current content. */
    private void stageDeletionOfSource(String path) {
        runLocked(path, (id, change) -> changes.stageDeletion(id, change));
    }

    /** Locks the path, and then calls the function that stages its change with the ID of the new action. */
    private void runLocked(String path, BiFunction<UUID, FileChanges.Change, FileChanges.Staged> stage) {
        FileChanges.Change change = new FileChanges.Change(root.requireChangeable(path));
        ActionRunner.Lock lock = new ActionRunner.Lock(
                lockKey(change.path()),
                lockTimeout,
                () -> new FileConflictException(change.path()),
                () -> changedTwice(change.path()));
        actions.runLocked(changes, change, lock, id -> stage.apply(id, change));
    }

    /** Ignores letter case and Unicode composition, because some file systems treat such paths as one file. */
    private static String lockKey(String path) {
        String folded =
                Normalizer.normalize(path.toUpperCase(Locale.ROOT).toLowerCase(Locale.ROOT), Normalizer.Form.NFC);
        return HexFormat.of().formatHex(Sha256.of(folded));
    }

    private static RuntimeException changedTwice(String path) {
        return new IllegalStateException("This transaction has already attempted to change the file \"" + path
                + "\". Change each file once, with its final content. Names that differ only in letter"
                + " case count as one file.");
    }
}
