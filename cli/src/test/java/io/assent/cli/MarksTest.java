package io.assent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.cli.output.ExitCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how {@code assent databases} reads a file of marks. The lines are samples of both stored formats. */
class MarksTest {

    private static final String NAME_ONLY = "20270108T100000Z-17";
    private static final String PLAIN = "20270108T100100Z-4711 binlog.000007 5120 db-bin.000012 385";
    private static final String JSON = """
            {"name":"20270108T100200Z-123456789",\
            "postgres":[{"database":"shop","address":"db1:5432","systemId":"7593012345678901234"}],\
            "binlogs":[{"address":"db2:3306","position":{"file":"binlog.000008","offset":342}}]}""";

    @TempDir
    Path directory;

    private Run list(String content, String... options) throws IOException {
        Path file = Files.writeString(directory.resolve("marks.txt"), content);
        return Run.at("unused", ("databases marks " + String.join(" ", options)).strip(), "--marks", file);
    }

    @Test
    void listsMarksOfBothFormatsNewestFirst() throws IOException {
        Run run = list(String.join("\n", NAME_ONLY, PLAIN, JSON)).expect(ExitCode.OK);

        assertThat(run.out()).isEqualToIgnoringWhitespace("""
                MARK                        DATABASES
                20270108T100200Z-123456789  shop at db1:5432, binlog.000008:342 at db2:3306
                20270108T100100Z-4711       binlog.000007:5120, db-bin.000012:385
                20270108T100000Z-17         -""");
    }

    @Test
    void readsAFileThatAnEditorHasSavedLikeACleanOne() throws IOException {
        String clean = list(NAME_ONLY + "\n" + PLAIN + "\n" + JSON + "\n").out();

        Run saved = list("\uFEFF" + NAME_ONLY + " \r\n\r\n  " + PLAIN.replace(" ", "\t") + "\r\n" + JSON + " ");

        assertThat(saved.expect(ExitCode.OK).out()).isEqualTo(clean);
    }

    @Test
    void skipsAndReportsALineThatWasWrittenPartially() throws IOException {
        Run run = list(JSON.substring(0, 60) + "\n{}\n" + PLAIN, "-o json").expect(ExitCode.DEGRADED);

        assertThat(run.json("/marks/0/binlogs/1/position/offset")).isEqualTo("385");
        assertThat(run.out()).doesNotContain("123456789");
        assertThat(run.err()).contains("Damaged lines", ": 2.");
    }

    @Test
    void listsOnlyTheLatestMarksUpToTheLimit() throws IOException {
        assertThat(list(NAME_ONLY + "\n" + PLAIN, "--limit=1")
                        .expect(ExitCode.OK)
                        .out())
                .contains("4711")
                .doesNotContain(NAME_ONLY);
    }

    @Test
    void rejectsAFileInUtf16() throws IOException {
        Path file = Files.writeString(directory.resolve("marks.txt"), PLAIN, StandardCharsets.UTF_16);

        assertThat(Run.at("unused", "databases marks --marks", file)
                        .expect(ExitCode.USAGE)
                        .err())
                .contains("not a text file in UTF-8");
    }

    @Test
    void rejectsTheBeginningOfARecordedNameBeforeItConnects() throws IOException {
        Path file = Files.writeString(directory.resolve("marks.txt"), NAME_ONLY);

        assertThat(Run.at("unused", "databases recover 20270108T100000Z-1 --marks", file)
                        .expect(ExitCode.USAGE)
                        .err())
                .contains("is not in " + file);
    }
}
