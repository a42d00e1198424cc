package io.assent.participant.internal.file;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.springframework.util.unit.DataSize;

/** File operations that have reached the disk when they return. */
final class DurableFiles {

    private DurableFiles() {}

    /** Fills an empty file, and returns its checksum. The caller must sync the directory. */
    static String write(FileChannel channel, InputStream content, DataSize limit) throws IOException {
        MessageDigest digest = sha256();

        OutputStream out = new DigestOutputStream(Channels.newOutputStream(channel), digest);
        byte[] buffer = new byte[16 * 1024];
        long size = 0;
        for (int read = content.read(buffer); read >= 0; read = content.read(buffer)) {
            size += read;
            requireWithin(limit, size);
            out.write(buffer, 0, read);
        }
        channel.force(true);
        return HexFormat.of().formatHex(digest.digest());
    }

    static void requireWithin(DataSize limit, long size) throws IOException {
        if (size > limit.toBytes()) {
            throw new IOException("The content exceeds " + limit.toBytes() + " bytes. Increase assent.files.max-size.");
        }
    }

    /** Returns the checksum of the rest of a stream. */
    static String checksum(InputStream content) throws IOException {
        MessageDigest digest = sha256();
        content.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
        return HexFormat.of().formatHex(digest.digest());
    }

    /** Creates a directory and its missing parents, and syncs each new name into its parent. */
    static void createDirectories(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent == null) {
            return;
        }
        if (!Files.isDirectory(directory)) {
            createDirectories(parent);
            Files.createDirectories(directory);
            sync(parent);
        } else if (Files.isReadable(parent) && Files.isWritable(parent)) {
            // An earlier process may have created the directory, and crashed before this sync. It could have done
            // so only in a writable parent, and only a readable parent can be opened for the sync.
            sync(parent);
        }
    }

    /** Makes the entries of a directory durable. Does nothing on Windows, where Java cannot sync a directory. */
    static void sync(Path directory) throws IOException {
        if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            try (FileChannel channel = FileChannel.open(directory)) {
                channel.force(true);
            }
        }
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("Every JVM supports SHA-256", e);
        }
    }
}
