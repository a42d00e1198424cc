package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.file.TransactionalFiles;
import io.assent.participant.internal.action.ActionInterceptor;
import io.assent.participant.internal.file.StagingArea;
import io.assent.protocol.Member;
import io.assent.protocol.SystemTest;
import io.assent.protocol.Vote;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.FileSystemUtils;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/**
 * Tests {@code TransactionalFiles}, which stages file writes and deletions and applies them after the distributed
 * transaction commits. This class runs {@link FileContract} on H2, and adds tests of path validation, durability and
 * file system failures.
 */
@SystemTest
class H2FileTest extends FileContract {

    @Override
    String newDatabase() {
        return RunningService.newH2Database();
    }

    private void atNextConfirm(Consumer<Runnable> script) {
        service.bean(RunningService.Steps.class).next(ActionInterceptor.Step.CONFIRM, script);
    }

    private RunningService.Call stage(String path, String content) {
        return service.call(() -> service.work().shopBranch(() -> write(path, content)));
    }

    @Test
    void unsafePathsAreRejectedAndTheTransactionCanContinue(@TempDir Path outside) throws IOException {
        Files.createSymbolicLink(root.resolve("link"), outside);
        Files.createSymbolicLink(root.resolve("dangling"), outside.resolve("file"));
        Files.createDirectory(root.resolve("directory"));
        Map<String, String> problems = Map.ofEntries(
                Map.entry(outside.resolve("file").toString(), "is absolute"),
                Map.entry("../file", "contains"),
                Map.entry("directory/../../file", "contains"),
                Map.entry("link/file", "symbolic link"),
                Map.entry("dangling", "symbolic link"),
                Map.entry("./.Assent/file", "reserved"),
                Map.entry("", "names no file"),
                Map.entry("directory", "names a directory"),
                Map.entry("missing/file", "does not exist"),
                Map.entry("a\0b", "Nul character"),
                Map.entry("x".repeat(1025), "more than 1024"));

        service.commit(() -> {
            problems.forEach((path, problem) -> {
                assertThatIllegalArgumentException()
                        .isThrownBy(() -> write(path, "x"))
                        .withMessageContaining(problem);
                assertThatIllegalArgumentException().isThrownBy(() -> files.delete(path));
            });
            write("valid", "x");
        });

        assertThat(outside).isEmptyDirectory();
        assertThat(root.resolve("valid")).hasContent("x");
    }

    @Test
    void fileWriteIsRejectedOutsideADistributedTransactionAndInASecondDatabasesBranch() {
        assertThatThrownBy(() -> write("outside", "x")).hasMessageContaining("outside a distributed transaction");
        assertThatThrownBy(() -> service.commit(() -> service.work().stock(() -> write("outside", "x"))))
                .hasMessageContaining("main database");
    }

    @Test
    void failedFileWriteCausesANoVoteEvenIfTheExceptionIsCaught() {
        assertVotesNo(service, "large", 3_000_000, "max-size");
        assertVotesNo(service, "x".repeat(300), 1, "too long");
    }

    static void assertVotesNo(RunningService service, String path, int size, String cause) {
        TransactionalFiles files = service.bean(TransactionalFiles.class);
        RunningService.Call call =
                service.call(() -> assertThatThrownBy(() -> service.work().shopBranch(() -> {
                    service.shop().update("INSERT INTO item VALUES ('unstaged')");
                    assertThatThrownBy(() -> files.write(path, new byte[size]))
                            .isInstanceOf(UncheckedIOException.class)
                            .hasMessageContaining(cause);
                })));

        assertThat(call.members()).extracting(Member::vote).containsExactly(Vote.NO);
        service.awaitActions();
        assertThat(service.shop().queryForList("SELECT id FROM item")).isEmpty();
        assertThat(Files.exists(files.resolve(path))).isFalse();
    }

    @Test
    @Tag("R8")
    void commitReplacesAnExistingFileAtomicallyAndKeepsItsPermissions() throws IOException {
        Path file = Files.writeString(root.resolve("secret"), "old");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        RunningService.Call call = stage("secret", "new");
        Object stagedKey = keyOf(staged(root).getFirst().resolve("secret"));

        try (InputStream reader = Files.newInputStream(file)) {
            call.commit();
            service.awaitActions();
            assertThat(reader).hasContent("old");
        }

        assertThat(keyOf(file)).isEqualTo(stagedKey);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
    }

    private static Object keyOf(Path file) throws IOException {
        return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    }

    @Test
    @Tag("R8")
    void lateDuplicateConfirmDoesNotOverwriteALaterChange() {
        for (Runnable change : List.<Runnable>of(() -> write("repeated", "old"), () -> files.delete("repeated"))) {
            AtomicReference<Runnable> repetition = new AtomicReference<>();
            atNextConfirm(confirm -> {
                confirm.run();
                confirm.run();
                repetition.set(confirm);
            });
            service.commit(change);
            assertThat(repetition.get())
                    .as("an immediate repetition has succeeded")
                    .isNotNull();
            service.commit(() -> write("repeated", "later"));

            assertThatThrownBy(repetition.get()::run);

            assertThat(root.resolve("repeated")).hasContent("later");
        }
    }

    @Test
    void missingStagedFileMarksTheChangeAsFailedUntilAnOperatorRestoresTheFile() throws IOException {
        RunningService.Call call = stage("lost", "new");
        FileSystemUtils.deleteRecursively(staged(root).getFirst());
        call.commit();

        RunningService.eventually().until(() -> service.actions().getFirst().failed());
        assertThat(service.actions().getFirst().lastError()).contains("Restore the file manually");
        Files.writeString(root.resolve("lost"), "new");
        service.shop().update("UPDATE assent_action SET failed = 0");
    }

    @ParameterizedTest
    @ValueSource(strings = {".assent", "moved"})
    void committedFileChangesAreRetriedUntilAMissingVolumeOrDirectoryReturns(String missing) throws IOException {
        Files.createDirectories(root.resolve("moved"));
        Files.writeString(root.resolve("moved/deleted"), "old");
        RunningService.Call call = service.call(() -> service.work().shopBranch(() -> {
            write("moved/file", missing);
            files.delete("moved/deleted");
        }));
        Files.move(root.resolve(missing), root.resolve("elsewhere"));
        call.commit();

        RunningService.eventually()
                .until(() -> service.actions().stream()
                                .filter(action -> action.attempts() > 1)
                                .count()
                        == 2);
        Files.move(root.resolve("elsewhere"), root.resolve(missing));
        service.awaitActions();
        assertThat(root.resolve("moved/file")).hasContent(missing);
        assertThat(root.resolve("moved/deleted")).doesNotExist();
    }

    @Test
    @Tag("R8")
    void cleanupRemovesOnlyStagingDirectoriesWithoutAPendingChange() throws IOException {
        RunningService.Call call = stage("old", "pending");
        Path pending = staged(root).getFirst();
        Files.setLastModifiedTime(pending, FileTime.fromMillis(0));
        Path orphan =
                Files.createDirectory(pending.resolveSibling(UUID.randomUUID().toString()));
        Files.writeString(orphan.resolve("late"), "cancelled");

        service.bean(StagingArea.class).stop();
        service.bean(StagingArea.class).start();
        RunningService.eventually().until(() -> Files.notExists(orphan));
        call.commit();

        service.awaitActions();
        assertThat(root.resolve("old")).hasContent("pending");
    }

    /** Killing a process cannot reveal a missing fsync, so the JVM's flight recorder reports the calls. */
    @Test
    @Tag("R8")
    void contentAndDirectoriesAreSyncedBeforeTheVoteAndBeforeTheAcknowledgement(@TempDir Path output)
            throws IOException {
        AtomicReference<RunningService.Call> call = new AtomicReference<>();
        List<Path> staging = synced(output, () -> call.set(stage("synced", "x")));
        Path directory = staged(root.toRealPath()).getFirst();
        List<Path> applying = synced(output, () -> {
            call.get().commit();
            service.awaitActions();
        });

        assertThat(staging).containsExactly(directory.resolve("synced"), directory, directory.getParent());
        assertThat(applying).startsWith(root.toRealPath()).endsWith(directory.getParent());
    }

    private List<Path> synced(Path output, Runnable work) throws IOException {
        Path real = root.toRealPath();
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold();
            recording.start();
            work.run();
            recording.stop();
            recording.dump(output.resolve("recording.jfr"));
        }
        return RecordingFile.readAllEvents(output.resolve("recording.jfr")).stream()
                .sorted(Comparator.comparing(RecordedEvent::getStartTime))
                .map(event -> Path.of(String.valueOf(event.getString("path"))))
                .filter(path -> path.startsWith(real))
                .toList();
    }

    @Test
    void retryWithAConsumedStreamIsRejected() {
        InputStream upload = new ByteArrayInputStream(new byte[10]);
        service.abort(() -> files.write("upload", upload));
        service.awaitActions();

        assertThatThrownBy(() -> service.commit(() -> files.write("upload", upload)))
                .hasMessageContaining("has consumed the stream");
        assertThat(root.resolve("upload")).doesNotExist();
    }

    @Test
    void callbackWaitsForAChangeThatNeedsRetries() throws IOException {
        Path directory = Files.createDirectory(root.resolve("pruned"));
        CompletableFuture<Boolean> sawFile = new CompletableFuture<>();
        RunningService.Call call = service.call(() -> service.work().shopBranch(() -> {
            write("pruned/file", "new");
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    sawFile.complete(Files.exists(directory.resolve("file")));
                }
            });
        }));
        Files.delete(directory);
        call.commit();
        RunningService.eventually()
                .until(() -> service.actions().stream()
                        .anyMatch(action -> action.attempts() > 1
                                && String.valueOf(action.lastError()).contains("Create it again")));

        Files.createDirectory(directory);

        assertThat(sawFile.join()).isTrue();
    }

    @Test
    void requestBodyThatTheFrameworkHasReadIsRejected() throws IOException {
        MockHttpServletRequest request = new MockHttpServletRequest();
        request.setContent(new byte[10]);
        InputStream body = request.getInputStream();
        body.skipNBytes(10);
        RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(request));
        try {
            assertThatThrownBy(() -> service.commit(() -> files.write("form", body)))
                    .hasMessageContaining("has already been read");
        } finally {
            RequestContextHolder.resetRequestAttributes();
        }
    }
}
