package io.assent.participant.internal.file;

import io.assent.participant.internal.action.journal.ActionJournal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Detects that {@code assent.files.root} is an outdated copy of the volume, such as a restored snapshot, which has the
 * right directories but lacks committed changes.
 *
 * <p>The volume and the database each hold a revision number. On the volume, it is part of the name of the empty file
 * {@code .assent/<volume>.<number>}. Each applied change raises the number on the volume first, and then in the
 * database. A volume whose number is lower than the database's therefore lacks a change.
 *
 * @param volume the directory {@code .assent/<volume>} of the {@link StagingArea}, whose name identifies the volume
 */
record VolumeRevision(Path volume, ActionJournal journal) {

    private static final String KEY = "file-revision";
    private static final int DIGITS = 18;

    /** Fails if this root lacks a change that an instance has applied. */
    void requireCurrent() throws IOException {
        long inDatabase = Long.parseLong(journal.sharedValue(KEY, () -> format(0)));
        if (revisionOnVolume() < inDatabase && uncachedRevisionOnVolume() < inDatabase) {
            throw new IOException("The directory in assent.files.root is a copy that lacks committed changes. Mount"
                    + " the same volume in all instances. To accept a restored copy, create the empty file "
                    + fileOf(inDatabase));
        }
    }

    /** Records that a change has been applied. */
    void advance() throws IOException {
        long current = revisionOnVolume();
        try {
            if (current == 0) {
                Files.write(fileOf(1), new byte[0]);
            } else {
                Files.move(fileOf(current), fileOf(current + 1), StandardCopyOption.ATOMIC_MOVE);
            }
        } catch (NoSuchFileException e) {
            return; // Another change has just renamed the file, and the higher number covers this change too.
        }
        DurableFiles.sync(assentDirectory());
        journal.raiseSharedValue(KEY, format(current + 1));
    }

    /**
     * Reads the number again after creating and deleting a file in {@code .assent}, which makes the client of a network
     * file system discard its cached listing of that directory.
     */
    private long uncachedRevisionOnVolume() throws IOException {
        Files.delete(Files.createTempFile(assentDirectory(), "probe", null));
        return revisionOnVolume();
    }

    /** Returns the number in the name of the revision file, or 0 if there is no such file yet. */
    private long revisionOnVolume() throws IOException {
        String pattern = Pattern.quote(volume.getFileName() + ".") + "\\d{" + DIGITS + "}";
        try (Stream<Path> files = Files.list(assentDirectory())) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.matches(pattern))
                    .mapToLong(name -> Long.parseLong(name.substring(name.length() - DIGITS)))
                    .max()
                    .orElse(0);
        }
    }

    private Path assentDirectory() {
        return Objects.requireNonNull(volume.getParent());
    }

    private Path fileOf(long number) {
        return volume.resolveSibling(volume.getFileName() + "." + format(number));
    }

    /** Pads the number with zeros, because the database compares revisions as strings. */
    private static String format(long number) {
        String digits = Long.toString(number);
        return "0".repeat(DIGITS - digits.length()) + digits;
    }
}
