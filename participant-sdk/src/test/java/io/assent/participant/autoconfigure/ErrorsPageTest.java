package io.assent.participant.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.FullTierPart;
import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that {@code docs/developing/errors.md} lists every public exception. */
@Tag(FullTierPart.PAGES)
class ErrorsPageTest {

    private static final Path SOURCES = Path.of("src/main/java/io/assent/participant");

    private static String page() throws IOException {
        return Files.readString(Repository.path("docs/developing/errors.md"));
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
}
