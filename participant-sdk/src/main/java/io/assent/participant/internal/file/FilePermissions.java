package io.assent.participant.internal.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;

/**
 * Handles Unix permissions for a file that the commit will delete, or replace by renaming a staged file. It does
 * nothing on other file systems.
 */
final class FilePermissions {

    private static final int STICKY_BIT = 1 << 9;
    private static final int ROOT_USER = 0;

    private FilePermissions() {}

    /**
     * Fails if this process could not replace or delete the file after the commit. In a directory with the sticky bit,
     * only root and the owners of the file and of the directory may do that.
     *
     * @param createdByThisProcess any path that this process has created. Its owner is the user of this process
     */
    static void requireReplaceable(Path file, Path createdByThisProcess) throws IOException {
        Path directory = Objects.requireNonNull(file.getParent());
        if (!isUnix(file) || !isSticky(directory)) {
            return;
        }
        List<Integer> permittedUsers = List.of(ROOT_USER, ownerOf(file), ownerOf(directory));
        if (!permittedUsers.contains(ownerOf(createdByThisProcess))) {
            throw new IOException(
                    "The file belongs to another user, and its directory has the sticky bit. Change the owner.");
        }
    }

    /** Copies the group and the permissions. Fails if the group cannot be set and that would change anyone's access. */
    static void copy(Path from, Path to) throws IOException {
        if (!isUnix(from)) {
            return;
        }
        int group = attribute(from, "gid");
        try {
            if (group != attribute(to, "gid")) {
                Files.setAttribute(to, "unix:gid", group);
            }
        } catch (IOException e) {
            if (!groupHasSameAccessAsOthers(from)) {
                throw new IOException(
                        "The file would lose its group " + group + ". Add this process's user to that group.", e);
            }
        }
        Files.setPosixFilePermissions(to, Files.getPosixFilePermissions(from));
    }

    private static boolean groupHasSameAccessAsOthers(Path file) throws IOException {
        String permissions = PosixFilePermissions.toString(Files.getPosixFilePermissions(file)); // As in "rw-r--r--".
        String ofGroup = permissions.substring(3, 6);
        String ofOthers = permissions.substring(6);
        return ofGroup.equals(ofOthers);
    }

    private static boolean isSticky(Path directory) throws IOException {
        return (attribute(directory, "mode") & STICKY_BIT) != 0;
    }

    private static int ownerOf(Path path) throws IOException {
        return attribute(path, "uid");
    }

    private static int attribute(Path path, String name) throws IOException {
        return (Integer) Files.getAttribute(path, "unix:" + name);
    }

    private static boolean isUnix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("unix");
    }
}
