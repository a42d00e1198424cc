package io.assent.participant.internal.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;

/** Applies the Unix rules for replacing a file. Does nothing on other systems. */
final class FilePermissions {

    private static final int STICKY = 1 << 9;

    private FilePermissions() {}

    /**
     * Fails if a sticky directory would keep this process from replacing or deleting the file.
     *
     * @param own a path that this process has created
     */
    static void requireReplaceable(Path file, Path own) throws IOException {
        Path directory = Objects.requireNonNull(file.getParent());
        if (isUnix(file)
                && (attribute(directory, "mode") & STICKY) != 0
                && !List.of(0, attribute(file, "uid"), attribute(directory, "uid"))
                        .contains(attribute(own, "uid"))) {
            throw new IOException(
                    "The file belongs to another user, and its directory has the sticky bit. Change the owner.");
        }
    }

    /** Copies the group and the permissions. The group may differ if it has the same access as all other users. */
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
            String access = PosixFilePermissions.toString(Files.getPosixFilePermissions(from));
            if (!access.endsWith(access.substring(3, 6))) {
                throw new IOException(
                        "The file would lose its group " + group + ". Add this process's user to that group.", e);
            }
        }
        Files.setPosixFilePermissions(to, Files.getPosixFilePermissions(from));
    }

    private static int attribute(Path path, String name) throws IOException {
        return (Integer) Files.getAttribute(path, "unix:" + name);
    }

    private static boolean isUnix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("unix");
    }
}
