package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.util.FileSystemUtils;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tests the Helm chart's manifests and upgrade checks when the number of nodes changes. */
@EnabledOnOs(
        value = OS.LINUX,
        architectures = "amd64",
        disabledReason = "skipped: Helm is here for Linux on amd64 only")
@SystemTest
class HelmScalingTest {

    private static final String VALUES = """
            image: {repository: registry/assent}
            allowedHosts: ["*.shop.svc"]
            raft: {certificate: nodes-tls, open: true}
            existingSecret: shared
            """;
    private static final String LOOKUP = "lookup \"apps/v1\" \"StatefulSet\" .Release.Namespace .Release.Name";

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"1, 3", "3, 5", "5, 3"})
    void changingTheNodeCountLeavesThePodTemplateUnchanged(int initial, int nodes) {
        RenderedChart created = RenderedChart.withValuesFile(VALUES, "nodes=" + initial);
        RenderedChart scaled = RenderedChart.withValuesFile(VALUES, "nodes=" + nodes, "initialNodes=" + initial);

        assertThat(scaled.statefulSet().at("/spec/replicas").asInt()).isEqualTo(nodes);
        assertThat(scaled.statefulSet().at("/spec/template"))
                .isEqualTo(created.statefulSet().at("/spec/template"));
        assertThat(created.joinFiles()).isEmpty();
        assertThat(scaled.joinFiles()).hasSize(nodes);
    }

    @Test
    void everyPodOfAScaledClusterJoinsThroughAnotherPod() {
        RenderedChart chart = RenderedChart.withValuesFile(
                VALUES + "settings: {spring.config.additional-location: /own/}", "nodes=3", "initialNodes=1");
        String join = "assent.cluster.join=http://tx-%d.tx-nodes.shop.svc.cluster.local:8080";

        assertThat(chart.joinFiles())
                .isEqualTo(Map.of(
                        "tx-0.properties", join.formatted(1),
                        "tx-1.properties", join.formatted(0),
                        "tx-2.properties", join.formatted(0)));
        assertThat(chart.pod().findValue("configMap").path("name"))
                .isEqualTo(chart.ofKind("ConfigMap").getFirst().at("/metadata/name"));
        assertThat(chart.arguments("tx-2"))
                .contains(
                        "--assent.node.url=http://tx-2.tx-nodes.shop.svc.cluster.local:8080",
                        "--assent.node.raft=tx-2.tx-nodes.shop.svc.cluster.local:9080",
                        "--assent.cluster.replicas=3",
                        "--spring.config.additional-location=optional:file:/join/tx-2.properties,/own/")
                .noneMatch(argument -> argument.contains("nodes[1]"));
    }

    @Test
    void enablingZonesReadsTheZoneFromThePodLabelAndSpreadsPodsOverZones() {
        RenderedChart chart = RenderedChart.withValuesFile(VALUES + "zones: true");

        assertThat(chart.container().at("/env/1/name").asString()).isEqualTo("ASSENT_NODE_ZONE");
        assertThat(chart.container().at("/env/1/valueFrom/fieldRef/fieldPath").asString())
                .isEqualTo("metadata.labels['topology.kubernetes.io/zone']");
        assertThat(chart.pod().at("/topologySpreadConstraints/0/topologyKey").asString())
                .isEqualTo("topology.kubernetes.io/zone");
    }

    @ParameterizedTest
    @CsvSource({
        "'', ScheduleAnyway, ''",
        "zoneSpread: null, ScheduleAnyway, ''",
        "zoneSpread: required, DoNotSchedule, Honor"
    })
    void unevenZonesBlockAPodOnlyIfTheSpreadIsRequired(String value, String action, String taintsPolicy) {
        JsonNode constraint = RenderedChart.withValuesFile(VALUES + "zones: true\n" + value)
                .pod()
                .at("/topologySpreadConstraints/0");

        assertThat(constraint.path("whenUnsatisfiable").asString()).isEqualTo(action);
        assertThat(constraint.path("nodeTaintsPolicy").asString("")).isEqualTo(taintsPolicy);
    }

    @Test
    void rejectsAnUnknownZoneSpread() {
        assertThatThrownBy(() -> RenderedChart.withValuesFile(VALUES, "zones=true", "zoneSpread=strict"))
                .hasMessageContaining("zoneSpread");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            false | 3 |     | nodes=3
            false | 0 |     | nodes=3
            false | 3 |     | nodes=5 initialNodes=3
            false | 5 | 3@7 | nodes=3 initialNodes=3
            true  | 3 |     | nodes=3
            """)
    void acceptsAnUpgradeThatKeepsInitialNodesAndRemovesOnlyDrainedNodes(
            boolean earlierChart, int pods, String permit, String values) throws IOException {
        JsonNode upgraded =
                upgrade(installed(earlierChart, pods, permit), values).statefulSet();

        assertThat(values).startsWith("nodes=" + upgraded.at("/spec/replicas").asInt());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            false | 3 |     | nodes=5                | Set initialNodes to 3
            false | 3 |     | nodes=5 initialNodes=5 | Set initialNodes to 3
            false | 1 |     | nodes=3                | Set initialNodes to 3
            false | 5 |     | nodes=3 initialNodes=3 | deploy/helm/scale-down shop tx 3
            false | 5 | 4@7 | nodes=3 initialNodes=3 | deploy/helm/scale-down shop tx 3
            false | 5 | 3@6 | nodes=3 initialNodes=3 | deploy/helm/scale-down shop tx 3
            true  | 3 |     | nodes=5 initialNodes=3 | First upgrade with nodes=3
            """)
    void rejectsAnUpgradeThatChangesInitialNodesOrScalesWithoutPreparation(
            boolean earlierChart, int pods, String permit, String values, String message) {
        assertThatThrownBy(() -> upgrade(installed(earlierChart, pods, permit), values))
                .hasMessageContaining(message);
    }

    /** Returns generation 7 of the StatefulSet of a cluster that was created with three nodes. */
    private static JsonNode installed(boolean earlierChart, int pods, String permit) {
        RenderedChart chart = RenderedChart.withValuesFile(VALUES);
        ObjectNode statefulSet = (ObjectNode) chart.statefulSet();
        statefulSet.withObject("/spec").put("replicas", pods);
        statefulSet.withObject("/metadata").put("generation", 7);
        if (permit != null) {
            statefulSet.withObject("/metadata/annotations").put("assent.io/scale-down", permit);
        }
        if (earlierChart) {
            statefulSet
                    .withArray("/spec/template/spec/containers/0/args")
                    .removeIf(argument -> argument.asString().matches("--assent\\.node\\.(url|raft)=.*"));
        }
        return statefulSet;
    }

    /** Renders a copy of the chart that takes the installed StatefulSet from a value instead of from Kubernetes. */
    private RenderedChart upgrade(JsonNode installed, String values) throws IOException {
        FileSystemUtils.copyRecursively(RenderedChart.CHART, directory);
        Path template = directory.resolve("templates/coordinators.yaml");
        assertThat(template).content().contains(LOOKUP);
        Files.writeString(
                template,
                Files.readString(template)
                        .replace(LOOKUP, ".Values.global.installed")
                        .replace(".Release.IsUpgrade", "true"));
        return RenderedChart.withValuesFile(
                directory, VALUES + "global:\n  installed: " + installed, values.split(" "));
    }
}
