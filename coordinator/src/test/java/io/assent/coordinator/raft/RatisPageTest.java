package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.FullTierPart;
import io.assent.protocol.Repository;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;

/** Tests that {@code docs/internals/ratis.md} describes the version of Ratis and the code that are in use. */
@Tag(FullTierPart.PAGES)
class RatisPageTest {

    private static final Path PAGE = Repository.path("docs/internals/ratis.md");
    private static final Path SOURCES = Path.of("src/main/java/io/assent/coordinator/raft");
    private static final Pattern NAME = Pattern.compile("`([^`]+)`");
    private static final Pattern REFLECTION =
            Pattern.compile("java\\.lang\\.reflect|ReflectionUtils|FieldAccessor|setAccessible");

    @ParameterizedTest
    @ValueSource(strings = {"ratis-common", "ratis-grpc", "ratis-proto", "ratis-server"})
    void namesTheVersionOnTheClassPath(String artifact) throws IOException {
        Properties pom = new Properties();
        try (InputStream in = RaftServer.class.getResourceAsStream(
                "/META-INF/maven/org.apache.ratis/" + artifact + "/pom.properties")) {
            pom.load(in);
        }
        String version = pom.getProperty("version");

        assertThat(Files.readString(PAGE))
                .withFailMessage(
                        "Check each row of %s against %s %s, then update its version.", PAGE, artifact, version)
                .contains("**Ratis " + version + "**");
    }

    @Test
    void everyRowNamesExistingClasses() throws IOException {
        assertThat(namesIn(List::getFirst))
                .isNotEmpty()
                .allSatisfy(name -> assertThat(SOURCES.resolve(name + ".java")).exists());
    }

    @Test
    void everyRowNamesExistingTests() throws Exception {
        for (String name : namesIn(List::getLast)) {
            String[] parts = name.split("#", 2);
            Class<?> type = Class.forName(
                    getClass().getPackageName() + "." + parts[0],
                    false,
                    getClass().getClassLoader());

            assertThat(type.getDeclaredMethods())
                    .as(name)
                    .filteredOn(method -> AnnotationSupport.isAnnotated(method, Testable.class))
                    .extracting(Method::getName)
                    .contains(parts[1]);
        }
    }

    @Test
    void onlyRatisInternalsUsesReflection() throws IOException {
        try (Stream<Path> files = Files.list(SOURCES)) {
            for (Path file : files.toList()) {
                assertThat(REFLECTION.matcher(Files.readString(file)).find())
                        .as("%s uses reflection", file)
                        .isEqualTo(file.endsWith("RatisInternals.java"));
            }
        }
    }

    /** Returns the names in a column of the tables, and fails if a row has none. */
    private static List<String> namesIn(Function<List<String>, String> column) throws IOException {
        List<String> cells = Files.readAllLines(PAGE).stream()
                .filter(line -> line.startsWith("| ") && !line.startsWith("| Classes") && !line.startsWith("| ---"))
                .map(row -> column.apply(List.of(row.substring(1).split("\\|"))))
                .toList();
        assertThat(cells).allSatisfy(cell -> assertThat(cell).containsPattern(NAME));
        return cells.stream()
                .flatMap(cell -> NAME.matcher(cell).results())
                .map(match -> match.group(1))
                .toList();
    }
}
