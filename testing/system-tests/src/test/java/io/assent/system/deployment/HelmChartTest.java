package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.marcnuri.helm.Helm;
import com.marcnuri.helm.LintResult;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.Repository;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests the manifests that the Helm chart renders. Helm runs as a library, without a Kubernetes cluster. */
@EnabledOnOs(
        value = OS.LINUX,
        architectures = "amd64",
        disabledReason = "skipped: Helm is here for Linux on amd64 only")
@SystemTest
@Tag(FullTierPart.PAGES)
class HelmChartTest {

    private static final List<String> REQUIRED_VALUES = List.of(
            "image.repository=registry/assent",
            "secret=0123456789abcdef0123456789abcdef",
            "allowedHosts[0]=*.shop.svc",
            "raft.open=true");

    private static List<String> requiredValuesWith(String... more) {
        return Stream.concat(REQUIRED_VALUES.stream(), Stream.of(more)).toList();
    }

    @Test
    void chartPassesStrictLint() {
        LintResult result = new Helm(RenderedChart.CHART).lint().strict().call();

        assertThat(result.isFailed())
                .as(String.join("\n", result.getMessages()))
                .isFalse();
    }

    @Test
    void chartSetsOnlyDocumentedProperties() throws IOException {
        String manual = Files.readString(Repository.path("docs/reference/configuration.md"));

        List<String> arguments = RenderedChart.withSet(requiredValuesWith("settings.assent\\.log\\.retention=48h"))
                .arguments();

        assertThat(arguments).contains("--assent.log.retention=48h");
        assertThat(arguments)
                .filteredOn(argument -> argument.startsWith("--assent."))
                .allSatisfy(argument -> assertThat(manual)
                        .contains("| `" + argument.substring(2).replaceFirst("[=\\[].*", "") + "` |"));
    }

    @Test
    void coordinatorsAddressEachOtherThroughTheHeadlessService() {
        RenderedChart chart = RenderedChart.withSet(requiredValuesWith("nodes=5"));
        JsonNode statefulSet = chart.statefulSet();

        assertThat(statefulSet.at("/spec/replicas").asInt()).isEqualTo(5);
        assertThat(statefulSet.at("/spec/serviceName").asString()).isEqualTo("tx-nodes");
        assertThat(chart.documents()).anySatisfy(document -> {
            assertThat(document.at("/metadata/name").asString()).isEqualTo("tx-nodes");
            assertThat(document.at("/spec/clusterIP").asString()).isEqualTo("None");
            assertThat(document.at("/spec/publishNotReadyAddresses").asBoolean())
                    .isTrue();
        });
        assertThat(chart.arguments())
                .contains(
                        "--assent.node.id=tx-0",
                        "--assent.cluster.replicas=5",
                        "--assent.cluster.nodes[4].id=tx-4",
                        "--assent.cluster.nodes[4].url=http://tx-4.tx-nodes.shop.svc.cluster.local:8080",
                        "--assent.cluster.nodes[4].raft=tx-4.tx-nodes.shop.svc.cluster.local:9080")
                .noneMatch(argument -> argument.contains("nodes[5]"));
    }

    @Test
    void everyLabelSelectorEqualsTheLabelsOfTheCoordinatorPods() {
        RenderedChart chart = RenderedChart.withSet(REQUIRED_VALUES);
        JsonNode labels = chart.statefulSet().at("/spec/template/metadata/labels");

        List<JsonNode> selectors = new ArrayList<>();
        for (JsonNode document : chart.documents()) {
            selectors.addAll(document.findValues("matchLabels"));
            if (document.path("kind").asString().equals("Service")) {
                selectors.add(document.at("/spec/selector"));
            }
        }
        assertThat(labels.size()).isPositive();
        assertThat(selectors).hasSizeGreaterThan(5).containsOnly(labels);
    }

    /** Only an eviction respects the disruption budget, so the StatefulSet controller must not replace pods itself. */
    @Test
    void podsAreUpdatedOnlyOnDeleteAndTheDisruptionBudgetAllowsOneUnavailablePod() {
        RenderedChart chart = RenderedChart.withSet(REQUIRED_VALUES);
        JsonNode spec = chart.statefulSet().path("spec");

        assertThat(spec.at("/updateStrategy/type").asString("")).isEqualTo("OnDelete");
        assertThat(spec.at("/updateStrategy/rollingUpdate").isNull())
                .as("an explicit null removes the default from an existing release")
                .isTrue();
        assertThat(spec.path("podManagementPolicy").asString())
                .as("immutable in an existing release")
                .isEqualTo("Parallel");
        assertThat(chart.ofKind("PodDisruptionBudget")
                        .getFirst()
                        .at("/spec/maxUnavailable")
                        .asInt())
                .isOne();
    }

    @ParameterizedTest
    @CsvSource({"raft.certificate=nodes, 5", "raft.certificate=, 4"})
    void everyMountHasItsVolume(String raft, int count) {
        JsonNode statefulSet = RenderedChart.withSet(requiredValuesWith(raft)).statefulSet();
        List<String> volumes = Stream.of("/spec/template/spec/volumes", "/spec/volumeClaimTemplates")
                .flatMap(path -> statefulSet.at(path).valueStream())
                .map(volume ->
                        volume.path("name").asString(volume.at("/metadata/name").asString("")))
                .toList();

        assertThat(statefulSet
                        .at("/spec/template/spec/containers/0/volumeMounts")
                        .valueStream())
                .extracting(mount -> mount.path("name").asString())
                .hasSize(count)
                .containsExactlyInAnyOrderElementsOf(volumes);
    }

    @ParameterizedTest
    @CsvSource({
        "image.repository=, Set image.repository",
        "secret=, Set existingSecret",
        "secret=short, at least 32 characters",
        "allowedHosts=null, Set allowedHosts",
        "raft.open=false, Set raft.certificate",
        "updateStrategy=Recreate, RollingUpdate",
        "nodes=0, nodes",
        "initialNodes=many, integer",
        "runAsUser=0, runAsUser must be a positive number or auto",
        "runAsUser=nobody, runAsUser must be a positive number or auto",
        "podLabels.app\\.kubernetes\\.io/name=other, Remove app.kubernetes.io/name from podLabels",
        "podAnnotations.prometheus.io/scrape=true, escape the dots",
        "antiAffinity=never, preferred"
    })
    void renderingFailsIfAValueIsMissingOrInvalid(String value, String message) {
        String name = value.replaceFirst("=.*", "");
        List<String> values = Stream.concat(
                        REQUIRED_VALUES.stream().filter(required -> !required.startsWith(name)), Stream.of(value))
                .toList();

        assertThatThrownBy(() -> RenderedChart.withSet(values)).hasMessageContaining(message);
    }
}
