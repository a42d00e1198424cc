package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.assent.participant.file.TransactionalFiles;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a change which the file system would refuse or alter is noticed before the vote. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("R8")
@SystemTest
class FileSystemRulesTest {

    @AutoClose
    private RunningService service;

    private Path root;
    private TransactionalFiles files;

    @BeforeAll
    void start(@TempDir Path directory) {
        root = directory;
        service = new RunningService(List.of(), "assent.files.root=" + root);
        files = service.bean(TransactionalFiles.class);
    }

    @AfterEach
    void forgetIncompleteChanges() {
        service.shop().update("DELETE FROM assent_action");
    }

    @Test
    void deletionOfAnOverlongNameIsRejected() {
        assertThatThrownBy(() -> service.work().distributed(() -> files.delete("x".repeat(300))))
                .hasMessageContaining("too long");
    }

    @Test
    void deletionOfAnAbsentFileLeavesADirectoryThatTakesItsName() throws IOException {
        RunningService.Call deletion = service.call(() -> service.work().shopBranch(() -> files.delete("2026")));
        Path invoice =
                Files.writeString(Files.createDirectory(root.resolve("2026")).resolve("invoice"), "paid");

        deletion.commit();
        service.awaitActions();

        assertThat(invoice).hasContent("paid");
    }

    @Test
    void writeFailsPermanentlyIfADirectoryHasTakenItsName() throws IOException {
        RunningService.Call write =
                service.call(() -> service.work().shopBranch(() -> files.write("2027", new byte[1])));
        Files.createDirectory(root.resolve("2027"));

        write.commit();

        RunningService.eventually().until(() -> service.actions().getFirst().lastError() != null);
        assertThat(service.actions().getFirst().failed()).isTrue();
    }

    @Test
    void newFileGetsTheGroupOfItsDirectoryAndAReplacedOneKeepsItsOwn() throws IOException {
        assumeTrue(Files.getAttribute(root, "unix:uid").equals(0), "only root may assign any group");
        Path shared = Files.createDirectory(root.resolve("shared"));
        Files.setAttribute(shared, "unix:gid", 4001);
        Files.setAttribute(shared, "unix:mode", Integer.parseInt("2770", 8));
        Files.setAttribute(Files.createFile(shared.resolve("old")), "unix:gid", 4002);

        service.commit(() -> List.of("shared/new", "shared/old").forEach(path -> files.write(path, new byte[1])));

        assertThat(Files.getAttribute(shared.resolve("new"), "unix:gid")).isEqualTo(4001);
        assertThat(Files.getAttribute(shared.resolve("old"), "unix:gid")).isEqualTo(4002);
        assertThat(shared.toFile().list()).containsOnly("new", "old");
    }

    @Test
    void randomNamesAreWrittenAndDeletedExactlyOrRejected() throws IOException {
        List<String> parts =
                List.of("a", ".", " ", "\\", "\n", "%2f", "é", "文".repeat(40), "x".repeat(127), "\ud800", "*", "-");
        Path directory = Files.createDirectory(root.resolve("random"));
        Random random = new Random(1);
        int written = 0;
        for (int i = 0; i < 60; i++) {
            String name = random.ints(random.nextInt(1, 9), 0, parts.size())
                    .mapToObj(parts::get)
                    .collect(Collectors.joining());
            boolean accepted = commits(() -> files.write("random/" + name, new byte[1]));
            assertThat(directory.toFile().list()).containsExactlyElementsOf(accepted ? List.of(name) : List.of());
            assertThat(commits(() -> files.delete("random/" + name))).as(name).isEqualTo(accepted);
            assertThat(directory).isEmptyDirectory();
            written += accepted ? 1 : 0;
        }
        assertThat(written).isBetween(10, 55);
    }

    private boolean commits(Runnable change) {
        Throwable rejection = catchThrowable(() -> service.work().distributed(change));
        service.awaitActions();
        return rejection == null;
    }
}
