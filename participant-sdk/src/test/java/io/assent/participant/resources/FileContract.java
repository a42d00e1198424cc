package io.assent.participant.resources;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.file.FileConflictException;
import io.assent.participant.file.TransactionalFiles;
import io.assent.participant.internal.action.ActionInterceptor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The guarantees of transactional files that depend on the database, because it holds their locks. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class FileContract {

    @AutoClose
    RunningService service;

    Path root;
    TransactionalFiles files;

    abstract String newDatabase();

    @BeforeAll
    void start(@TempDir Path directory) {
        root = directory.resolve("root");
        service = new RunningService(
                List.of(),
                "spring.datasource.url=" + newDatabase(),
                "assent.files.root=" + root,
                "assent.files.lock-timeout=100ms",
                "assent.files.max-size=2MB");
        files = service.bean(TransactionalFiles.class);
    }

    @AfterEach
    void nothingRemainsStaged() throws IOException {
        service.awaitActions();
        assertThat(staged(root)).isEmpty();
    }

    /** Returns the directories of pending changes. */
    static List<Path> staged(Path root) throws IOException {
        Path staging = root.resolve(".assent");
        try (Stream<Path> found =
                Files.find(staging, 2, (path, attributes) -> path.getNameCount() == staging.getNameCount() + 2)) {
            return found.toList();
        }
    }

    void write(String path, String content) {
        files.write(path, content.getBytes(UTF_8));
    }

    @Test
    void changesApplyOnlyAtTheCommit() throws IOException {
        Files.createDirectories(files.resolve("2026/12"));
        service.commit(() -> List.of("replaced", "deleted").forEach(path -> write(path, "old")));
        Runnable changes = () -> service.work().shopBranch(() -> {
            write("./2026//12/created", "new");
            write("replaced", "new");
            files.delete("deleted");
            files.delete("absent");
        });

        service.call(changes).abort();
        service.awaitActions();
        RunningService.Call call = service.call(changes);
        assertThat(root.resolve("2026/12")).isEmptyDirectory();
        assertThat(root.resolve("replaced")).hasContent("old");
        assertThat(root.resolve("deleted")).hasContent("old");

        call.commit();
        service.awaitActions();
        assertThat(root.resolve("2026/12/created")).hasContent("new");
        assertThat(root.resolve("replaced")).hasContent("new");
        assertThat(root.resolve("deleted")).doesNotExist();
    }

    @Test
    @Tag("R7")
    void aFileStaysLockedUntilItHasBeenReplaced() {
        CompletableFuture<Void> released = new CompletableFuture<>();
        service.bean(RunningService.Steps.class).next(ActionInterceptor.Step.CONFIRM, confirm -> {
            released.join();
            confirm.run();
        });
        RunningService.Call first = service.call(() -> service.work().shopBranch(() -> write("contested", "first")));
        try {
            assertLocked("contested");
            first.commit();
            assertLocked("./CONTESTED");
        } finally {
            released.complete(null);
        }

        service.awaitActions();
        service.commit(() ->
                files.update("contested", old -> (new String(old.orElseThrow(), UTF_8) + " second").getBytes(UTF_8)));
        assertThat(root.resolve("contested")).hasContent("first second");
    }

    private void assertLocked(String path) {
        assertThatThrownBy(() -> service.work().distributed(() -> files.delete(path)))
                .isInstanceOf(FileConflictException.class)
                .hasMessageContaining("another transaction");
    }

    @Test
    @Tag("R7")
    void concurrentUpdatesLoseNothing() {
        Runnable append = () -> files.update(
                "counter", old -> new byte[old.map(bytes -> bytes.length).orElse(0) + 1]);
        Runnable client = () -> {
            for (int done = 0; done < 5; ) {
                try {
                    service.work().distributed(append);
                    done++;
                } catch (FileConflictException retried) {
                    assertThat(retried).hasMessageContaining("counter");
                }
            }
        };
        try (ExecutorService clients = Executors.newFixedThreadPool(4)) {
            Stream.generate(() -> CompletableFuture.runAsync(client, clients))
                    .limit(4)
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        service.awaitActions();

        assertThat(root.resolve("counter")).hasSize(20);
    }

    @Test
    void aSecondChangeInOneTransactionIsRejectedAndTheFirstStands() {
        service.commit(() -> {
            write("twice", "first");
            assertThatThrownBy(() -> write("twice", "second")).hasMessageContaining("Change each file once");
        });

        assertThat(root.resolve("twice")).hasContent("first");
    }
}
