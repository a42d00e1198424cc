package io.assent.participant.internal.file;

import io.assent.participant.file.FileConflictException;
import io.assent.participant.file.TransactionalFiles;
import io.assent.participant.internal.action.ActionRunner;
import io.assent.protocol.api.Sha256;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.text.Normalizer;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs each change of a file as an action that locks the file's path. */
public final class StagedFiles implements TransactionalFiles {

    private final FileRoot root;
    private final FileChanges changes;
    private final ActionRunner actions;
    private final Duration lockTimeout;

    /** Creates the entry point for one root directory. */
    public StagedFiles(FileRoot root, FileChanges changes, ActionRunner actions, Duration lockTimeout) {
        this.root = root;
        this.changes = changes;
        this.actions = actions;
        this.lockTimeout = lockTimeout;
    }

    @Override
    public void write(String path, InputStream content) {
        run(path, target -> content);
    }

    @Override
    public void update(String path, Function<Optional<byte[]>, byte[]> change) {
        run(path, target -> new ByteArrayInputStream(change.apply(changes.read(target))));
    }

    @Override
    public void delete(String path) {
        run(path, null);
    }

    @Override
    public Path resolve(String path) {
        return root.resolve(path);
    }

    private void run(String path, FileChanges.@Nullable ContentSource content) {
        FileChanges.Change change = new FileChanges.Change(root.requireChangeable(path));
        ActionRunner.Lock lock =
                new ActionRunner.Lock(lockKey(change.path()), lockTimeout, own -> conflict(change.path(), own));
        actions.runLocked(changes, change, lock, id -> changes.stage(id, change, content));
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
                        + "\". Change each file once, with its final content.")
                : new FileConflictException(path);
    }
}
