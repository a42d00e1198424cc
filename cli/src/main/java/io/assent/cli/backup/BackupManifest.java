package io.assent.cli.backup;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Printer;
import io.assent.cli.output.Table;
import io.assent.cli.output.Text;
import io.assent.protocol.state.SlotTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The description of a whole backup: the content of {@code backup.json}, and the result of both backup commands.
 *
 * @param startedAt when the backup began; null for files that were downloaded without the tool
 * @param groups the groups, in the order of their numbers
 */
record BackupManifest(@Nullable String startedAt, List<Entry> groups) {

    static final String FILE_NAME = "backup.json";

    /**
     * The backup of one group.
     *
     * @param source the URL or the directory from which the file came; null if unknown
     * @param warnings the reasons why the file may lack outcomes
     */
    record Entry(GroupFile file, @Nullable String source, List<String> warnings) {

        Entry {
            Objects.requireNonNull(file);
        }

        Entry withWarning(String warning) {
            return new Entry(
                    file,
                    source,
                    Stream.concat(warnings.stream(), Stream.of(warning)).toList());
        }
    }

    /** Checks, as a restore does, that every slot belongs to exactly one group. */
    void requireEverySlotOnce() {
        List<SlotTable.Range> ranges = groups.stream()
                .map(Entry::file)
                .flatMap(file -> file.slots().stream().map(slots -> new SlotTable.Range(slots, file.group())))
                .toList();
        try {
            var _ = new SlotTable(ranges);
        } catch (IllegalArgumentException e) {
            throw new CommandException(
                    ExitCode.INVALID_BACKUP,
                    "The groups do not fit together: " + e.getMessage()
                            + ". A group is missing, or slots were moving. Take a new backup after \"assent wait\".");
        }
    }

    /** Prints the groups, a conclusion and the warnings, and returns the exit code. */
    int print(Printer printer, String conclusion) {
        Table table = new Table("GROUP", "VERSION", "TERM", "INDEX", "SIZE", "SOURCE");
        List<String> warnings = new ArrayList<>();
        for (Entry entry : groups) {
            GroupFile file = entry.file();
            table.row(
                    file.group(), file.version(), file.term(), file.index(), Text.bytes(file.bytes()), entry.source());
            entry.warnings().forEach(warning -> warnings.add("Group " + file.group() + ": " + warning));
        }
        List<String> lines = new ArrayList<>(table.lines());
        lines.addAll(List.of("", conclusion + " A restore needs assent.cluster.groups=" + groups.size() + "."));
        printer.result(this, lines);
        return printer.warn(warnings);
    }
}
