package io.assent.cli.backup;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Json;
import io.assent.cli.output.Text;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/** Verifies the files in a backup directory, alone and as a set. */
record BackupVerifier(Path directory) {

    private static final int MAX_MANIFEST_BYTES = 16 * 1024 * 1024;

    BackupManifest verify() {
        long count = countFiles();
        BackupManifest recorded = readManifest();
        if (count == 0 || (recorded != null && count > recorded.groups().size())) {
            throw invalid(directory, count == 0 ? "it has no file group-0.backup" : "it has files of another backup");
        }
        List<BackupManifest.Entry> found = new ArrayList<>();
        for (int group = 0;
                group < (recorded == null ? count : recorded.groups().size());
                group++) {
            found.add(verify(group, recorded == null ? null : recorded.groups().get(group)));
        }
        BackupManifest manifest = new BackupManifest(recorded == null ? null : recorded.startedAt(), found);
        manifest.requireEverySlotOnce();
        return manifest;
    }

    private BackupManifest.Entry verify(int group, BackupManifest.@Nullable Entry recorded) {
        Path path = directory.resolve(GroupFile.nameOf(group));
        try {
            GroupFile file = GroupFileReader.read(path, group);
            if (recorded != null && !recorded.file().equals(file)) {
                throw invalid(path, "it is not the file that " + BackupManifest.FILE_NAME + " lists");
            }
            return recorded == null ? new BackupManifest.Entry(file, null, List.of()) : recorded;
        } catch (IOException e) {
            throw invalid(path, Text.cause(e));
        }
    }

    private long countFiles() {
        if (!Files.isDirectory(directory)) {
            throw new CommandException(
                    ExitCode.INVALID_BACKUP,
                    directory + " is not a directory. Name the directory that contains group-0.backup.");
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> String.valueOf(file.getFileName()).matches("group-\\d+\\.backup"))
                    .count();
        } catch (IOException e) {
            throw invalid(directory, Text.cause(e));
        }
    }

    private @Nullable BackupManifest readManifest() {
        Path path = directory.resolve(BackupManifest.FILE_NAME);
        if (!Files.isRegularFile(path)) {
            return null;
        }
        try (InputStream in = Files.newInputStream(path)) {
            return Json.MAPPER.readValue(in.readNBytes(MAX_MANIFEST_BYTES), BackupManifest.class);
        } catch (IOException e) {
            throw invalid(path, Text.cause(e));
        } catch (JacksonException e) {
            throw invalid(path, "it is damaged");
        }
    }

    private static CommandException invalid(Path path, String cause) {
        return new CommandException(
                ExitCode.INVALID_BACKUP,
                path + " cannot be used: " + cause + ". Copy it again, or use another backup.");
    }
}
