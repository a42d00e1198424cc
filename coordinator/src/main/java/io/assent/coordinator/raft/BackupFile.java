package io.assent.coordinator.raft;

import io.assent.coordinator.leader.Backups.Backup;
import io.assent.coordinator.store.Checkpoint;
import io.assent.coordinator.store.StoredFile;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.MD5FileUtil;

/**
 * Converts between a snapshot and the backup of its group, which is a single stream.
 *
 * <p>A header holds the format, the snapshot's log position and the MD5 checksum of the first file. In format 1, that
 * file is a single-file snapshot and takes up the rest. In format 2, it is the manifest of a checkpoint: its length
 * precedes it, and the files that it lists follow it.
 */
final class BackupFile {

    private static final byte[] MAGIC = "ASSENT-BACKUP".getBytes(StandardCharsets.US_ASCII);
    private static final int SINGLE_FILE_FORMAT = 1;
    private static final int CHECKPOINT_FORMAT = 2;
    private static final int CHECKSUM_BYTES = 16;
    private static final int HEADER_BYTES = MAGIC.length + 1 + 2 * Long.BYTES + CHECKSUM_BYTES;

    private BackupFile() {}

    /** Returns the name of a group's backup file. */
    static String nameOf(int group) {
        return "group-" + group + ".backup";
    }

    /**
     * Opens a snapshot as a backup. The snapshot must exist during this call, but may be deleted afterwards. If one of
     * its files is damaged, the stream notifies {@code onDamage} and fails before its end.
     */
    static Backup open(Snapshot snapshot, Consumer<IOException> onDamage) throws IOException {
        byte[] header = header(snapshot);
        List<InputStream> opened = new ArrayList<>();
        List<InputStream> parts = new ArrayList<>(List.of(new ByteArrayInputStream(header)));
        try {
            for (StoredFile file : snapshot.files()) {
                opened.add(Files.newInputStream(snapshot.directory().resolve(file.name())));
                parts.add(file.verifying(opened.getLast(), onDamage));
            }
        } catch (IOException e) {
            closeAll(opened);
            throw e;
        }
        InputStream content = new SequenceInputStream(Collections.enumeration(parts)) {
            @Override
            public void close() throws IOException {
                closeAll(opened);
            }
        };
        return new Backup(content, header.length + snapshot.size());
    }

    private static byte[] header(Snapshot snapshot) {
        StoredFile first = snapshot.files().getFirst();
        boolean checkpoint = snapshot.checkpoint() != null;
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES + (checkpoint ? Long.BYTES : 0))
                .put(MAGIC)
                .put((byte) (checkpoint ? CHECKPOINT_FORMAT : SINGLE_FILE_FORMAT))
                .putLong(snapshot.getTerm())
                .putLong(snapshot.getIndex())
                .put(HexFormat.of().parseHex(first.md5()));
        return (checkpoint ? header.putLong(first.size()) : header).array();
    }

    private static void closeAll(List<InputStream> streams) throws IOException {
        for (InputStream stream : streams) {
            stream.close();
        }
    }

    /**
     * Verifies a backup and unpacks its snapshot into a directory.
     *
     * @throws IOException if the file is not a backup, has an unsupported format or is damaged
     */
    static Snapshot unpack(Path file, Path directory) throws IOException {
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
            if (!Arrays.equals(in.readNBytes(MAGIC.length), MAGIC)) {
                throw new IOException("it is not an Assent backup");
            }
            int format = in.readUnsignedByte();
            if (format != SINGLE_FILE_FORMAT && format != CHECKPOINT_FORMAT) {
                throw new IOException("it has format " + format + ", but this version supports only formats up to "
                        + CHECKPOINT_FORMAT);
            }
            String name = Snapshot.nameOf(TermIndex.valueOf(in.readLong(), in.readLong()), format == CHECKPOINT_FORMAT);
            byte[] checksum = new byte[CHECKSUM_BYTES];
            in.readFully(checksum);
            String md5 = HexFormat.of().formatHex(checksum);
            Path snapshot = Files.createDirectories(directory).resolve(name);
            if (format == SINGLE_FILE_FORMAT) {
                copy(in, new StoredFile(name, Files.size(file) - HEADER_BYTES, md5), directory);
                MD5FileUtil.saveMD5File(snapshot.toFile(), MD5Hash.newInstance(checksum));
            } else {
                copy(in, new StoredFile(Checkpoint.MANIFEST, in.readLong(), md5), Files.createDirectory(snapshot));
                List<StoredFile> files = Checkpoint.read(snapshot).files();
                for (StoredFile listed : files.subList(1, files.size())) {
                    copy(in, listed, snapshot);
                }
            }
            if (in.read() >= 0) {
                throw new IOException("it has extra bytes at its end");
            }
            return Snapshot.at(snapshot);
        } catch (EOFException e) {
            throw new IOException("it is truncated", e);
        } catch (RuntimeException e) {
            throw new IOException("its content cannot be parsed", e);
        }
    }

    private static void copy(InputStream in, StoredFile file, Path directory) throws IOException {
        Files.copy(file.verifying(in, damage -> {}), directory.resolve(file.name()));
    }
}
