package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.assent.coordinator.store.DiskFacts;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.state.EarlierIncarnation;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.TransactionStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a backup in the first format stays readable, and that unsupported files are rejected. */
class BackupFileTest {

    /** A backup of a restored group, with one finished and one committed transaction from before the restore. */
    private static final String FIRST_FORMAT = """
            QVNTRU5ULUJBQ0tVUAEAAAAAAAAAAQAAAAAAAAAM7wujFwROeSbmp4AlvXVsBQMAAAEBASNFZ4mrzfAAAAAAAAAAAAAAAAAAAAAA
            AAAAAAAAAAAAAAAAAAAAAAEjRWeJq83vAAAAAQAAP/8AAAAAAAAAAQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAQAAASNFZ4mrze8A
            AAABAAAAAgAABy4SM+UCAAAAAAAAAAEAAAACAAZiYW5rLWEAGWh0dHA6Ly8xMjcuMC4wLjE6MS9hc3NlbnQABQAA/////wAABmJh
            bmstYgAZaHR0cDovLzEyNy4wLjAuMToyL2Fzc2VudAAFAAD/////AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAD6AAAAAAAAAAAAAAA
            AAAAAAAAAAABAAAAAgAGYmFuay1hAAAGYmFuay1iAAAAAAAAAAABAAAAAQAAAAEAAAABAAAAAAAAAAEBASNFZ4mrze8wMTIzNDU2
            Nzg5YWJjZGVmMDEyMzQ1Njc4OWFiY2RlZgAAAAAAAAAAAAAAAQAAP/8AAAAAAAAAAQ==
            """;

    @TempDir
    private Path directory;

    private Path file(byte[] content) throws IOException {
        return Files.write(directory.resolve("group-0.backup"), content);
    }

    private static byte[] firstFormat() {
        return Base64.getMimeDecoder().decode(FIRST_FORMAT);
    }

    @Test
    void readsABackupInTheFirstFormat() throws IOException {
        Snapshot backup = BackupFile.unpack(file(firstFormat()), directory);
        assertThat(backup.getTermIndex()).isEqualTo(TermIndex.valueOf(1, 12));
        DiskFacts.Settings settings = new DiskFacts.Settings(directory, 1 << 20, failure -> {});
        try (GroupStore store = GroupStore.load(0, backup, directory.resolve("store"), settings)) {
            assertRestoredGroup(store.state());
        }
    }

    private static void assertRestoredGroup(GroupState state) {
        assertThat(state.earlier())
                .singleElement()
                .extracting(EarlierIncarnation::lastTerm)
                .isEqualTo(1L);
        assertThat(state.read(id(state, 1))).isInstanceOf(TransactionStatus.Finished.class);
        assertThat(state.read(id(state, 2))).isInstanceOf(TransactionStatus.Open.class);
        assertThat(state.read(id(state, 3))).isInstanceOf(TransactionStatus.Expired.class);
    }

    /** Returns an ID as it was issued before the restore, with the key that the backup contains. */
    private static TransactionId id(GroupState state, long sequence) {
        LogRecord.Founded before = state.earlier().getFirst().founded();
        return TransactionId.issue(
                new TransactionId.Birth(0, before.incarnation(), 1, sequence), Protocol.TWO_PHASE, 7, before.key());
    }

    @Test
    void rejectsANewerFormatAndANonBackupFileWithDifferentMessages() throws IOException {
        byte[] newer = firstFormat();
        newer["ASSENT-BACKUP".length()] = 3;
        Path file = file(newer);
        assertThatIOException()
                .isThrownBy(() -> BackupFile.unpack(file, directory))
                .withMessageContaining("has format 3");

        Files.writeString(file, "{\"status\":503}");
        assertThatIOException()
                .isThrownBy(() -> BackupFile.unpack(file, directory))
                .withMessageContaining("is not an Assent backup");
    }
}
