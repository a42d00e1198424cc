package io.assent.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks the generated text of a page in {@code docs/reference}. With {@code -Dassent.docs=write}, it writes that text
 * first. Long generated text is not stored, but {@linkplain #writeForSite written for the site}.
 */
public final class GeneratedPage {

    /** A generated part. The groups are its first line, its name and its last line. */
    private static final Pattern PART =
            Pattern.compile("(?s)(<!-- BEGIN GENERATED (\\S+) -->).*?(<!-- END GENERATED -->)");

    private GeneratedPage() {}

    /** Checks a page that is generated as a whole. */
    public static void verify(String fileName, String expected) throws IOException {
        if ("write".equals(System.getProperty("assent.docs"))) {
            Files.writeString(path(fileName), expected);
        }
        assertThat(Files.readString(path(fileName)))
                .as("%s; regenerate it with -Dassent.docs=write", fileName)
                .isEqualTo(expected);
    }

    /** Checks the parts of a page between the markers, given their text by name. The rest is written by hand. */
    public static void verifyParts(String fileName, Map<String, String> parts) throws IOException {
        verify(fileName, withParts(path(fileName), parts));
    }

    /** Returns the text of a page in which the given text replaces each marked part. */
    public static String withParts(Path page, Map<String, String> parts) throws IOException {
        Matcher marked = PART.matcher(Files.readString(page));
        assertThat(marked.results().map(part -> part.group(2)))
                .as("The marked parts of %s", page)
                .containsExactlyInAnyOrderElementsOf(parts.keySet());
        return marked.replaceAll(part ->
                Matcher.quoteReplacement(blocks(Stream.of(part.group(1), parts.get(part.group(2)), part.group(3)))));
    }

    /** Writes and returns the complete version of a page whose stored parts are only an outline. */
    public static ReferencePage writePartsForSite(String fileName, Map<String, String> parts) throws IOException {
        String text = withParts(path(fileName), parts);
        writeForSite(path(fileName), text);
        return new ReferencePage(text.lines().toList());
    }

    /** Writes a page below {@code target/manual}. The site and a release show it in place of the given file. */
    public static void writeForSite(Path page, String text) throws IOException {
        Path copy = Repository.path("target/manual").resolve(Repository.ROOT.relativize(page));
        Files.createDirectories(copy.getParent());
        Files.writeString(copy, text);
    }

    /** Joins headings, paragraphs and tables, and omits the empty ones. */
    public static String blocks(Stream<String> blocks) {
        return blocks.map(String::strip).filter(block -> !block.isEmpty()).collect(Collectors.joining("\n\n"));
    }

    /** Returns a Markdown table, or an empty string if there are no rows. */
    public static String table(Stream<List<String>> rows, String... columns) {
        String body = rows.map(GeneratedPage::row).collect(Collectors.joining("\n"));
        return body.isEmpty() ? "" : row(List.of(columns)) + "\n" + "| --- ".repeat(columns.length) + "|\n" + body;
    }

    /** Returns a code span. */
    public static String code(String text) {
        return "`" + text + "`";
    }

    /** Returns the anchor that GitHub generates for a heading. */
    public static String anchor(String heading) {
        return heading.strip()
                .toLowerCase(Locale.ROOT)
                .replaceAll("[^\\p{L}\\p{N} _-]", "")
                .replace(' ', '-');
    }

    private static String row(List<String> cells) {
        return cells.stream().map(cell -> cell.replace("|", "\\|")).collect(Collectors.joining(" | ", "| ", " |"));
    }

    private static Path path(String fileName) {
        return Repository.path("docs/reference", fileName);
    }
}
