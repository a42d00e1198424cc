package io.assent.cli.recovery;

import io.assent.cli.client.Deadline;
import io.assent.cli.mark.MarkFile;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.programs.EnginePrograms;
import io.assent.cli.programs.RunningProgram;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Checks with {@code pg_waldump} that a directory of archived WAL leads from a base backup to a mark. */
record WalArchive(Path directory, BaseBackup base) {

    private static final Pattern RECORD = Pattern.compile(
            "lsn: (?<position>\\p{XDigit}+/\\p{XDigit}+), .*?desc: (?<type>RESTORE_POINT|BACKUP_END) (?<value>\\S+)");

    private static final int TIMELINE_LENGTH = 8;
    private static final int SYSTEM_ID_BYTES = 8;

    /** The offset of the system identifier in a WAL segment. In {@code pg_control}, it comes first. */
    private static final int SYSTEM_ID_IN_SEGMENT = 24;

    /**
     * Returns the position at which the mark's record begins. Ends the command unless the WAL is intact up to the mark,
     * and the mark is later than the end of the backup.
     */
    String positionOf(String mark, MarkFile marks, Deadline deadline) throws IOException {
        requireSameServer();
        ProcessBuilder dump = new ProcessBuilder(
                EnginePrograms.ofPostgres("pg_waldump", base.majorVersion()),
                "--rmgr=XLOG",
                "--path=" + directory.toAbsolutePath(),
                "--start=" + base.start(),
                base.firstSegment(),
                lastSegment());
        Set<String> reachable = new HashSet<>();
        boolean consistent = base.ofStandby();
        try (RunningProgram program = new RunningProgram(dump, deadline);
                BufferedReader records = program.process().inputReader(StandardCharsets.ISO_8859_1)) {
            for (String line = records.readLine(); line != null; line = records.readLine()) {
                Matcher record = RECORD.matcher(line);
                if (!record.find()) {
                    continue;
                }
                if (record.group("type").equals("BACKUP_END")) {
                    consistent |= withoutPadding(record.group("value")).equals(withoutPadding(base.start()));
                } else if (consistent && record.group("value").equals(mark)) {
                    return record.group("position");
                } else if (consistent) {
                    reachable.add(record.group("value"));
                }
            }
            throw unreachable(mark, marks, reachable, program.succeeds() ? "" : " " + program.describeFailure());
        }
    }

    private static String withoutPadding(String position) {
        return position.replaceAll("\\b0+\\B", "");
    }

    private void requireSameServer() throws IOException {
        Path first = directory.resolve(base.firstSegment());
        if (!Files.isRegularFile(first)) {
            throw new CommandException(
                    ExitCode.INVALID_BACKUP,
                    "%s lacks %s, with which the base backup begins. Name this server's uncompressed archive in --wal-archive."
                            .formatted(directory, base.firstSegment()));
        }
        if (!Arrays.equals(
                systemIdIn(first, SYSTEM_ID_IN_SEGMENT),
                systemIdIn(base.directory().resolve("global/pg_control"), 0))) {
            throw new CommandException(
                    ExitCode.INVALID_BACKUP,
                    "%s and %s belong to different servers. Correct --wal-archive or --data-dir."
                            .formatted(directory, base.directory()));
        }
    }

    private static byte[] systemIdIn(Path file, int offset) throws IOException {
        try (InputStream input = Files.newInputStream(file)) {
            input.skipNBytes(offset);
            return input.readNBytes(SYSTEM_ID_BYTES);
        }
    }

    /** Returns the last segment of the backup's timeline. A failure can leave a partial copy, which the server rejects. */
    private String lastSegment() throws IOException {
        String ofTimeline = base.firstSegment().substring(0, TIMELINE_LENGTH) + "\\p{XDigit}{16}";
        long size = Files.size(directory.resolve(base.firstSegment()));
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toFile().length() == size)
                    .map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.matches(ofTimeline))
                    .max(Comparator.naturalOrder())
                    .orElse(base.firstSegment());
        }
    }

    /** Suggests only recorded marks, because the log also has the restore points of broken pauses. */
    private CommandException unreachable(String mark, MarkFile marks, Set<String> reachable, String failure) {
        List<String> usable = new ArrayList<>();
        marks.read(each -> {
            if (reachable.contains(each.name())) {
                usable.add(each.name());
            }
        });
        String remedy = usable.isEmpty()
                ? "They reach no recorded mark, so use an earlier base backup or complete the archive."
                : "They reach the marks from %s to %s. Choose one of these for all servers."
                        .formatted(usable.getFirst(), usable.getLast());
        return new CommandException(
                ExitCode.INVALID_BACKUP,
                "The base backup in %s and the archive %s do not reach the mark %s, and nothing was changed. %s%s"
                        .formatted(base.directory(), directory, mark, remedy, failure));
    }
}
