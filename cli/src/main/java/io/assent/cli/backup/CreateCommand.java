package io.assent.cli.backup;

import io.assent.cli.client.Deadline;
import io.assent.cli.client.TransferLimits;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Json;
import io.assent.protocol.api.ClusterView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code assent backup create}. */
@Command(name = "create", description = "Back up every group into a new directory, and verify the files.", footer = """

            The command downloads each group from a node that hosts it. If a node fails or sends a damaged \
            file, it tries the next replica.

            The directory appears only when it is complete and synced, and only its owner can read it. It \
            contains group-0.backup, group-1.backup and so on, and backup.json with their checksums and \
            warnings. After kill -9 or a power failure, delete the directory beside it whose name starts \
            with .assent-partial-.

            If the command uses a local or earlier state, or a node sends Assent-Backup-Warning, the backup \
            is restorable but may lack outcomes. The command then prints the warnings and exits with 3.""")
public final class CreateCommand implements Callable<Integer> {

    @Parameters(paramLabel = "DIRECTORY", description = "The directory to create. It must not exist.")
    Path directory = Path.of("");

    @Option(names = "--allow-local", description = "For a group without a quorum, take the newest surviving replica.")
    boolean allowLocal;

    @Option(
            names = "--fill-from",
            paramLabel = "DIRECTORY",
            description = "With --allow-local, take a group without survivors from this earlier backup of the"
                    + " same groups.")
    @Nullable
    Path fillFrom;

    @Option(names = "--timeout", paramLabel = "DURATION", description = "The limit for all downloads. Default: 1h.")
    Duration timeout = Duration.ofHours(1);

    @Option(
            names = "--stall-timeout",
            paramLabel = "DURATION",
            description = "How long a node may take to write its snapshot, or to send the next 64 KiB, before"
                    + " the next node is tried. Default: 2m.")
    Duration stallTimeout = Duration.ofMinutes(2);

    private final GlobalOptions options;

    public CreateCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        if (fillFrom != null && !allowLocal) {
            throw new CommandException(ExitCode.USAGE, "--fill-from needs --allow-local. Add that option.");
        }
        BackupManifest manifest;
        try (StagingDirectory staging = new StagingDirectory(directory)) {
            Path manifestFile = Files.createFile(staging.file(BackupManifest.FILE_NAME));
            long room = Files.getFileStore(manifestFile).getUsableSpace();
            // Some network file systems report no free space at all.
            TransferLimits limits = new TransferLimits(
                    Deadline.after(timeout),
                    stallTimeout,
                    room > 0 ? room : Long.MAX_VALUE,
                    "Choose a volume with more free space.");
            manifest = new BackupManifest(Instant.now().toString(), downloadAll(staging, limits));
            manifest.requireEverySlotOnce();
            Files.writeString(manifestFile, Json.indented(manifest) + "\n");
            staging.publish();
        } catch (IOException e) {
            throw StagingDirectory.unwritable(directory, e);
        }
        return manifest.print(options.printer(), "Wrote and verified " + directory + ".");
    }

    private List<BackupManifest.Entry> downloadAll(StagingDirectory staging, TransferLimits limits) throws IOException {
        ClusterView cluster = options.client().cluster();
        EarlierBackup earlier = fillFrom == null ? null : EarlierBackup.of(fillFrom, cluster);
        List<BackupManifest.Entry> entries = new ArrayList<>();
        for (ClusterView.Group group : cluster.groups()) {
            GroupDownloader downloader = new GroupDownloader(options, limits, staging, group, cluster.nodes());
            Optional<BackupManifest.Entry> entry =
                    allowLocal && group.leader() == null ? Optional.empty() : downloader.confirmed();
            if (entry.isEmpty() && allowLocal) {
                entry = downloader.newestLocal();
            }
            if (entry.isEmpty() && earlier != null) {
                entry = Optional.of(earlier.copy(group.id(), staging).withWarning(downloader.failures()));
            }
            entries.add(entry.orElseThrow(() -> unavailable(group.id(), downloader.failures())));
        }
        return entries;
    }

    private CommandException unavailable(int group, String failures) {
        String remedy = allowLocal
                ? "If all its replicas are lost, add --fill-from with an earlier backup."
                : "If it has lost its quorum, add --allow-local.";
        return new CommandException(
                ExitCode.UNAVAILABLE,
                "No backup was written, because no node provided group " + group + ". " + remedy + " " + failures);
    }
}
