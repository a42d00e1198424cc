package io.assent.coordinator.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the check for a snapshot's missing files. */
class StoredFileTest {

    @Test
    void recreatesADeletedFileOnlyIfItWasEmpty(@TempDir Path directory) throws IOException {
        StoredFile empty = StoredFile.of(Files.createFile(directory.resolve("000004.log")));
        StoredFile table = StoredFile.of(Files.writeString(directory.resolve("000005.sst"), "rows"));
        Files.delete(directory.resolve(empty.name()));
        Files.delete(directory.resolve(table.name()));

        empty.verifySize(directory);

        assertThat(StoredFile.of(directory.resolve(empty.name()))).isEqualTo(empty);
        assertThatThrownBy(() -> table.verifySize(directory)).hasMessage("the file 000005.sst is missing");
    }
}
