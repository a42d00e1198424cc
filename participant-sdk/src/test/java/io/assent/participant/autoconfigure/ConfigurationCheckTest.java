package io.assent.participant.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.protocol.FullTierPart;
import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests the checks of the SDK's properties in applications that have no auto-configuration. */
@Tag(FullTierPart.PAGES)
@ExtendWith(OutputCaptureExtension.class)
class ConfigurationCheckTest {

    private static final String COORDINATORS = "assent.coordinators=http://127.0.0.1:1";
    private static final String SECRET = "0123456789abcdef0123456789abcdef";

    @ParameterizedTest
    @CsvSource({
        "assent.coordinator, assent.coordinators",
        "assent.security.require-signatures, assent.security.require-signature",
        "assent.propagation.host, assent.propagation.hosts",
        "assent.participant.databases.stock.table-shema, assent.participant.databases.stock.table-schema"
    })
    void refusesAnUnknownKeyEvenIfTheSdkIsInactive(String key, String intended) {
        assertThatThrownBy(() -> start(Unbound.class, key + "=" + SECRET))
                .hasMessageContainingAll(key + " in commandLineArgs is unknown", "Did you mean " + intended + "?")
                .hasMessageNotContaining(SECRET);
    }

    @Test
    void acceptsEveryDocumentedPropertyOfTheSdkAndTheCoordinator() throws IOException {
        List<String> settings = Pattern.compile("(?m)^\\| `(assent[.a-z-]+)")
                .matcher(Files.readString(Repository.path("docs/reference/configuration.md")))
                .results()
                .map(found -> found.group(1) + "=true")
                .distinct()
                .toList();

        assertThat(settings).contains("assent.cache.names=true", "assent.node.id=true");
        start(Unbound.class, settings.toArray(String[]::new));
    }

    @Test
    void ignoresTheKeysOfADisabledSdkAndValuesThatAreNotBound() {
        start(Unbound.class, "assent.enabled=false", "assent.unknown=1");
        start(Unbound.class, "assent.security.secret=${MISSING}");
    }

    @Test
    void refusesADurationWithoutAUnit() {
        assertThatThrownBy(() -> start(Bound.class, COORDINATORS, "assent.initiator.timeout=300"))
                .rootCause()
                .hasMessageContaining("assent.initiator.timeout is 300, which has no unit");
    }

    @Test
    void refusesANewFileRootWithATrailingBlank() {
        assertThatThrownBy(() -> start(Bound.class, COORDINATORS, "assent.files.root=files "))
                .rootCause()
                .hasMessageContaining("assent.files.root is \"files \", which does not exist");
    }

    @Test
    void reportsAnUnresolvedPlaceholderWithoutLoggingTheValue(CapturedOutput output) {
        assertThatThrownBy(() -> start(Bound.class, COORDINATORS, "assent.security.secret=" + SECRET + "${MISSING}"))
                .rootCause()
                .hasMessageContaining("assent.security.secret has a placeholder");

        assertThat(output).contains("Action:", "Set the variable").doesNotContain(SECRET);
    }

    private static void start(Class<?> source, String... settings) {
        SpringApplication application = new SpringApplication(source);
        application.setWebApplicationType(WebApplicationType.NONE);
        application.setDefaultProperties(Map.of("assent.files.root", "files"));
        application
                .run(Stream.of(settings).map(setting -> "--" + setting).toArray(String[]::new))
                .close();
    }

    static class Unbound {}

    @EnableConfigurationProperties({InitiatorProperties.class, FileProperties.class})
    static class Bound {}
}
