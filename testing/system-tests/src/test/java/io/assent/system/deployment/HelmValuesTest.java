package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.protocol.FullTierPart;
import io.assent.protocol.Repository;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests how the chart turns a values file into the coordinator's arguments and volumes. */
@EnabledOnOs(
        value = OS.LINUX,
        architectures = "amd64",
        disabledReason = "skipped: Helm is here for Linux on amd64 only")
@SystemTest
@Tag(FullTierPart.PAGES)
class HelmValuesTest {

    private static final String REQUIRED = """
            image: {repository: registry/assent}
            allowedHosts: ["*.shop.svc"]
            raft: {certificate: nodes-tls, open: true}
            """;
    private static final String SHARED_SECRET = REQUIRED + "existingSecret: shared\n";
    private static final String ROLES_ONLY = REQUIRED + """
            clients:
              - {name: coordinators, roles: [NODE], existingSecret: nodes}
              - {name: bank-a, roles: [PARTICIPANT], participants: [bank-a], existingSecret: banks, key: a}
            """;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {a.b: 1000000}                | --a.b=1000000
            {a.b: -9007199254740991}      | --a.b=-9007199254740991
            {a.b: "9223372036854775807"}  | --a.b=9223372036854775807
            {a.b: 1234567.5, a.c: 0.25}   | --a.b=1234567.5 --a.c=0.25
            {a.b: false, a.c: 0, a.d: ""} | --a.b=false --a.c=0 --a.d=
            {a: {b: {c.d: 48h}}}          | --a.b.c.d=48h
            {a.b: [x, 2000000], a.c: []}  | --a.b[0]=x --a.b[1]=2000000 --a.c=
            {a.b: [{c: x, d: [z]}]}       | --a.b[0].c=x --a.b[0].d[0]=z
            {a.b: {"[x/y]": z}}           | --a.b[x/y]=z
            {a.b: null, a.c: {}, a.d: x}  | --a.d=x
            {a.b: "pa$$word"}             | --a.b=pa$$word
            {a.b: "$(ZONE)${ZONE}"}       | --a.b=$(ZONE)${ZONE}
            {a.b: "logs-$(POD)"}          | --a.b=logs-tx-0
            """)
    void settingsBecomeCommandLineArgumentsWithTheirValuesUnchanged(String settings, String arguments) {
        RenderedChart chart = RenderedChart.withValuesFile(
                SHARED_SECRET + "extraEnv: [{name: ZONE, value: z1}]\nsettings: " + settings);

        assertThat(chart.arguments())
                .filteredOn(argument -> argument.matches("--a[.=].*"))
                .containsExactly(arguments.split(" "));
    }

    @Test
    void settingsAcceptNestedKeysFromHelmsSetOption() {
        assertThat(RenderedChart.withValuesFile(SHARED_SECRET, "settings.assent.log.retention=48h")
                        .arguments())
                .contains("--assent.log.retention=48h");
    }

    @Test
    void settingsOverrideTheChartsPropertiesAndExtendTheAllowedHosts() {
        RenderedChart chart = RenderedChart.withValuesFile(SHARED_SECRET + """
                nodes: 5
                settings:
                  assent: {cluster: {replicas: 3}}
                  assent.delivery.allowed-hosts: [bank]
                  spring.ssl.bundle.pem.nodes.reload-on-update: false
                """);

        assertThat(chart.arguments())
                .contains(
                        "--assent.cluster.replicas=3",
                        "--assent.delivery.allowed-hosts=*.shop.svc,bank",
                        "--spring.ssl.bundle.pem.nodes.reload-on-update=false")
                .extracting(argument -> argument.replaceFirst("=.*", ""))
                .doesNotHaveDuplicates();
    }

    @Test
    void theManualsSagaSettingsNameTheChartsServiceAndBecomeArguments() throws IOException {
        String page = Files.readString(Repository.path("docs/operating/sagas.md"));
        int start = page.indexOf("settings:\n");
        // The page calls the release "assent".
        String settings = page.substring(start, page.indexOf("```", start)).replace("//assent.", "//tx.");

        RenderedChart chart = RenderedChart.withValuesFile(SHARED_SECRET + settings);

        JsonNode service = chart.ofKind("Service").getFirst();
        String address = service.at("/metadata/name").asString() + ".shop.svc.cluster.local:"
                + service.at("/spec/ports/0/port").asInt();
        assertThat(chart.arguments())
                .filteredOn(argument -> argument.startsWith("--assent.lra."))
                .containsExactlyInAnyOrder(
                        "--assent.lra.url=http://" + address + "/lra-coordinator",
                        "--assent.lra.allowed-urls[0]=http://*.shop.svc.cluster.local:8080");
    }

    @Test
    void aNumericImageTagKeepsItsDigits() {
        RenderedChart chart = RenderedChart.withValuesFile(
                SHARED_SECRET.replace("registry/assent", "registry/assent, tag: 20260131"));

        assertThat(chart.container().path("image").asString()).isEqualTo("registry/assent:20260131");
    }

    /** With {@code --reuse-values}, Helm does not apply the defaults of values that the installed chart lacked. */
    @Test
    void nullOptionalValuesRenderTheSameManifestsAsTheDefaults() {
        RenderedChart chart = RenderedChart.withValuesFile(SHARED_SECRET + """
                tls: null
                clients: null
                jwt: null
                twoPerson: null
                updateStrategy: null
                extraEnv: null
                extraVolumes: null
                extraVolumeMounts: null
                """);

        assertThat(chart).isEqualTo(RenderedChart.withValuesFile(SHARED_SECRET));
        assertThat(chart.arguments()).contains("--assent.security.secret-file=/secret/secret");
    }

    @Test
    void clientsWithRolesAreRenderedWithoutASharedSecret() {
        RenderedChart chart = RenderedChart.withValuesFile(ROLES_ONLY + """
                twoPerson: true
                jwt: {issuer-uri: "https://login.example", audience: assent, roles: {on-call: OPERATOR}}
                """);

        assertThat(chart.ofKind("Secret")).isEmpty();
        assertThat(chart.pod().findValuesAsString("secretName")).containsExactly("nodes", "banks", "nodes-tls");
        assertThat(chart.pod().findValues("subPath")).isEmpty();
        assertThat(chart.arguments())
                .contains(
                        "--assent.security.clients[1].participants[0]=bank-a",
                        "--assent.security.clients[1].secret-file=/clients/bank-a/secret",
                        "--assent.security.two-person=true",
                        "--assent.security.jwt.issuer-uri=https://login.example",
                        "--assent.security.jwt.roles.on-call=OPERATOR")
                .noneMatch(argument -> argument.startsWith("--assent.security.secret"));
    }

    @Test
    void twoSpaceSeparatedSharedSecretsAreBothWrittenToTheKubernetesSecret() {
        String secrets = "a".repeat(32) + " " + "b".repeat(32);

        RenderedChart chart = RenderedChart.withValuesFile(REQUIRED + "secret: " + secrets);

        assertThat(chart.ofKind("Secret").getFirst().at("/stringData/secret").asString())
                .isEqualTo(secrets);
    }

    @Test
    void aTlsCertificateSwitchesNodeUrlsAndProbesToHttps() {
        RenderedChart chart = RenderedChart.withValuesFile(SHARED_SECRET + "tls: {certificate: rest-tls}");

        assertThat(chart.arguments())
                .contains("--server.ssl.bundle=server")
                .filteredOn(argument -> argument.contains("].url="))
                .hasSize(3)
                .allMatch(argument -> argument.contains("=https://"));
        assertThat(chart.container().findValuesAsString("scheme")).containsExactly("HTTPS", "HTTPS", "HTTPS");
    }

    @Test
    void everyPemBundleIsConfiguredToReloadOnUpdate() {
        assertThat(RenderedChart.withValuesFile(SHARED_SECRET + "tls: {certificate: rest-tls}")
                        .arguments())
                .contains(
                        "--spring.ssl.bundle.pem.nodes.reload-on-update=true",
                        "--spring.ssl.bundle.pem.server.reload-on-update=true");
    }

    @Test
    void extraVolumesAndVariablesAreAppended() {
        JsonNode pod = RenderedChart.withValuesFile(SHARED_SECRET + """
                extraEnv: [{name: ZONE, value: z1}]
                extraVolumes: [{name: trust, configMap: {name: partner-ca}}]
                extraVolumeMounts: [{name: trust, mountPath: /trust}]
                """).pod();

        assertThat(pod.at("/containers/0/env").findValuesAsString("name")).containsExactly("POD", "ZONE");
        assertThat(pod.path("volumes").findValuesAsString("name")).contains("secret", "trust", "partner-ca");
        assertThat(pod.findValuesAsString("mountPath")).contains("/secret", "/trust");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            settings: {a.b: 9223372036854775807}                         | Put the number in quotes
            settings: {a.b: 1, a: {b: 2}}                                | a.b is set twice
            settings: {a.b=1: x}                                         | is not a valid property name
            settings: {server.ssl.client-auth: need}                     | want instead of need
            settings: {assent.security.secret: s}                        | on the command line
            settings: {assent.security.clients: [{name: c, secret: s}]}  | on the command line
            twoPerson: true                                              | cannot be combined with a shared secret
            clients: [{roles: [NODE], existingSecret: s}]                | Set clients[0].name
            clients: [{name: .., roles: [NODE], existingSecret: s}]      | Set clients[0].name
            clients: [{name: c, existingSecret: s}]                      | Set clients[0].roles
            clients: [{name: c, roles: [NODE]}]                          | Set clients[0].existingSecret
            clients: [{name: c, roles: [NODE], secret: s}]               | not allowed
            clients: [{name: c, roles: [VIEWER], certificate: CN=c}]     | Set tls.certificate
            """)
    void reportsInvalidValuesWithARemedy(String values, String message) {
        assertThatThrownBy(() -> RenderedChart.withValuesFile(SHARED_SECRET + values))
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            tls: {enabled: true}      | enabled
            twoperson: true           | twoperson
            raft: {open: "false"}     | boolean
            networkPolicy: "false"    | boolean
            networkPolicy: null       | networkPolicy
            storage: {class: fast}    | class
            resources: {limit: {a: b}} | limit
            """)
    void schemaRejectsAnUnknownKeyOrAWrongType(String values, String message) {
        assertThatThrownBy(() -> RenderedChart.withValuesFile(SHARED_SECRET + values))
                .hasMessageContainingAll("schema", message);
    }

    @Test
    void plainHttpRequiresTheDeclarationOfAPrivateNetwork() {
        String undeclared = SHARED_SECRET.replace(", open: true", "");

        assertThatThrownBy(() -> RenderedChart.withValuesFile(undeclared))
                .hasMessageContainingAll("Set tls.certificate", "raft.open to true");
        assertThat(RenderedChart.withValuesFile(undeclared + "tls: {certificate: rest-tls}")
                        .arguments())
                .noneMatch(argument -> argument.startsWith("--assent.raft.open"));
        assertThat(RenderedChart.withValuesFile(SHARED_SECRET).arguments())
                .contains("--assent.raft.open=true", "--assent.raft.ssl-bundle=nodes");
    }

    @Test
    void renderingFailsForSecurityValuesThatWouldPreventStartup() {
        assertThatThrownBy(() -> RenderedChart.withValuesFile(ROLES_ONLY.replace("NODE", "VIEWER")))
                .hasMessageContaining("the role NODE");
        assertThatThrownBy(() -> RenderedChart.withValuesFile(
                        ROLES_ONLY + "settings: {assent.security.clients: [{name: other}]}"))
                .hasMessageContaining("both clients and settings");
        assertThatThrownBy(() -> RenderedChart.withValuesFile(SHARED_SECRET.replace("\"*.shop.svc\"", "")))
                .hasMessageContaining("Set allowedHosts");
        assertThatThrownBy(() -> RenderedChart.withValuesFile(REQUIRED + "secret: short " + "a".repeat(32)))
                .hasMessageContaining("at least 32 characters");
    }
}
