package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Backups.Backup;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.GroupStateCodec;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.Arrays;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.MD5FileUtil;

/**
 * Reads and writes the backup format of one group: a header followed by a snapshot. The header holds the snapshot's log
 * position and an MD5 checksum, which detects a truncated or corrupted file.
 *
 * @param at the last log entry that the backup includes
 */
record BackupFile(GroupState state, TermIndex at) {

    private static final byte[] MAGIC = "ASSENT-BACKUP".getBytes(StandardCharsets.US_ASCII);
    private static final int FORMAT = 1;

    /** The length of an MD5 checksum. */
    private static final int SUM_BYTES = 16;

    /** Returns the name of a group's backup file. */
    static String nameOf(int group) {
        return "group-" + group + ".backup";
    }

    /** Opens a snapshot as a backup. The snapshot file must exist during this call, but may be deleted afterwards. */
    static Backup of(SingleFileSnapshotInfo snapshot) throws IOException {
        ByteArrayOutputStream head = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(head);
        out.write(MAGIC);
        out.writeByte(FORMAT);
        out.writeLong(snapshot.getTerm());
        out.writeLong(snapshot.getIndex());
        byte[] sum = new byte[SUM_BYTES];
        snapshot.getFile().getFileDigest().getDigest().get(sum);
        out.write(sum);
        InputStream content = Files.newInputStream(snapshot.getFile().getPath());
        return new Backup(
                new SequenceInputStream(new ByteArrayInputStream(head.toByteArray()), content),
                head.size() + snapshot.getFile().getFileSize());
    }

    /**
     * Reads and verifies a backup.
     *
     * @throws IOException if the file is not a backup, has an unsupported format or is damaged
     */
    static BackupFile read(Path file) throws IOException {
        try (InputStream bytes = new BufferedInputStream(Files.newInputStream(file))) {
            DataInputStream head = new DataInputStream(bytes);
            if (!Arrays.equals(head.readNBytes(MAGIC.length), MAGIC)) {
                throw new IOException("it is not an Assent backup");
            }
            int format = head.read();
            if (format != FORMAT) {
                throw new IOException("it has format " + format + ", but this version supports only format " + FORMAT);
            }
            TermIndex at = TermIndex.valueOf(head.readLong(), head.readLong());
            byte[] expected = head.readNBytes(SUM_BYTES);
            MessageDigest digest = MD5FileUtil.newMD5();
            GroupState state = GroupStateCodec.read(new DataInputStream(new DigestInputStream(bytes, digest)));
            if (bytes.transferTo(OutputStream.nullOutputStream()) != 0 || !Arrays.equals(digest.digest(), expected)) {
                throw new IOException("its checksum does not match");
            }
            return new BackupFile(state, at);
        } catch (RuntimeException e) {
            throw new IOException("its content cannot be parsed", e);
        }
    }
}
