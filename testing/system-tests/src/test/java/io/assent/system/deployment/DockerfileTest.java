package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the {@code Dockerfile} and its build context need nothing but a fresh clone. It builds no image. */
class DockerfileTest {

    private static final Path DOCKERFILE = Repository.path("Dockerfile");
    private static final Path IGNORE_FILE = Repository.path(".dockerignore");

    @Test
    void contextHasThePomAndTheMainSourcesOfEveryModule() throws IOException {
        List<Path> files = new ArrayList<>(filesBelow(Repository.path(".mvn")));
        files.addAll(List.of(Path.of("pom.xml"), Path.of("LICENSE"), Path.of("NOTICE"), Path.of("cli/assent")));
        for (String module : find("<module>(.+)</module>", Repository.path("pom.xml"))) {
            files.add(Path.of(module, "pom.xml"));
            files.addAll(filesBelow(Repository.path(module, "src/main")));
        }

        assertThat(files).anyMatch(file -> file.endsWith("CoordinatorApplication.java"));
        assertThat(files.stream().filter(ignored())).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                ".env",
                ".git/HEAD",
                "data/node",
                "target/demo.lock",
                "coordinator/target/assent-coordinator.jar",
                "libraries/protocol/target/classes/module.class",
                "clients/typescript/node_modules/pg/package.json"
            })
    void contextOmitsBuildOutputAndLocalData(String file) throws IOException {
        assertThat(ignored()).accepts(Path.of(file));
    }

    @Test
    void copiesOnlyExistingFilesOfTheContext() throws IOException {
        Predicate<Path> ignored = ignored();

        assertThat(find("^COPY (?!--from)(.+) \\S+$", DOCKERFILE))
                .flatMap(sources -> List.of(sources.split(" ")))
                .isNotEmpty()
                .allSatisfy(source -> assertThat(Repository.path(source)).exists())
                .noneMatch(source -> ignored.test(Path.of(source)));
    }

    @Test
    void buildsTheModuleOfEveryJarThatAnImageUses() throws IOException {
        String modules = find("^RUN mvn .* -pl (\\S+)", DOCKERFILE).getFirst();
        String jar = "(?:JAR=|JAR: |/src/)([\\w/-]+)/target/";

        assertThat(modules.split(","))
                .hasSameElementsAs(find(jar, DOCKERFILE))
                .containsAll(find(jar, Repository.path("docker-compose.yml")));
    }

    /** A tag without a distribution moves to each new Ubuntu release, whose programs may behave differently. */
    @Test
    void pinsTheVersionAndTheDistributionOfEachBaseImage() throws IOException {
        assertThat(find("^FROM (\\S+)", DOCKERFILE))
                .hasSize(2)
                .allSatisfy(image -> assertThat(image).matches("[\\w-]+:\\d+\\.\\d+\\.\\d+.*-noble"));
    }

    @Test
    void buildsWithTheMavenVersionOfTheWrapper() throws IOException {
        Path wrapper = Repository.path(".mvn/wrapper/maven-wrapper.properties");

        assertThat(find("^FROM maven:([\\d.]+)", DOCKERFILE))
                .hasSize(1)
                .isEqualTo(find("apache-maven-([\\d.]+)-bin", wrapper));
    }

    /** Applies Docker's rule: a file is left out if a pattern matches its path or that of a parent directory. */
    private static Predicate<Path> ignored() throws IOException {
        List<String> patterns = find("^([^#\\s].*)$", IGNORE_FILE);
        assertThat(patterns).as("This test does not evaluate exceptions").noneMatch(line -> line.startsWith("!"));
        List<PathMatcher> matchers = patterns.stream()
                .map(pattern -> FileSystems.getDefault().getPathMatcher("glob:" + pattern.replace("**/", "{**/,}")))
                .toList();
        return file -> Stream.iterate(file, Objects::nonNull, Path::getParent)
                .anyMatch(path -> matchers.stream().anyMatch(matcher -> matcher.matches(path)));
    }

    /** Returns the paths from the repository's root, or none if the directory does not exist. */
    private static List<Path> filesBelow(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .map(Repository.ROOT::relativize)
                    .toList();
        }
    }

    /** Returns the first group of each match. */
    private static List<String> find(String regex, Path file) throws IOException {
        return Pattern.compile(regex, Pattern.MULTILINE)
                .matcher(Files.readString(file))
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
