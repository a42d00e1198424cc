package io.assent.system.documentation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Verifies that the configuration page matches the property metadata that the compiler generates. A property without a
 * description fails the test. {@code -Dassent.docs=write} regenerates the page.
 */
class ConfigurationPageTest {

    private static final Path PAGE = Path.of("..", "docs", "reference", "configuration.md");
    private static final String METADATA = "target/classes/META-INF/spring-configuration-metadata.json";

    private record ConfigurationProperty(String name, String type, String defaultValue, String description) {

        static ConfigurationProperty of(JsonNode property) {
            JsonNode value = property.path("defaultValue");
            return new ConfigurationProperty(
                    property.path("name").asString(),
                    simpleTypeName(property.path("type").asString()),
                    value.isMissingNode() ? "" : value.isString() ? value.asString() : value.toString(),
                    property.path("description").asString(""));
        }

        private static String simpleTypeName(String type) {
            return type.replaceAll("[A-Za-z0-9_]+[.$]", "");
        }

        String row() {
            String shown = defaultValue.isEmpty() ? "" : "`" + defaultValue + "`";
            return "| `" + name + "` | " + cell(type) + " | " + cell(shown) + " | " + cell(description) + " |";
        }

        private static String cell(String text) {
            return text.replace("|", "\\|").replace("<", "&lt;");
        }
    }

    @Test
    void pageListsEveryPropertyWithItsMetadata() throws IOException {
        List<String> lines = new ArrayList<>(List.of(
                "# Settings",
                "",
                "Written by `ConfigurationPageTest` from the code; `-Dassent.docs=write` writes it anew. Each is a property of"
                        + " Spring Boot: a file, an argument",
                "(`--assent.node.id=n1`) or a variable of the environment (`ASSENT_NODE_ID`) sets it. A value out of its"
                        + " range keeps the process from starting, and is named."));
        addSection(lines, "A coordinator", Path.of("..", "coordinator", METADATA));
        addSection(lines, "A service with the SDK", Path.of("..", "participant-sdk", METADATA));
        String page = String.join("\n", lines) + "\n";
        if ("write".equals(System.getProperty("assent.docs"))) {
            Files.writeString(PAGE, page);
        }
        assertThat(Files.readString(PAGE)).isEqualTo(page);
    }

    private static void addSection(List<String> lines, String title, Path metadata) throws IOException {
        JsonNode all = JsonMapper.builder().build().readTree(Files.readString(metadata));
        List<ConfigurationProperty> properties = all.path("properties")
                .valueStream()
                .map(ConfigurationProperty::of)
                .filter(property -> property.name().matches("(.*\\.)?assent\\..*"))
                .sorted(Comparator.comparing(ConfigurationProperty::name))
                .toList();
        assertThat(properties)
                .isNotEmpty()
                .allSatisfy(property ->
                        assertThat(property.description()).as(property.name()).isNotBlank());
        lines.addAll(List.of("", "## " + title, "", "| setting | type | default | what it does |"));
        lines.add("| --- | --- | --- | --- |");
        properties.forEach(property -> lines.add(property.row()));
    }
}
