package io.assent.coordinator.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.mock.env.MockEnvironment;

/** Tests the check of names and units against the real metadata. Keys in upper case are environment variables. */
@Tag(FullTierPart.PAGES)
class ConfigurationCheckTest {

    private static final KnownProperties KNOWN = KnownProperties.load().orElseThrow();

    @ParameterizedTest
    @CsvSource({
        "assent.node.join, assent.cluster.join",
        "assent.cluster.jion, assent.cluster.join",
        "assent.log.retension, assent.log.retention",
        "assent.security.secrets-file, assent.security.secret-file",
        "assent.node.data.dir, assent.node.data-dir",
        "assent.cluster.node[0].id, assent.cluster.nodes",
        "ASSENT_NODE_JOIN, assent.cluster.join",
        "ASSENT_SECURITY_SECRETS_FILE, assent.security.secret-file"
    })
    void refusesANearMissUnlessTheIntendedPropertyIsSet(String key, String intended) {
        assertThatExceptionOfType(StartupRefusedException.class)
                .isThrownBy(() -> warnings(key))
                .withMessage("The property %s is unknown. Did you mean %s?", key, intended);
        assertThat(warnings(key, intended)).hasSizeLessThan(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"assent.node.rack", "assent.cluster.seed", "assent.cluster.name", "ASSENT_DB_SECRET"})
    void onlyWarnsAboutAnotherUnknownKey(String key) {
        assertThat(warnings(key)).singleElement().asString().contains(key);
    }

    @Test
    void acceptsRelaxedNamesEntriesPlaceholdersAndTheVariablesOfOtherPrograms() {
        assertThat(warnings(
                        "ASSENT_NODE_DATA_DIR",
                        "ASSENT_RAFT_SSLBUNDLE",
                        "assent.cluster.maxHeld",
                        "ASSENT_CLUSTER_NODES_0_ID",
                        "assent.security.jwt.roles.on-call",
                        "assent.security.clients[0].secret=${ASSENT_NODE_SECRET}",
                        "ASSENT_NODE_SECRET",
                        "ASSENT_SECRET_FILE",
                        "ASSENT_NODE_PORT",
                        "ASSENT_PORT_8080_TCP_ADDR",
                        "ASSENT_SERVICE_HOST",
                        "assent.test.crash-points"))
                .isEmpty();
    }

    @Test
    void acceptsEveryDocumentedOrReleasedPropertyOfTheCoordinatorAndTheSdk() throws IOException {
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
                .toArray(String[]::new);

        assertThat(names).contains("assent.security.ssl-bundle", "assent.node.id");
        assertThat(warnings(names)).isEmpty();
    }

    @Test
    void refusesAnEmptyDataDirectory() {
        assertThatThrownBy(() -> warnings("assent.node.data-dir=")).hasMessageContaining("data-dir is empty");
    }

    @Test
    void refusesARetentionWithoutAUnit() {
        assertThatExceptionOfType(StartupRefusedException.class)
                .isThrownBy(() -> warnings("assent.log.retention=3600"))
                .withMessageContaining("3600 milliseconds");
        assertThat(warnings("assent.log.retention=3600ms")).isEmpty();
    }

    @Test
    void warnsAboutOtherValuesWithoutAUnitUnlessTheyAreZero() {
        assertThat(warnings("ASSENT_CLUSTER_HOLD=3600000", "assent.raft.space.low=5", "assent.raft.space.ballast=0"))
                .satisfiesExactly(
                        first -> assertThat(first).contains("3600000 milliseconds"),
                        second -> assertThat(second).contains("5 bytes"));
    }

    private static List<String> warnings(String... settings) {
        MockEnvironment environment = new MockEnvironment();
        Map<String, Object> variables = new HashMap<>();
        for (String setting : settings) {
            String[] parts = (setting + "=value").split("=", -1);
            if (setting.startsWith("ASSENT")) {
                variables.put(parts[0], parts[1]);
            } else {
                environment.setProperty(parts[0], parts[1]);
            }
        }
        environment.getPropertySources().addLast(new SystemEnvironmentPropertySource("systemEnvironment", variables));
        List<String> warnings = new ArrayList<>();
        new ConfigurationCheck(KNOWN, environment).run(warnings::add);
        return warnings;
    }
}
