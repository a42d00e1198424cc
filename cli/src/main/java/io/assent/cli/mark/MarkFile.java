package io.assent.cli.mark;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Json;
import io.assent.cli.output.Text;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine.Option;
import tools.jackson.core.JacksonException;

/**
 * The file that lists the marks whose pause has lasted, oldest first, and the option that names it.
 *
 * <p>The tool writes each mark as one line of JSON. It also reads the plain format of the scripts in the manual of 0.0.10:
 * the name, and then the file and the offset of each binary log.
 */
public final class MarkFile {

    private static final int SAMPLE_BYTES = 4096;

    @Option(names = "--marks", required = true, paramLabel = "FILE", description = "The file that lists the marks.")
    Path file = Path.of("");

    /** Returns a mark, or ends the command if the file lacks it. */
    public Mark find(String name) {
        List<Mark> found = new ArrayList<>();
        read(mark -> {
            if (mark.name().equals(name.strip())) {
                found.add(mark);
            }
        });
        if (found.isEmpty()) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "The mark \"%s\" is not in %s. Choose one that \"assent databases marks\" lists."
                            .formatted(name, file));
        }
        return found.getFirst();
    }

    /** Passes each mark to the consumer, and returns the number of damaged lines, which it skips. */
    public int read(Consumer<Mark> consumer) {
        int damaged = 0;
        try (BufferedReader reader =
                new BufferedReader(new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
            requireText();
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                String text = line.replace("\uFEFF", "").strip();
                if (!text.isEmpty()) {
                    Optional<Mark> mark = parse(text);
                    mark.ifPresent(consumer);
                    damaged += mark.isEmpty() ? 1 : 0;
                }
            }
        } catch (IOException e) {
            throw new CommandException(
                    ExitCode.USAGE, "Cannot read " + file + ": " + Text.cause(e) + ". Correct --marks.");
        }
        return damaged;
    }

    private static Optional<Mark> parse(String line) {
        if (line.startsWith("{")) {
            try {
                return Optional.of(Json.MAPPER.readValue(line, Mark.class));
            } catch (JacksonException e) {
                return Optional.empty();
            }
        }
        String name = line.split("\\s", 2)[0];
        List<Mark.Binlog> binlogs = LogPosition.TEXT
                .matcher(line)
                .results()
                .map(match -> new Mark.Binlog(null, new LogPosition(match.group(1), Long.parseLong(match.group(2)))))
                .toList();
        return Mark.NAME.matcher(name).matches() ? Optional.of(new Mark(name, List.of(), binlogs)) : Optional.empty();
    }

    /** Rejects a file that starts like a binary file or UTF-16. A power failure can leave zeros after the first line. */
    private void requireText() throws IOException {
        try (InputStream input = Files.newInputStream(file)) {
            String start = new String(input.readNBytes(SAMPLE_BYTES), StandardCharsets.ISO_8859_1);
            if (start.lines().findFirst().orElse("").contains("\0")) {
                throw new CommandException(
                        ExitCode.USAGE, file + " is not a text file in UTF-8. Correct --marks, or convert the file.");
            }
        }
    }

    /** Creates the file if it is missing, and ends the command unless a mark can be added. */
    void requireWritable() throws IOException {
        write("");
        requireText();
    }

    /** Adds a mark durably. It starts a new line if an editor or a crash has left the last one open. */
    void add(Mark mark) throws IOException {
        write((endsWithinALine() ? "\n" : "") + Json.MAPPER.writeValueAsString(mark) + "\n");
    }

    private boolean endsWithinALine() throws IOException {
        try (RandomAccessFile content = new RandomAccessFile(file.toFile(), "r")) {
            content.seek(Math.max(0, content.length() - 1));
            int last = content.read();
            return last != -1 && last != '\n';
        }
    }

    /** Appends with one system call, so that the lines of concurrent commands do not mix. */
    private void write(String text) throws IOException {
        try (OutputStream output = Files.newOutputStream(
                file, StandardOpenOption.CREATE, StandardOpenOption.APPEND, StandardOpenOption.SYNC)) {
            output.write(text.getBytes(StandardCharsets.UTF_8));
        }
    }

    @Override
    public String toString() {
        return file.toString();
    }
}
