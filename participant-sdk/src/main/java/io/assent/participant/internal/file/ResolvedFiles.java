package io.assent.participant.internal.file;

import io.assent.participant.TransactionContext;
import io.assent.participant.file.FileConflictException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Remembers the files that a transaction may have read without a lock, so that it cannot delete newer content. */
final class ResolvedFiles {

    private static final int MAX_FILES = 100_000;

    private record State(@Nullable Object identity, FileTime modified, long size) {}

    private final Map<TransactionContext, Map<Path, Optional<State>>> seen =
            Collections.synchronizedMap(new WeakHashMap<>());

    /** Records the state of a file, unless the current transaction has seen it before. */
    void record(Path file) {
        TransactionContext context = TransactionContext.current();
        if (context != null) {
            Map<Path, Optional<State>> files = seen.computeIfAbsent(context, _ -> new ConcurrentHashMap<>());
            if (files.size() < MAX_FILES) {
                files.putIfAbsent(file, stateOf(file));
            }
        }
    }

    /** Fails if a file has been replaced since it was recorded. The caller must hold the file's lock. */
    void requireUnchanged(String path, Path file) {
        Optional<State> before =
                seen.getOrDefault(TransactionContext.current(), Map.of()).getOrDefault(file, Optional.empty());
        if (before.isPresent()
                && stateOf(file).filter(now -> !now.equals(before.get())).isPresent()) {
            throw new FileConflictException(
                    path,
                    "has changed since this transaction resolved it, so deleting it would lose the new content."
                            + " Retry the transaction, or use TransactionalFiles.move.");
        }
    }

    private static Optional<State> stateOf(Path file) {
        try {
            BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
            return Optional.of(new State(attributes.fileKey(), attributes.lastModifiedTime(), attributes.size()));
        } catch (IOException e) {
            return Optional.empty(); // The application cannot read it either.
        }
    }
}
