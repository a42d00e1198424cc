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
 * @param position the last log entry that the backup includes
 */
record BackupFile(GroupState state, TermIndex position) {

    private static final byte[] MAGIC = "ASSENT-BACKUP".getBytes(StandardCharsets.US_ASCII);
    private static final int FORMAT = 1;

    /** The length of an MD5 checksum. */
    private static final int CHECKSUM_BYTES = 16;

    /** Returns the name of a group's backup file. */
    static String nameOf(int group) {
        return "group-" + group + ".backup";
    }

    /** Opens a snapshot as a backup. The snapshot file must exist during this call, but may be deleted afterwards. */
    static Backup of(SingleFileSnapshotInfo snapshot) throws IOException {
        ByteArrayOutputStream header = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(header);
        out.write(MAGIC);
        out.writeByte(FORMAT);
        out.writeLong(snapshot.getTerm());
        out.writeLong(snapshot.getIndex());
        byte[] checksum = new byte[CHECKSUM_BYTES];
        snapshot.getFile().getFileDigest().getDigest().get(checksum);
        out.write(checksum);
        InputStream content = Files.newInputStream(snapshot.getFile().getPath());
        return new Backup(
                new SequenceInputStream(new ByteArrayInputStream(header.toByteArray()), content),
                header.size() + snapshot.getFile().getFileSize());
    }

    /**
     * Reads and verifies a backup.
     *
     * @throws IOException if the file is not a backup, has an unsupported format or is damaged
     */
    static BackupFile read(Path file) throws IOException {
        try (InputStream bytes = new BufferedInputStream(Files.newInputStream(file))) {
            DataInputStream header = new DataInputStream(bytes);
            if (!Arrays.equals(header.readNBytes(MAGIC.length), MAGIC)) {
                throw new IOException("it is not an Assent backup");
            }
            int format = header.read();
            if (format != FORMAT) {
                throw new IOException("it has format " + format + ", but this version supports only format " + FORMAT);
            }
            TermIndex position = TermIndex.valueOf(header.readLong(), header.readLong());
            byte[] expected = header.readNBytes(CHECKSUM_BYTES);
            MessageDigest digest = MD5FileUtil.newMD5();
            GroupState state = GroupStateCodec.read(new DataInputStream(new DigestInputStream(bytes, digest)));
            if (bytes.transferTo(OutputStream.nullOutputStream()) != 0 || !Arrays.equals(digest.digest(), expected)) {
                throw new IOException("its checksum does not match");
            }
            return new BackupFile(state, position);
        } catch (RuntimeException e) {
            throw new IOException("its content cannot be parsed", e);
        }
    }
}
