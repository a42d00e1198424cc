package io.assent.coordinator.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.FullTierPart;
import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.ConfigurationPropertiesScan;
import org.springframework.boot.env.PropertiesPropertySourceLoader;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.FileSystemResource;
import org.springframework.mock.env.MockEnvironment;

/**
 * Tests the checks of names and values in a context that has only the coordinator's property records. Keys in upper case
 * are environment variables.
 */
@Tag(FullTierPart.PAGES)
class ConfigurationCheckTest {

    private static final String SECRET = "0123456789abcdef0123456789abcdef";

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({
        "assent.node.join, assent.cluster.join",
        "assent.cluster.jion, assent.cluster.join",
        "assent.log.retension, assent.log.retention",
        "assent.security.secrets-file, assent.security.secret-file",
        "assent.security.participant-host.stock, assent.security.participant-hosts",
        "assent.security.clients[2].participant, assent.security.clients[0].participants",
        "assent.security.jwt.audiense, assent.security.jwt.audience",
        "assent.node.data.dir, assent.node.data-dir",
        "assent.cluster.node[0].id, assent.cluster.nodes",
        "ASSENT_NODE_JOIN, assent.cluster.join",
        "ASSENT_SECURITY_SECRETS_FILE, assent.security.secret-file"
    })
    void refusesANearMissAndSuggestsTheProperty(String key, String intended) {
        assertThat(refusal(key + "=" + SECRET))
                .contains("The property " + key + " in ", "Did you mean " + intended + "?")
                .doesNotContain(SECRET);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "assent.node.rack=",
                "assent.secret=",
                "assent.security=",
                "assent.security.shared-secret=",
                "assent.security.secret:",
                "assent.security.secret",
                "ASSENT_SECURITY_SHARED_SECRET="
            })
    void refusesAnyOtherUnknownKeyWithoutPrintingItsValue(String start) {
        assertThat(refusal(start + SECRET)).contains("is unknown").doesNotContain(SECRET.substring(0, 8));
    }

    @Test
    void refusesAMisspelledKeyButNotAVariableBesideTheIntendedProperty() {
        assertThat(refusal("assent.log.retension=1h", "assent.log.retention=1h"))
                .contains("is unknown");
        assertThat(refusal("ASSENT_LOG_RETENSION=1h", "assent.log.retention=1h"))
                .isEmpty();
    }

    @Test
    void refusesAVariableInAFileWhereItHasNoEffect() {
        assertThat(refusal(new MapPropertySource("file", Map.of("ASSENT_SECURITY_SECRET", SECRET))))
                .contains("Did you mean assent.security.secret?");
    }

    @Test
    void acceptsRelaxedNamesEntriesPlaceholdersAndTheVariablesOfOtherPrograms() {
        assertThat(nameRefusal(
                        "ASSENT_NODE_DATA_DIR",
                        "ASSENT_RAFT_SSLBUNDLE",
                        "ASSENT_CLUSTER_NODES_2_ID",
                        "ASSENT_SECURITY_CLIENTS_1_SECRETFILE",
                        "ASSENT_SECURITY_CLIENTS_1_ROLES_1",
                        "ASSENT_SECURITY_PARTICIPANTHOSTS_STOCK",
                        "ASSENT_SECURITY_CLIENT_SECRET_FILE",
                        "assent.cluster.maxHeld",
                        "assent.cluster.max_forwarded",
                        "assent.cluster.nodes.1.url",
                        "assent.delivery.allowed-hosts[3]",
                        "assent.raft.space=",
                        "assent.security.jwt.roles.on-call",
                        "assent.security.jwt.roles[a/b]",
                        "assent.security.participant-hosts.bank.a[1]",
                        "assent.security.clients[0].secret=${ASSENT_NODE_SECRET}${assent.suffix:}",
                        "assent.suffix",
                        "ASSENT_NODE_SECRET",
                        "ASSENT_NODE_RACK",
                        "ASSENT_DB_SECRET",
                        "ASSENT_SECRET",
                        "ASSENT_SECRET_FILE",
                        "ASSENT_NODE_PORT",
                        "ASSENT_PORT_8080_TCP_ADDR",
                        "ASSENT_SECURITY_SERVICE_HOST",
                        "assent.test.crash-points"))
                .isEmpty();
    }

    @Test
    void acceptsEveryDocumentedOrReleasedPropertyAsAKeyAndAsAVariable() throws IOException {
        StringBuilder text = new StringBuilder(Files.readString(Repository.path("docs/reference/configuration.md")));
        try (Stream<Path> files = Files.list(Repository.path("testing/system-tests/src/test/resources/released"))) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".txt")).toList()) {
                text.append(Files.readString(file));
            }
        }
        String[] names = Pattern.compile("(?m)^(?:setting |\\| `)(assent[.a-z-]+)")
                .matcher(text)
                .results()
                .map(found -> found.group(1))
                .distinct()
                .flatMap(name -> Stream.of(name, variable(name.replace("-", "")), variable(name.replace('-', '_'))))
                .toArray(String[]::new);

        assertThat(names).contains("assent.security.ssl-bundle", "ASSENT_NODE_DATA_DIR");
        assertThat(nameRefusal(names)).isEmpty();
    }

    @Test
    void checksACompositeSourceWithAPartThatCannotListItsKeys() {
        CompositePropertySource composite = new CompositePropertySource("server");
        composite.addPropertySource(new PropertySource.StubPropertySource("vault"));
        composite.addPropertySource(new MapPropertySource("git", Map.of("assent.node.rack", "a")));

        assertThat(refusal(composite)).contains("assent.node.rack in git is unknown");
    }

    @ParameterizedTest
    @CsvSource({
        "UTF-8, assent.security.two-person=false, ''",
        "UTF-8, assent.security.two-persons=true, is unknown",
        "UTF-8, #assent.security.open=true, without a byte order mark",
        "UTF-16LE, assent.security.two-person=true, Save the file as UTF-8"
    })
    void refusesAFileWithAByteOrderMarkOnlyIfItIsMisread(Charset charset, String line, String expected)
            throws IOException {
        Path file = Files.writeString(directory.resolve("a.properties"), "\uFEFF" + line + "\r\n", charset);

        String refusal = refusal(new PropertiesPropertySourceLoader()
                .load("file", new FileSystemResource(file))
                .getFirst());

        assertThat(refusal).contains(expected);
        assertThat(refusal.isEmpty()).isEqualTo(expected.isEmpty());
    }

    @Test
    void refusesAnEmptyDataDirectory() {
        assertThat(refusal("assent.node.data-dir=")).contains("data-dir is empty");
    }

    @ParameterizedTest
    @ValueSource(strings = {"~/data", "\"/data\"", "'/data'", "/data ", "$HOME/data", "/data/$(POD)", "/data # SSD"})
    void refusesANewDataDirectoryWithShellSyntax(String path) {
        assertThat(refusal("assent.node.data-dir=" + path)).contains("would start without its data");
    }

    @Test
    void acceptsAnOddDataDirectoryThatExistsAndAnOrdinaryOneThatDoesNot() throws IOException {
        assertThat(refusal("assent.node.data-dir=" + Files.createDirectory(directory.resolve("$data"))))
                .isEmpty();
        assertThat(refusal("assent.node.data-dir=" + directory.resolve("Ann's new data~1")))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "assent.log.retention=9000, assent.log.retention is 9000, 'ms, s, m, h or d'",
        "ASSENT_CLUSTER_HOLD=${HOLD:30}, assent.cluster.hold is 30, 'ms, s, m, h or d'",
        "assent.raft.space.low=5, assent.raft.space.low is 5, 'B, KB, MB or GB'"
    })
    void refusesADurationOrASizeWithoutAUnit(String setting, String description, String units) {
        assertThat(refusal(setting)).contains(description, units);
    }

    @Test
    void refusesANumberFromYamlWithoutAUnit() {
        assertThat(refusal(new MapPropertySource("yaml", Map.of("assent.log.retention", 9000))))
                .contains("has no unit");
    }

    @Test
    void acceptsZeroAndAnOverriddenValueWithoutAUnit() {
        assertThat(refusal("assent.raft.space.ballast=0", "assent.cluster.hold=3s", "ASSENT_CLUSTER_HOLD=3"))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "assent.security.secret",
                "assent.security.clients[0].secret",
                "assent.security.participant-hosts.stock",
                "assent.delivery.allowed-hosts",
                "assent.node.data-dir"
            })
    void refusesAnUnresolvedPlaceholderWithoutPrintingTheValue(String key) {
        assertThat(refusal(key + "=" + SECRET + "${MISSING}"))
                .contains(key + " has a placeholder that cannot be resolved")
                .doesNotContain(SECRET, "MISSING");
    }

    @Test
    void acceptsAnEscapedPlaceholder() {
        assertThat(refusal("assent.security.secret=" + SECRET + "\\${literal}")).isEmpty();
    }

    private static String variable(String name) {
        return name.replace('.', '_').toUpperCase(Locale.ROOT);
    }

    private static String refusal(String... settings) {
        return refusal(sources(settings));
    }

    /** Returns the reason why the properties cannot be bound, or an empty string. */
    private static String refusal(PropertySource<?>... sources) {
        return refusal(_ -> {}, sources);
    }

    /** Checks only the names, so that a key needs no valid value. */
    private static String nameRefusal(String... settings) {
        return refusal(
                context -> context.addBeanFactoryPostProcessor(beans -> Stream.of(beans.getBeanDefinitionNames())
                        .forEach(name -> beans.getBeanDefinition(name).setLazyInit(true))),
                sources(settings));
    }

    private static String refusal(Consumer<GenericApplicationContext> customizer, PropertySource<?>... sources) {
        MockEnvironment environment = new MockEnvironment();
        Stream.of(sources).forEach(environment.getPropertySources()::addLast);
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
            context.setEnvironment(environment);
            context.register(PropertyRecords.class);
            ConfigurationCheck.register(context);
            customizer.accept(context);
            context.refresh();
            return "";
        } catch (RuntimeException e) {
            return String.valueOf(NestedExceptionUtils.getMostSpecificCause(e).getMessage());
        }
    }

    private static PropertySource<?>[] sources(String... settings) {
        Map<String, Object> keys = new HashMap<>();
        Map<String, Object> variables = new HashMap<>();
        for (String setting : settings) {
            String[] parts = (setting + "=value").split("=", -1);
            (setting.startsWith("ASSENT") ? variables : keys).put(parts[0], parts[1]);
        }
        return new PropertySource<?>[] {
            new MapPropertySource("file", keys), new SystemEnvironmentPropertySource("systemEnvironment", variables)
        };
    }

    @ConfigurationPropertiesScan("io.assent.coordinator")
    static class PropertyRecords {}
}
