package io.assent.participant.internal.file;

import io.assent.participant.action.ActionHandler;
import io.assent.participant.action.PermanentActionException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.util.unit.DataSize;

/**
 * The action handler behind {@link StagedFiles}. It stages the change of a file during a transaction, and applies or
 * discards it after the outcome (rule R8).
 *
 * <p>Each action has the directory {@code .assent/<volume>/<action ID>}, in which its <em>staged file</em> has the name
 * of the target. One atomic rename applies the change:
 *
 * <ul>
 *   <li>New content waits in the staged file, which is renamed to the target.
 *   <li>For a deletion, the target is renamed to the staged file. For such an action, the existence of the staged
 *       file therefore shows that the deletion is done.
 * </ul>
 *
 * <p>{@link #confirm} can be called repeatedly, even after the action has released its lock on the path. The action's
 * directory is removed before that lock is released. Such a late call therefore fails to rename in either direction,
 * and cannot disturb a newer change of the file.
 */
public record FileChanges(FileRoot root, StagingArea area, DataSize maxSize)
        implements ActionHandler<FileChanges.Change, FileChanges.Staged> {

    /** The bean name of this handler, which is stored with each action. */
    public static final String NAME = "assentFiles";

    /** The argument of an action. The path is relative to the root. */
    record Change(String path) {}

    /**
     * The result of an action.
     *
     * @param checksum the SHA-256 of the new content, or null if the file is to be deleted
     */
    record Staged(@Nullable String checksum) {}

    /** Provides the new content of a file, once that file is locked. */
    @FunctionalInterface
    interface ContentSource {
        InputStream open(Path target) throws IOException;
    }

    /** Always throws, because {@link StagedFiles} calls {@link #stageContent} or {@link #stageDeletion} instead. */
    @Override
    public Staged reserve(UUID id, Change change) {
        throw new IllegalArgumentException("The action \"" + NAME + "\" can only be run through TransactionalFiles.");
    }

    Staged stageContent(UUID id, Change change, ContentSource content) {
        return stage(id, change, content);
    }

    Staged stageDeletion(UUID id, Change change) {
        return stage(id, change, /* content= */ null);
    }

    /** Durably creates the action's directory, and stages new content in it, or a deletion if the content is null. */
    private Staged stage(UUID id, Change change, @Nullable ContentSource content) {
        Path target = root.resolve(change.path());
        try {
            Path directory = Files.createDirectory(area.directoryOf(id));
            Path stagedFile = directory.resolve(target.getFileName());
            area.requireCurrentVolume();
            boolean targetExists = isExistingFile(target);
            if (targetExists) {
                FilePermissions.requireReplaceable(target, directory);
            }
            Staged staged = content == null
                    ? setUpDeletion(id, target, stagedFile, targetExists)
                    : writeContent(id, target, stagedFile, targetExists, content);
            DurableFiles.sync(directory);
            DurableFiles.sync(parentOf(directory));
            return staged;
        } catch (IOException e) {
            throw failure("stage", change, e);
        }
    }

    /** If there is nothing to delete, creates the staged file, which tells confirm that the deletion is done. */
    private static Staged setUpDeletion(UUID id, Path target, Path stagedFile, boolean targetExists)
            throws IOException {
        if (!targetExists) {
            createStagedFile(id, target, stagedFile);
        }
        return new Staged(/* checksum= */ null);
    }

    private Staged writeContent(UUID id, Path target, Path stagedFile, boolean targetExists, ContentSource content)
            throws IOException {
        createStagedFile(id, target, stagedFile);
        // The staged file is opened before it receives the target's permissions, which may not allow writing.
        try (FileChannel channel = FileChannel.open(stagedFile, StandardOpenOption.WRITE)) {
            if (targetExists) {
                FilePermissions.copy(target, stagedFile);
            }
            return new Staged(DurableFiles.write(channel, content.open(target), maxSize));
        }
    }

    /** Creates the empty file beside the target first, so that it gets the group and default ACL of that directory. */
    private static void createStagedFile(UUID id, Path target, Path stagedFile) throws IOException {
        Files.move(Files.createFile(temporaryFile(id, target)), stagedFile, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Unlike {@link Files#exists}, this fails if the file system rejects the path. */
    private static boolean isExistingFile(Path target) throws IOException {
        try {
            return Files.readAttributes(target, BasicFileAttributes.class).isRegularFile();
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    private static Path temporaryFile(UUID id, Path target) {
        return target.resolveSibling(".assent-" + id);
    }

    /** Reads a file that is about to be updated. */
    Optional<byte[]> read(Path target) throws IOException {
        if (Files.notExists(target)) {
            return Optional.empty();
        }
        DurableFiles.requireWithin(maxSize, Files.size(target));
        return Optional.of(Files.readAllBytes(target));
    }

    @Override
    public void confirm(UUID id, Change change, Staged staged) {
        Path target = root.resolve(change.path());
        try {
            Path stagedFile = area.directoryOf(id).resolve(target.getFileName());
            area.requireCurrentVolume();
            String checksum = staged.checksum();
            if (checksum == null) {
                applyDeletion(change, stagedFile, target);
            } else {
                applyContent(change, stagedFile, target, checksum);
            }
            if (Files.exists(parentOf(target))) {
                DurableFiles.sync(parentOf(target));
            }
            area.advanceRevision();
            area.remove(id);
        } catch (IOException e) {
            throw failure("replace", change, e);
        }
    }

    private static void applyContent(Change change, Path stagedFile, Path target, String checksum) throws IOException {
        if (Files.isDirectory(target)) {
            throw new PermanentActionException("A directory has taken the name of the file \"" + change.path()
                    + "\". Move the directory away, and retry the action.");
        }
        try {
            Files.move(stagedFile, target, StandardCopyOption.ATOMIC_MOVE);
        } catch (NoSuchFileException e) {
            boolean lacksTargetDirectory = Files.exists(stagedFile); // The source exists, so it is not what is missing.
            if (lacksTargetDirectory) {
                throw missingDirectory(e);
            }
            requireApplied(change, target, checksum);
        }
    }

    private static void applyDeletion(Change change, Path stagedFile, Path target) throws IOException {
        if (Files.isDirectory(target) || Files.exists(stagedFile)) {
            return; // The file is gone: a directory has taken its name, or the deletion is already done.
        }
        try {
            Files.move(target, stagedFile, StandardCopyOption.ATOMIC_MOVE);
        } catch (NoSuchFileException e) {
            // Either the file is already gone, or a directory is missing and the deletion must be retried.
            if (isDeletionPending(stagedFile) && mayStillExist(target)) {
                throw missingDirectory(e);
            }
            requireApplied(change, target, /* checksum= */ null);
        }
    }

    /** Returns whether the action still has its directory, and no attempt has renamed the target into it. */
    private static boolean isDeletionPending(Path stagedFile) {
        return Files.exists(parentOf(stagedFile)) && Files.notExists(stagedFile);
    }

    /** A missing directory may only be unmounted, so it does not prove that the file is gone. */
    private static boolean mayStillExist(Path target) {
        return Files.notExists(parentOf(target)) || Files.exists(target);
    }

    private static IOException missingDirectory(NoSuchFileException cause) {
        return new IOException("Its directory is missing. Create it again or mount it. The change is retried.", cause);
    }

    /**
     * Checks the target after a rename has found nothing to move. Usually an earlier attempt has applied the change,
     * but another program may also have removed the staged file.
     *
     * @param checksum that of the committed content, or null if the target must not exist
     */
    private static void requireApplied(Change change, Path target, @Nullable String checksum) throws IOException {
        String found;
        try (InputStream content = Files.newInputStream(target)) {
            found = DurableFiles.checksum(content);
        } catch (NoSuchFileException e) {
            found = null;
        }
        if (!Objects.equals(found, checksum)) {
            throw new PermanentActionException("The staged change of the file \"" + change.path()
                    + "\" is missing, and the file does not have the committed content. Restore the file manually.");
        }
    }

    @Override
    public void cancel(UUID id, Change change) {
        try {
            // A crash in createStagedFile can leave the temporary file. The path is resolved without checks, so that
            // the cancel succeeds even if the path has become invalid.
            Path temporary = temporaryFile(id, root.resolveUnchecked(change.path()));
            if (Files.exists(temporary)) {
                Files.delete(temporary);
            }
            area.remove(id);
        } catch (IOException e) {
            throw failure("discard the change of", change, e);
        }
    }

    private static Path parentOf(Path path) {
        return Objects.requireNonNull(path.getParent());
    }

    private static UncheckedIOException failure(String operation, Change change, IOException cause) {
        return new UncheckedIOException(
                "Failed to " + operation + " the file \"" + change.path() + "\": " + cause, cause);
    }
}
