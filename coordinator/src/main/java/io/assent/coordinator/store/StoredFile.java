package io.assent.coordinator.store;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.function.Consumer;
import org.springframework.util.DigestUtils;

/**
 * The name, size and checksum of a file in a snapshot. The checksum is MD5, because Ratis requires it for transfers.
 *
 * @param md5 the checksum in hexadecimal
 */
public record StoredFile(String name, long size, String md5) {

    private static final int BUFFER_BYTES = 64 * 1024;

    /** Reads a file to compute its checksum. */
    public static StoredFile of(Path file) throws IOException {
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES)) {
            return new StoredFile(String.valueOf(file.getFileName()), Files.size(file), DigestUtils.md5DigestAsHex(in));
        }
    }

    /** Fails if the file with this name in the directory is missing or has another size. Recreates an empty one. */
    public void verifySize(Path directory) throws IOException {
        Path file = directory.resolve(name);
        if (size == 0 && Files.notExists(file)) {
            Files.write(file, new byte[0]); // RocksDB's unused write-ahead log, which log cleaners delete for its name.
        }
        long actual = sizeOf(file);
        if (actual != size) {
            throw new DamagedFileException(name, "has " + actual + " bytes instead of " + size);
        }
    }

    /** Returns the size of a file, and tells a missing one from one that this user may not access. */
    static long sizeOf(Path file) throws IOException {
        try {
            return Files.size(file);
        } catch (NoSuchFileException e) {
            throw new IOException("the file " + file.getFileName() + " is missing", e);
        }
    }

    /**
     * Reads the file with this name in the directory.
     *
     * @throws IOException if it does not match the checksum
     */
    public void verify(Path directory) throws IOException {
        if (!equals(of(directory.resolve(name)))) {
            throw damaged();
        }
    }

    /**
     * Returns a stream of this file's bytes from the source, which may contain further bytes after them. If they do not
     * match the checksum, the stream throws instead of returning the last bytes. Closing it leaves the source open.
     *
     * @param onDamage called before the stream throws because the bytes are wrong or incomplete
     */
    public InputStream verifying(InputStream source, Consumer<IOException> onDamage) {
        MessageDigest digest = newDigest();
        return new InputStream() {
            private long remaining = size;

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
                if (remaining == 0) {
                    return -1;
                }
                int count = source.read(buffer, offset, (int) Math.min(length, remaining));
                if (count < 0) {
                    throw reported(new DamagedFileException(name, "is truncated"));
                }
                digest.update(buffer, offset, count);
                remaining -= count;
                if (remaining == 0 && !HexFormat.of().formatHex(digest.digest()).equals(md5)) {
                    throw reported(damaged());
                }
                return count;
            }

            private IOException reported(IOException damage) {
                onDamage.accept(damage);
                return damage;
            }
        };
    }

    private IOException damaged() {
        return new DamagedFileException(name, "does not match its checksum");
    }

    private static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("MD5");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("This Java runtime does not provide MD5", e);
        }
    }
}
