package io.assent.cli.backup;

import io.assent.cli.options.GlobalOptions;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code assent backup verify}. */
@Command(name = "verify", description = "Check that a backup is intact and complete. Needs no cluster.", footer = """

            The command checks every checksum, decodes each group's state, and checks that every hash slot \
            belongs to exactly one group. It does not open the store of outcomes. Without backup.json, it \
            cannot detect that intact files come from different backups. It exits with 3 if the backup has \
            warnings.""")
public final class VerifyCommand implements Callable<Integer> {

    @Parameters(paramLabel = "DIRECTORY", description = "The directory of the backup.")
    Path directory = Path.of("");

    private final GlobalOptions options;

    public VerifyCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        BackupManifest manifest = new BackupVerifier(directory).verify();
        String time = manifest.startedAt() == null ? "" : " of " + manifest.startedAt();
        return manifest.print(options.printer(), "The backup" + time + " is intact.");
    }
}
