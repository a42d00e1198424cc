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
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** Runs each change of a file as an action that locks the file's path. */
public final class StagedFiles implements TransactionalFiles {

    private static final boolean HAS_SERVLETS =
            ClassUtils.isPresent("jakarta.servlet.ServletInputStream", StagedFiles.class.getClassLoader());

    /** The stream of an archive delivers one entry after another, and an entry may be empty. */
    private static final Pattern ARCHIVE = Pattern.compile("Zip|Jar|Archive");

    private final Set<InputStream> consumed =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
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
        run(path, target -> requireUnconsumed(content));
    }

    /** A retried transaction passes the request's stream again, and would otherwise commit an empty file. */
    private InputStream requireUnconsumed(InputStream content) throws IOException {
        PushbackInputStream checked = new PushbackInputStream(content);
        int first = checked.read();
        if (first >= 0) {
            checked.unread(first);
            consumed.add(content);
        } else if (consumed.contains(content)
                && !ARCHIVE.matcher(content.getClass().getSimpleName()).find()) {
            throw new IOException("An earlier write has consumed the stream. If the transaction may be retried, open a"
                    + " new stream for each attempt, or pass a byte array.");
        }
        if (first < 0 && HAS_SERVLETS && Servlets.isConsumedBody(content)) {
            throw new IOException("The request's body has already been read, as a form or a multipart request is. Send"
                    + " the content as application/octet-stream, or accept a MultipartFile.");
        }
        return checked;
    }

    /** A separate class, which is loaded only if the library is present. */
    private static final class Servlets {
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
        run(path, target -> new ByteArrayInputStream(change.apply(changes.read(target))));
    }

    @Override
    public void delete(String path) {
        runLocked(path, (id, change) -> {
            resolved.requireUnchanged(change.path(), root.resolve(path));
            return changes.stage(id, change, null);
        });
    }

    /** The target is locked first, so that no failure that lets the transaction continue can follow the deletion. */
    @Override
    public void move(String source, String target) {
        Path file = root.resolve(source);
        runLocked(target, (id, change) -> {
            run(source, null);
            try (InputStream content = Files.newInputStream(file)) {
                return changes.stage(id, change, unused -> content);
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

    private void run(String path, FileChanges.@Nullable ContentSource content) {
        runLocked(path, (id, change) -> changes.stage(id, change, content));
    }

    private void runLocked(String path, BiFunction<UUID, FileChanges.Change, FileChanges.Staged> stage) {
        FileChanges.Change change = new FileChanges.Change(root.requireChangeable(path));
        ActionRunner.Lock lock =
                new ActionRunner.Lock(lockKey(change.path()), lockTimeout, own -> conflict(change.path(), own));
        actions.runLocked(changes, change, lock, id -> stage.apply(id, change));
    }

    /** Paths that some file systems treat as the same have the same key. */
    private static String lockKey(String path) {
        String folded =
                Normalizer.normalize(path.toUpperCase(Locale.ROOT).toLowerCase(Locale.ROOT), Normalizer.Form.NFC);
        return HexFormat.of().formatHex(Sha256.of(folded));
    }

    private static RuntimeException conflict(String path, boolean ownTransaction) {
        return ownTransaction
                ? new IllegalStateException("This transaction has already attempted to change the file \"" + path
                        + "\". Change each file once, with its final content. Names that differ only in letter"
                        + " case count as one file.")
                : new FileConflictException(path);
    }
}
