package io.assent.cli;

import io.assent.protocol.IncarnationKey;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.GroupStateCodec;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.SlotTable;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Builds the backup files of a cluster with two groups. */
final class BackupBytes {

    private BackupBytes() {}

    /** Returns a file that has the slots of one half of the key space. */
    static byte[] of(int format, int group, int half, long index) {
        GroupState state = new GroupState(group);
        state.apply(
                new LogRecord.Founded(
                        7,
                        new IncarnationKey(new byte[IncarnationKey.LENGTH]),
                        0,
                        SlotTable.even(2).slotsOf(half)),
                1);
        byte[] encoded = GroupStateCodec.encodeWithoutFacts(state);
        ByteBuffer file = ByteBuffer.allocate(1_000)
                .put(ascii("ASSENT-BACKUP"))
                .put((byte) format)
                .putLong(1)
                .putLong(index);
        if (format == 1) {
            file.put(md5(encoded));
        } else {
            byte[] table = ascii("table");
            String lines = String.join(
                    "\n",
                    "assent-checkpoint 1",
                    "position 1 " + index,
                    line(table, "1.sst"),
                    line(encoded, "checkpoint.state"));
            byte[] manifest = ascii(lines + "\n" + HexFormat.of().formatHex(md5(ascii(lines))) + "\n");
            file.put(md5(manifest)).putLong(manifest.length).put(manifest).put(table);
        }
        byte[] bytes = new byte[file.put(encoded).position()];
        file.get(0, bytes);
        return bytes;
    }

    private static String line(byte[] content, String name) {
        return HexFormat.of().formatHex(md5(content)) + " " + content.length + " " + name;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] md5(byte[] content) {
        try {
            return MessageDigest.getInstance("MD5").digest(content);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError(e);
        }
    }
}
