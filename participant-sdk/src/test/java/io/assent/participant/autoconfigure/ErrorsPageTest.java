package io.assent.participant.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that {@code docs/reference/errors.md} lists every exception and startup failure. */
class ErrorsPageTest {

    private static final Path SOURCES = Path.of("src/main/java/io/assent/participant");

    /** Matches the constant beginning of a startup failure's description. */
    private static final Pattern REFUSAL = Pattern.compile("new StartupRefusedException\\(\\s*\"([^\"\\\\]+)");

    private static String page() throws IOException {
        return Files.readString(Repository.path("docs/reference/errors.md"));
    }

    @Test
    void everyStartupFailureIsDocumented() throws IOException {
        List<String> refusals;
        try (Stream<Path> sources = Files.walk(SOURCES)) {
            refusals = sources.filter(file -> file.toString().endsWith(".java"))
                    .flatMap(file -> REFUSAL.matcher(read(file)).results())
                    .map((MatchResult found) -> found.group(1).strip())
                    .toList();
        }
        assertThat(refusals).hasSizeGreaterThan(10);
        assertThat(page()).contains(refusals);
    }

    @Test
    void everyPublicExceptionIsDocumented() throws IOException {
        try (Stream<Path> types = Files.list(SOURCES)) {
            assertThat(types.map(file -> file.getFileName().toString())
                            .filter(name -> name.endsWith("Exception.java"))
                            .map(name -> name.replace(".java", "")))
                    .isNotEmpty()
                    .allSatisfy(name -> assertThat(page()).contains(name));
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }
}
