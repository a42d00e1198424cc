package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.launcher.Command;
import io.assent.participant.file.TransactionalFiles;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/**
 * Tests {@code TransactionalFiles}, which stages file writes and deletions and applies them after the distributed
 * transaction commits. The tests cover a replaced or full volume, a path on another file system, and a disabled SDK.
 */
@SystemTest
class FileVolumeTest {

    @TempDir
    private Path root;

    @Test
    void startupFailsIfTheRootIsNotTheVolumeUsedBefore(@TempDir Path other) {
        String database = "spring.datasource.url=" + RunningService.newH2Database();
        new RunningService(List.of(), database, "assent.files.root=" + root).close();

        assertThat(RunningService.startupFailure(List.of(), database, "assent.files.root=" + other))
                .hasMessageContaining("is not the one that this participant has used before");
    }

    @Test
    void filesFollowTheLocalTransactionIfAssentIsDisabled() throws IOException {
        try (RunningService service =
                new RunningService(List.of(), "assent.enabled=false", "assent.files.root=" + root)) {
            TransactionalFiles files = service.bean(TransactionalFiles.class);
            service.commit(() -> files.write("committed", new byte[1]));
            service.abort(() -> files.write("aborted", new byte[1]));
        }

        assertThat(root.resolve("committed")).hasSize(1);
        assertThat(root.resolve("aborted")).doesNotExist();
        assertThat(FileContract.staged(root)).isEmpty();
    }

    @Test
    void fullDiskCausesANoVoteAndAPathOnAnotherFileSystemIsRejected() throws IOException {
        mount(root);
        try (RunningService service = new RunningService(List.of(), "assent.files.root=" + root)) {
            TransactionalFiles files = service.bean(TransactionalFiles.class);
            mount(Files.createDirectory(root.resolve("mounted")));

            H2FileTest.assertVotesNo(service, "large", 2_000_000, "No space left");
            service.commit(() -> files.write("fits", new byte[900_000]));
            assertThatThrownBy(() -> service.commit(() -> files.write("mounted/file", new byte[1])))
                    .hasMessageContaining("another file system");
        } finally {
            Command.of("umount", "--recursive", root.toString()).output();
        }
    }

    private static void mount(Path directory) {
        Assumptions.assumeTrue(
                Command.isInstalled("mount")
                        && Command.of("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", directory.toString())
                                .run()
                                .succeeded(),
                "this user may not mount a file system");
    }

    @Test
    void copyOfTheRootIsRejectedOnceItLacksAChange(@TempDir Path copy) throws IOException {
        String database = "spring.datasource.url=" + RunningService.newH2Database();
        try (RunningService original = new RunningService(List.of(), database, "assent.files.root=" + root)) {
            write(original, "first");
            FileSystemUtils.copyRecursively(root, copy);
            try (RunningService other = new RunningService(
                    List.of(), database, "assent.files.root=" + copy, "assent.actions.paused=true")) {
                write(original, "second");

                assertThatThrownBy(() -> write(other, "third")).hasMessageContaining("lacks committed changes");
            }
        }
        assertThat(RunningService.startupFailure(List.of(), database, "assent.files.root=" + copy))
                .hasMessageContaining("lacks committed changes");
    }

    private static void write(RunningService service, String name) {
        service.commit(() -> service.bean(TransactionalFiles.class).write(name, new byte[1]));
        service.awaitActions();
    }

    @Test
    void continuesAStoredRevision() throws IOException {
        String[] settings = {"spring.datasource.url=" + RunningService.newH2Database(), "assent.files.root=" + root};
        try (RunningService first = new RunningService(List.of(), settings[0])) {
            first.shop()
                    .update("INSERT INTO assent_meta VALUES ('file-volume', 'v'), ('file-revision',"
                            + " '000000000000000009')");
        }
        Files.createDirectories(root.resolve(".assent/v"));
        Files.createFile(root.resolve(".assent/v.000000000000000009"));

        try (RunningService next = new RunningService(List.of(), settings)) {
            write(next, "file");
        }

        assertThat(root.resolve(".assent").toFile().list()).containsOnly("v", "v.000000000000000010");
    }
}
