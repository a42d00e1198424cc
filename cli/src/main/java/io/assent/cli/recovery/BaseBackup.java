package io.assent.cli.recovery;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A PostgreSQL data directory that holds a base backup on which no server has run.
 *
 * @param start the position in the WAL at which the backup began
 * @param firstSegment the name of the WAL file with that position
 * @param ofStandby whether the backup was taken from a standby, so that the WAL does not record its end
 */
record BaseBackup(Path directory, String majorVersion, String start, String firstSegment, boolean ofStandby) {

    /** A custom setting with the position in the WAL at which the mark's record begins. */
    static final String MARK_POSITION = "assent.recovery_mark_lsn";

    /** The settings that {@link #configure} writes, and that the end of the recovery removes in this order. */
    static final List<String> SETTINGS = List.of(
            "recovery_target_name",
            "recovery_target_timeline",
            "recovery_target_action",
            "restore_command",
            "hot_standby",
            MARK_POSITION);

    private static final Pattern START =
            Pattern.compile("START WAL LOCATION: (\\p{XDigit}{1,8}/\\p{XDigit}{1,8}) \\(file (\\p{XDigit}{24})\\)");

    static BaseBackup in(Path directory) throws IOException {
        if (!Files.isRegularFile(directory.resolve("PG_VERSION"))) {
            throw refusal(directory, "is not a PostgreSQL data directory that this user can read. Correct --data-dir.");
        }
        Path labelFile = directory.resolve("backup_label");
        if (!Files.exists(labelFile) || Files.exists(directory.resolve("postmaster.pid"))) {
            throw refusal(
                    directory,
                    "is not a base backup, or a server has run on it. Stop the server, and replace the directory with a"
                            + " new copy of the base backup.");
        }
        if (Files.exists(directory.resolve("standby.signal"))) {
            throw refusal(directory, "would start as a standby. Delete standby.signal in it.");
        }
        String label = Files.readString(labelFile, StandardCharsets.ISO_8859_1);
        String version = Files.readString(directory.resolve("PG_VERSION"), StandardCharsets.ISO_8859_1)
                .strip();
        Matcher start = START.matcher(label);
        if (!start.find() || !version.matches("\\d+")) {
            throw refusal(directory, "has a damaged backup_label or PG_VERSION. Use another base backup.");
        }
        return new BaseBackup(
                directory, version, start.group(1), start.group(2), label.contains("BACKUP FROM: standby"));
    }

    private static CommandException refusal(Path directory, String reason) {
        return new CommandException(ExitCode.USAGE, directory + " " + reason + " Nothing was changed.");
    }

    /**
     * Makes the server replay the archive up to the mark at its next start. It then pauses and stays read-only, so that no
     * service can commit a prepared branch. These settings override those of an earlier call.
     */
    void configure(Path archive, String mark, String position) throws IOException {
        String path = archive.toAbsolutePath().toString();
        String copy = "cp '" + path.replace("'", "'\\''").replace("%", "%%") + "/%f' '%p'";
        List<String> values = List.of(mark, "current", "pause", copy, "on", position);
        StringBuilder lines = new StringBuilder("\n");
        for (int i = 0; i < SETTINGS.size(); i++) {
            String value =
                    values.get(i).replace("\\", "\\\\").replace("'", "''").replace("\n", "\\n");
            lines.append(SETTINGS.get(i)).append(" = '").append(value).append("'\n");
        }
        append("postgresql.auto.conf", lines.toString());
        append("recovery.signal", "");
    }

    /** A new file gets the owner of the directory, because the command may run as root. */
    private void append(String name, String text) throws IOException {
        Path file = directory.resolve(name);
        Files.writeString(file, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND, StandardOpenOption.SYNC);
        if (!Files.getOwner(file).equals(Files.getOwner(directory))) {
            Files.setOwner(file, Files.getOwner(directory));
        }
    }
}
