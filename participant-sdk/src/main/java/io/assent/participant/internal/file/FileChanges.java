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
 * Stages, applies and discards changes of files (rule R8).
 *
 * <p>Each action has the directory {@code .assent/<volume>/<action ID>}, which holds the new content. A change is
 * applied by a rename out of that directory or, for a deletion, into it. The directory is removed before the action
 * releases its lock, so a delayed repetition cannot disturb a later change of the same file.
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

    @Override
    public Staged reserve(UUID id, Change change) {
        throw new IllegalArgumentException("The action \"" + NAME + "\" can only be run through TransactionalFiles.");
    }

    /** Stages new content, or a deletion if the content is null. */
    Staged stage(UUID id, Change change, @Nullable ContentSource content) {
        Path target = root.resolve(change.path());
        try {
            Path directory = Files.createDirectory(area.directoryOf(id));
            Path file = directory.resolve(target.getFileName());
            area.requireCurrent();
            boolean exists = exists(target);
            if (exists) {
                FilePermissions.requireReplaceable(target, directory);
            }
            if (content != null || !exists) {
                // Only a file that is created in its directory gets that directory's group and default ACL. For the
                // deletion of an absent file, it marks the change as applied.
                Files.move(Files.createFile(temporaryFile(id, target)), file, StandardCopyOption.ATOMIC_MOVE);
            }
            String checksum = null;
            if (content != null) {
                try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                    if (exists) {
                        FilePermissions.copy(target, file);
                    }
                    checksum = DurableFiles.write(channel, content.open(target), maxSize);
                }
            }
            DurableFiles.sync(directory);
            DurableFiles.sync(parentOf(directory));
            return new Staged(checksum);
        } catch (IOException e) {
            throw failure("stage", change, e);
        }
    }

    /** Unlike {@link Files#exists}, this fails if the file system rejects the path. */
    private static boolean exists(Path target) throws IOException {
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
            Path file = area.directoryOf(id).resolve(target.getFileName());
            area.requireCurrent();
            boolean deletes = staged.checksum() == null;
            boolean directory = Files.isDirectory(target);
            if (directory && !deletes) {
                throw new PermanentActionException("A directory has taken the name of the file \"" + change.path()
                        + "\". Move the directory away, and retry the action.");
            }
            if (!deletes || !(directory || Files.exists(file))) {
                rename(change, staged, file, target);
            }
            if (Files.exists(parentOf(target))) {
                DurableFiles.sync(parentOf(target));
            }
            area.recordChange();
            area.remove(id);
        } catch (IOException e) {
            throw failure("replace", change, e);
        }
    }

    private static void rename(Change change, Staged staged, Path file, Path target) throws IOException {
        boolean deletes = staged.checksum() == null;
        try {
            Files.move(deletes ? target : file, deletes ? file : target, StandardCopyOption.ATOMIC_MOVE);
        } catch (NoSuchFileException e) {
            boolean unapplied = deletes
                    ? Files.exists(parentOf(file))
                            && Files.notExists(file)
                            && (Files.notExists(parentOf(target)) || Files.exists(target))
                    : Files.exists(file);
            if (unapplied) {
                throw new IOException(
                        "Its directory is missing. Create it again or mount it. The change is retried.", e);
            }
            requireApplied(change, target, staged);
        }
    }

    /** An earlier attempt has usually done the rename. Otherwise another program has removed the staged change. */
    private static void requireApplied(Change change, Path target, Staged staged) throws IOException {
        String found;
        try (InputStream content = Files.newInputStream(target)) {
            found = DurableFiles.checksum(content);
        } catch (NoSuchFileException e) {
            found = null;
        }
        if (!Objects.equals(found, staged.checksum())) {
            throw new PermanentActionException("The staged change of the file \"" + change.path()
                    + "\" is missing, and the file does not have the committed content. Restore the file manually.");
        }
    }

    @Override
    public void cancel(UUID id, Change change) {
        try {
            Path temporary = temporaryFile(id, root.staging().resolveSibling(change.path()));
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
