package io.assent.cli.backup;

import io.assent.cli.output.Text;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.GroupStateCodec;
import io.assent.protocol.state.LogRecord;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Verifies every checksum in a group's backup file, and decodes the group's state.
 *
 * <p>The header has the format, the log position and the MD5 checksum of the first part. In format 1, that part is the
 * state and takes up the rest. In format 2, it is a manifest, which lists the parts that follow.
 */
final class GroupFileReader {

    private static final byte[] MAGIC = "ASSENT-BACKUP".getBytes(StandardCharsets.US_ASCII);
    private static final int MD5_BYTES = 16;
    private static final int HEADER_BYTES = MAGIC.length + 1 + 2 * Long.BYTES + MD5_BYTES;
    private static final int MAX_MANIFEST_BYTES = 16 * 1024 * 1024;
    private static final int BUFFER_BYTES = 64 * 1024;
    private static final Pattern PART = Pattern.compile("([0-9a-f]{32}) (\\d{1,18}) (\\w[\\w.-]*)");

    private GroupFileReader() {}

    /**
     * Reads a file.
     *
     * @throws IOException with a clause that says why the file cannot be restored as the given group
     */
    static GroupFile read(Path file, int group) throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new IOException("it is missing");
        }
        MessageDigest whole = digest("SHA-256");
        try (DataInputStream in = new DataInputStream(new DigestInputStream(Files.newInputStream(file), whole))) {
            if (!Arrays.equals(in.readNBytes(MAGIC.length), MAGIC)) {
                throw new IOException("it is not an Assent backup");
            }
            int format = in.readUnsignedByte();
            long term = in.readLong();
            long index = in.readLong();
            String md5 = HexFormat.of().formatHex(in.readNBytes(MD5_BYTES));
            long stateOffset = HEADER_BYTES;
            switch (format) {
                case 1 -> verifyPart(in, "snapshot", Files.size(file) - HEADER_BYTES, md5);
                case 2 -> stateOffset += verifyCheckpoint(in, md5, "position " + term + " " + index);
                default -> throw new IOException("it has format " + format + ", which needs a newer tool");
            }
            if (in.read() >= 0) {
                throw new IOException("it has extra bytes at its end");
            }
            GroupState state = decode(file, stateOffset);
            return new GroupFile(
                    group,
                    incarnationOf(state, group),
                    state.version(),
                    term,
                    index,
                    Files.size(file),
                    HexFormat.of().formatHex(whole.digest()),
                    state.slots());
        }
    }

    /** Verifies the manifest and its parts, and returns the distance from the header to the state. */
    private static long verifyCheckpoint(DataInputStream in, String md5, String position) throws IOException {
        long length = in.readLong();
        if (length < 0 || length > MAX_MANIFEST_BYTES) {
            throw new IOException("its header is damaged");
        }
        byte[] manifest = in.readNBytes((int) length);
        verifyPart(new ByteArrayInputStream(manifest), "checkpoint.manifest", length, md5);
        List<String> lines =
                new String(manifest, StandardCharsets.ISO_8859_1).lines().toList();
        if (lines.size() < 3 || !lines.subList(0, 2).equals(List.of("assent-checkpoint 1", position))) {
            throw new IOException("its header is damaged, or it needs a newer tool");
        }
        long offset = Long.BYTES + length;
        long stateOffset = -1;
        for (String line : lines.subList(2, lines.size() - 1)) {
            Matcher part = PART.matcher(line);
            if (!part.matches()) {
                throw new IOException("its manifest has an invalid entry");
            }
            long size = Long.parseLong(part.group(2));
            verifyPart(in, part.group(3), size, part.group(1));
            if (part.group(3).equals("checkpoint.state")) {
                stateOffset = offset;
            }
            offset += size;
        }
        if (stateOffset < 0) {
            throw new IOException("it lacks the group's state");
        }
        return stateOffset;
    }

    private static void verifyPart(InputStream in, String name, long size, String md5) throws IOException {
        MessageDigest digest = digest("MD5");
        byte[] buffer = new byte[BUFFER_BYTES];
        long left = size;
        while (left > 0) {
            int count = in.read(buffer, 0, (int) Math.min(buffer.length, left));
            if (count < 0) {
                throw new EOFException();
            }
            digest.update(buffer, 0, count);
            left -= count;
        }
        if (!HexFormat.of().formatHex(digest.digest()).equals(md5)) {
            throw new IOException("its part " + name + " does not match its checksum");
        }
    }

    private static GroupState decode(Path file, long offset) throws IOException {
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
            in.skipNBytes(offset);
            return GroupStateCodec.read(in, new DiscardedFacts());
        } catch (IllegalArgumentException e) {
            throw new IOException("its state cannot be decoded (" + Text.cause(e) + ")", e);
        }
    }

    private static String incarnationOf(GroupState state, int group) throws IOException {
        LogRecord.Founded founded = state.founded();
        if (founded == null || state.group() != group) {
            throw new IOException(
                    "it is a backup of " + (founded == null ? "an empty group" : "group " + state.group()));
        }
        return TransactionId.upperBound(new TransactionId.Birth(group, founded.incarnation(), 0, 0))
                .substring(0, TransactionId.INCARNATION_TEXT_LENGTH);
    }

    private static MessageDigest digest(String algorithm) {
        try {
            return MessageDigest.getInstance(algorithm);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("This Java runtime does not provide " + algorithm, e);
        }
    }
}
