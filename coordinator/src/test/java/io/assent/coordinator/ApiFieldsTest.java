package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that the field descriptions of the OpenAPI document match the Javadoc of the API records. Run it with
 * {@code -Dassent.docs=write} to regenerate the file.
 */
class ApiFieldsTest {

    private static final Path FILE = Path.of("src", "main", "resources", "api-fields.properties");
    private static final Path RECORDS = Repository.path("libraries/protocol/src/main/java/io/assent/protocol");

    /** A comment and the record, or the constructor, that it belongs to. */
    private static final Pattern COMMENTED =
            Pattern.compile("/\\*\\*((?:(?!\\*/).)*)\\*/\\s+public (?:record )?(\\w+)\\(", Pattern.DOTALL);

    private static final Pattern FIELD = Pattern.compile("@param (\\w+) (?:required; )?((?:(?!@param|@throws).)+)");
    private static final Pattern TAG = Pattern.compile("\\{@\\w+ (?:[a-z]\\w*\\.)*#?([^}]+)}");

    @Test
    void fieldDescriptionsMatchTheJavadocOfTheApiRecords() throws IOException {
        String text = text();
        if ("write".equals(System.getProperty("assent.docs"))) {
            Files.writeString(FILE, text);
        }
        assertThat(Files.readString(FILE)).isEqualTo(text);
    }

    private static String text() throws IOException {
        Map<String, String> fields = new TreeMap<>();
        try (Stream<Path> files = Files.list(RECORDS.resolve("api"))) {
            for (Path file : files.toList()) {
                read(file, fields);
            }
        }
        read(RECORDS.resolve("message").resolve("VotesForm.java"), fields);
        read(RECORDS.resolve("message").resolve("VotesAnswerForm.java"), fields);
        return "# Written by ApiFieldsTest from the Javadoc of the records.\n"
                + fields.entrySet().stream()
                        .map(field -> field.getKey() + "=" + field.getValue() + "\n")
                        .collect(Collectors.joining());
    }

    private static void read(Path file, Map<String, String> fields) throws IOException {
        String outer = file.getFileName().toString().replace(".java", "");
        for (MatchResult found :
                COMMENTED.matcher(Files.readString(file)).results().toList()) {
            String name = found.group(2);
            String schema = name.equals(outer) ? outer : outer.replaceAll("(View|Form)$", "") + name;
            String comment = found.group(1).replaceAll("\\s*\\n\\s*\\*\\s*", " ");
            Matcher field = FIELD.matcher(TAG.matcher(comment).replaceAll("$1"));
            while (field.find()) {
                fields.put(schema + "." + field.group(1), field.group(2).strip());
            }
        }
    }
}
