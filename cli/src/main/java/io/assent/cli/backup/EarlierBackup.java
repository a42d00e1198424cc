package io.assent.cli.backup;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.ClusterView;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A verified backup of the same cluster, which supplies the groups that have lost every replica. */
record EarlierBackup(Path directory, BackupManifest manifest) {

    static EarlierBackup of(Path directory, ClusterView cluster) {
        BackupManifest manifest = new BackupVerifier(directory).verify();
        List<String> incarnations = manifest.groups().stream()
                .map(entry -> entry.file().incarnation())
                .toList();
        if (incarnations.size() != cluster.groups().size()
                || cluster.groups().stream()
                        .anyMatch(
                                group -> group.incarnation() != null && !incarnations.contains(group.incarnation()))) {
            throw new CommandException(
                    ExitCode.INVALID_BACKUP,
                    directory + " has other groups than this cluster. Use a backup that was taken"
                            + " after the last restore and after groups were last added.");
        }
        return new EarlierBackup(directory, manifest);
    }

    BackupManifest.Entry copy(int group, StagingDirectory staging) throws IOException {
        String name = GroupFile.nameOf(group);
        try (OutputStream out = Files.newOutputStream(staging.file(name))) {
            Files.copy(directory.resolve(name), out);
        }
        BackupManifest.Entry entry = manifest.groups().get(group);
        return new BackupManifest.Entry(entry.file(), directory.toString(), entry.warnings())
                .withWarning(
                        "No replica was available. The file is from an earlier backup, and lacks all later outcomes.");
    }
}
