package io.assent.participant.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonSerializeAs;
import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.mockito.Mockito;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.modulith.events.core.EventPublicationRegistry;
import org.springframework.util.ClassUtils;

/** Tests the build for Spring Boot 3.5, and the startup failures that only it can have. */
class SpringBoot3Test {

    private static final Pattern CLASS_NAME =
            Pattern.compile("\\borg\\.(springframework|hibernate)(\\.[a-z0-9]+)+\\.[A-Z]\\w+");
    private static final Pattern VERSION = Pattern.compile("<([\\w.-]+\\.version)>(.*)</");

    /** A condition, an ordering or a factory with an unknown class name would be ignored silently. */
    @Test
    void everyClassThatIsReferencedByNameExists() throws IOException {
        Set<String> names = new TreeSet<>();
        try (Stream<Path> files = Files.walk(Path.of("target/generated-shared/main"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                CLASS_NAME.matcher(Files.readString(file)).results().forEach(name -> names.add(name.group()));
            }
        }
        names.remove("org.springframework.jdbc.datasource.Abstract"); // A prefix of several names.
        assertThat(names)
                .filteredOn(name -> ClassLoader.getSystemResource(name.replace('.', '/') + ".class") == null)
                .containsExactly(
                        "org.springframework.modulith.events.ResubmissionOptions",
                        "org.springframework.resilience.annotation.Retryable");
    }

    @Test
    void repeatedVersionsMatchTheRootPom() throws IOException {
        Map<String, String> repeated = versions(Path.of("pom.xml"));
        repeated.putAll(versions(Repository.path("libraries/boot3/pom.xml")));
        repeated.keySet().removeIf(name -> name.startsWith("boot3."));
        assertThat(versions(Repository.path("pom.xml"))).containsAllEntriesOf(repeated);
    }

    private static Map<String, String> versions(Path pom) throws IOException {
        Map<String, String> versions = new HashMap<>();
        VERSION.matcher(Files.readString(pom)).results().forEach(found -> versions.put(found.group(1), found.group(2)));
        return versions;
    }

    @Test
    void rejectsOldJacksonAnnotations() {
        assertThatThrownBy(() ->
                        SpringBootVersionCheck.checkBoot3Libraries(new FilteredClassLoader(JsonSerializeAs.class)))
                .hasMessageContaining("jackson-annotations 2.21");
    }

    @Test
    void rejectsAParticipantWithAnEventPublicationRegistry() {
        Class<?>[] sdk = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> name.startsWith("io.assent."))
                .map(name -> ClassUtils.resolveClassName(name, null))
                .toArray(Class<?>[]::new);
        new WebApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(sdk))
                .withPropertyValues("assent.coordinators=http://127.0.0.1:1", "assent.participant.id=shop")
                .withBean(EventPublicationRegistry.class, () -> Mockito.mock(EventPublicationRegistry.class))
                .run(context -> assertThat(context).getFailure().hasMessageContaining("Spring Modulith 1"));
    }
}
