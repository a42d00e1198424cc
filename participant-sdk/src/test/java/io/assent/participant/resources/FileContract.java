package io.assent.participant.resources;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.TransactionContext;
import io.assent.participant.file.FileConflictException;
import io.assent.participant.file.TransactionalFiles;
import io.assent.participant.internal.action.ActionInterceptor;
import io.assent.participant.internal.action.journal.PendingAction;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Vote;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.dao.CannotAcquireLockException;

/**
 * Tests {@code TransactionalFiles}, which stages file writes and deletions and applies them after the distributed
 * transaction commits. The database holds the file locks, so each subclass runs the tests on one database engine.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class FileContract {

    private static final String KEY_OF_WRITTEN = "ccc0e8da6b80e08e80d75a89afe11e8f2d5cd0f29a10f782104ca5f2648e8903";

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
    void fileWritesAndDeletionsBecomeVisibleOnlyAfterTheCommit() throws IOException {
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
    void writtenFileStaysLockedAfterTheCommitUntilItsNewContentIsInPlace() {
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

    @Test
    void sqlInAFileUpdateFunctionCommitsAndRollsBackWithTheBranch() {
        Supplier<List<String>> rows = () ->
                service.shop().queryForList("SELECT id FROM item WHERE id LIKE 'export%' ORDER BY id", String.class);
        Runnable export = () -> service.work().shop(() -> {
            service.shop().update("INSERT INTO item VALUES ('export-1')");
            files.update("export", old -> {
                service.shop().update("INSERT INTO item VALUES ('export-2')");
                return String.join(",", rows.get()).getBytes(UTF_8);
            });
        });

        service.abort(export);
        assertThat(rows.get()).isEmpty();

        service.commit(export);
        assertThat(root.resolve("export")).hasContent("export-1,export-2");
        service.shop().update("DELETE FROM item WHERE id LIKE 'export%'");
    }

    private void assertLocked(String path) {
        assertThatThrownBy(() -> service.work().distributed(() -> files.delete(path)))
                .isInstanceOf(FileConflictException.class)
                .hasMessageContaining("another transaction");
    }

    @Test
    @Tag("R7")
    void concurrentUpdatesOfOneFileAreAllApplied() {
        Runnable append = () -> files.update(
                "counter", old -> new byte[old.map(bytes -> bytes.length).orElse(0) + 1]);
        Runnable client = () -> {
            for (int done = 0; done < 5; ) {
                try {
                    service.work().distributed(append);
                    done++;
                } catch (FileConflictException retried) {
                    assertThat(retried).hasMessageContaining("counter");
                } catch (CannotAcquireLockException deadlock) {
                    assertThat(deadlock).hasCauseInstanceOf(SQLException.class);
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
    @Tag("R7")
    void writingAFileStoresAStableLockKeyForItsPathInTheActionTable() {
        RunningService.Call call = service.call(() -> service.work().shopBranch(() -> write("./Written", "new")));
        List<String> keys = service.shop().queryForList("SELECT lock_key FROM assent_action", String.class);
        call.abort();

        assertThat(keys).containsExactly(KEY_OF_WRITTEN);
    }

    /** Waits for the journal's lock timeout of five seconds. */
    @Test
    @FullTierTest
    void databaseLockTimeoutIsNotReportedAsAFileConflict() throws SQLException {
        try (Connection operator = service.shop().getDataSource().getConnection();
                Statement statement = operator.createStatement()) {
            operator.setAutoCommit(false);
            statement.execute("INSERT INTO assent_action (transaction_id, action_id, handler_name, argument_json,"
                    + " created_at, next_attempt_at, lock_key) VALUES ('', '', '', '', 0, 0, '" + KEY_OF_WRITTEN
                    + "')");

            assertThatThrownBy(() -> service.work().distributed(() -> write("written", "new")))
                    .isExactlyInstanceOf(CannotAcquireLockException.class)
                    .hasMessageContaining("Failed to record the action")
                    .hasCauseInstanceOf(SQLException.class);
            operator.rollback();
        }
    }

    /** On InnoDB, a statement of the journal that locked a gap or a neighbouring row would wait for these branches. */
    @Test
    void preparedBranchesDoNotDelayTheChangesOfOtherFiles() {
        List<RunningService.Call> prepared = new ArrayList<>();
        List<RunningService.Call> neighbours = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            neighbours.add(prepare("neighbour" + i));
            prepared.add(prepare("prepared" + i));
        }
        try {
            neighbours.removeFirst().abort();
            neighbours.forEach(RunningService.Call::commit);
            for (int i = 0; i < 3; i++) {
                // Each round uses the lock key that the previous one has deleted.
                awaitOnly(prepared);
                prepare("neighbour0").commit();
            }
            awaitOnly(prepared);
            assertThat(root.toFile().list()).contains("neighbour0", "neighbour1", "neighbour2");
            assertThat(root).isDirectoryNotContaining("glob:**/prepared*");
        } finally {
            prepared.forEach(RunningService.Call::commit);
        }

        service.awaitActions();
        assertThat(root.toFile().list()).contains("prepared0", "prepared1", "prepared2");
    }

    private RunningService.Call prepare(String path) {
        return service.call(() -> {
            service.work().shopBranch(() -> write(path, "new"));
            assertThat(service.bean(LocalBranches.class).prepare(TransactionContext.current()))
                    .extracting(branch -> branch.member().vote())
                    .containsExactly(Vote.YES);
        });
    }

    private void awaitOnly(List<RunningService.Call> calls) {
        RunningService.eventually()
                .untilAsserted(() -> assertThat(service.actions())
                        .extracting(PendingAction::transaction)
                        .containsExactlyInAnyOrderElementsOf(calls.stream()
                                .map(RunningService.Call::transaction)
                                .toList()));
    }

    @Test
    void secondChangeOfAFileInOneTransactionIsRejectedAndTheFirstCommits() {
        service.commit(() -> {
            write("twice", "first");
            assertThatThrownBy(() -> write("twice", "second")).hasMessageContaining("Change each file once");
        });

        assertThat(root.resolve("twice")).hasContent("first");
    }

    @Test
    void moveTakesEffectOnlyIfBothFilesCanChangeAndTheTransactionCommits() {
        service.commit(() -> write("draft", "text"));
        service.abort(() -> files.move("draft", "final"));
        for (String locked : List.of("draft", "final")) {
            RunningService.Call other = service.call(() -> service.work().shopBranch(() -> write(locked, "other")));
            service.work()
                    .distributed(() -> assertThatThrownBy(() -> files.move("draft", "final"))
                            .isInstanceOf(FileConflictException.class));
            other.abort();
            service.awaitActions();
        }
        assertThat(root.resolve("final")).doesNotExist();

        service.commit(() -> files.move("draft", "final"));

        assertThatThrownBy(() -> service.commit(() -> files.move("draft", "final")))
                .hasMessageContaining("NoSuchFile");
        assertThat(root.resolve("draft")).doesNotExist();
        assertThat(root.resolve("final")).hasContent("text");
    }

    @Test
    void deletionIsRejectedIfTheFileWasReplacedAfterItWasRead() {
        service.commit(() -> write("inbox", "old"));

        assertThatThrownBy(() -> service.commit(() -> {
                    assertThat(files.resolve("inbox")).hasContent("old");
                    CompletableFuture.runAsync(
                                    () -> service.commit(() -> write("inbox", "new")), Thread::startVirtualThread)
                            .join();
                    files.delete("inbox");
                }))
                .isInstanceOf(FileConflictException.class)
                .hasMessageContaining("TransactionalFiles.move");

        service.awaitActions();
        service.commit(() -> {
            assertThat(files.resolve("inbox")).hasContent("new");
            files.delete("inbox");
        });
        assertThat(root.resolve("inbox")).doesNotExist();
    }
}
