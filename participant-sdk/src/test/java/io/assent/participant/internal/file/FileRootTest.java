package io.assent.participant.internal.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the creation of the root, and the checks that need another file system or user than the test has. */
class FileRootTest {

    @ParameterizedTest
    @CsvSource({"/my data/files, true", "/my data/safe/files, false", "/my database, false"})
    void recognizesAnNfsMountThatCachesLookups(Path root, boolean caches) {
        List<String> mounts = List.of(
                "/dev/vda / ext4 rw 0 0",
                "server:/a /my\\040data nfs4 rw,hard 0 0",
                "server:/b /my\\040data/safe nfs4 rw,lookupcache=none 0 0");

        assertThat(FileRoot.cachesLookups(root, mounts)).isEqualTo(caches);
    }

    @Test
    @SystemTest
    void syncsTheNameOfARootThatAKilledProcessHasLeft(@TempDir Path directory) throws IOException {
        Path root = Files.createDirectory(directory.resolve("files"));
        Path events = directory.resolve("syncs.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold();
            recording.start();
            assertThat(new FileRoot(root).staging()).isDirectory();
            recording.dump(events);
        }

        assertThat(RecordingFile.readAllEvents(events))
                .extracting(event -> event.getString("path"))
                .contains(directory.toString(), root.toString());
    }

    @Test
    @SystemTest
    void anotherUsersFileIsNotReplaceableInAStickyDirectory(@TempDir Path directory) throws IOException {
        assumeTrue(Files.getAttribute(directory, "unix:uid").equals(0), "only root may assign any owner");
        Path own = Files.setAttribute(Files.createFile(directory.resolve("own")), "unix:uid", 4001);
        Path foreign = Files.setAttribute(Files.createFile(directory.resolve("foreign")), "unix:uid", 4002);
        FilePermissions.requireReplaceable(foreign, own);

        Files.setAttribute(directory, "unix:mode", Integer.parseInt("1777", 8));

        FilePermissions.requireReplaceable(own, own);
        assertThatIOException()
                .isThrownBy(() -> FilePermissions.requireReplaceable(foreign, own))
                .withMessageContaining("sticky");
    }
}
