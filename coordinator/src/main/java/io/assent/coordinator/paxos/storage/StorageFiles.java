package io.assent.coordinator.paxos.storage;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;

/** The file system operations of an acceptor's storage. Tests override them to inject failures. */
class StorageFiles {

    /** Opens a segment or watermark file. */
    FileChannel open(Path file, OpenOption... options) throws IOException {
        return FileChannel.open(file, options);
    }

    /** Returns the usable space of the directory's file system in bytes. */
    long freeBytes(Path directory) throws IOException {
        return Files.getFileStore(directory).getUsableSpace();
    }
}
