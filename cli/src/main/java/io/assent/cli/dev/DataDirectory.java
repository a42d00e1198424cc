package io.assent.cli.dev;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;

/** The directory with the coordinator's data and the logs. Only one command uses it at a time. */
record DataDirectory(Path path, FileChannel lock) implements AutoCloseable {

    static DataDirectory open(Path directory) {
        Path path = directory.toAbsolutePath().normalize();
        try {
            if (Files.notExists(path)) {
                Files.writeString(createPrivate(path).resolve(".gitignore"), "*\n");
            }
            createPrivate(path.resolve("logs"));
            createPrivate(path.resolve("coordinator"));
            FileChannel lock =
                    FileChannel.open(path.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            if (lock.tryLock() == null) {
                lock.close();
                throw new CommandException(
                        ExitCode.FAILED,
                        "Another \"assent dev\" is using " + path
                                + ". Stop it, or choose another directory with --data.");
            }
            return new DataDirectory(path, lock);
        } catch (IOException e) {
            throw new CommandException(
                    ExitCode.FAILED,
                    "Unable to write to " + path + " (" + e + "). Choose another directory with --data.");
        }
    }

    /** Creates a directory that only its owner can enter, unless it exists. */
    private static Path createPrivate(Path directory) throws IOException {
        return directory.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? Files.createDirectories(
                        directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")))
                : Files.createDirectories(directory);
    }

    Path coordinator() {
        return path.resolve("coordinator");
    }

    Path logs() {
        return path.resolve("logs");
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
