package io.assent.system.deployment;

import static io.assent.system.deployment.BuiltRelease.VERSION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.contentOf;

import com.marcnuri.helm.Helm;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Command;
import io.assent.launcher.Jvm;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Repository;
import io.assent.system.Maven;
import io.assent.system.PlainHttp;
import io.assent.system.RequiredProgram;
import io.assent.system.ServerGroup;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringBootVersion;
import org.springframework.util.FileSystemUtils;

/**
 * Builds a release of the current commit, without uncommitted changes, and installs it in an empty home directory with
 * the commands of its manual. The services are in the resource directory {@code release}. Every file of Assent that they
 * use comes from the release. Their Java and Python libraries are those that this build has downloaded.
 */
@FullTierTest
@Tag(FullTierPart.PAGES)
class ReleaseIT {

    private static final Path SERVICES = Repository.path("testing/system-tests/src/test/resources/release");
    private static final String PYTHON =
            Repository.path("clients/python/.venv/bin/python").toString();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    private static BuiltRelease release;

    /** The unpacked archive. */
    private static Path home;

    @BeforeAll
    static void buildAndInstallTheRelease() throws IOException {
        new RequiredProgram("gpg", "gnupg").assumeInstalled();
        new RequiredProgram("gpgv", "gpgv").assumeInstalled();
        new RequiredProgram("unzip", "unzip").assumeInstalled();
        release = BuiltRelease.in(directory);
        String page = run(
                release.directory(),
                "tar",
                "-xzOf",
                "assent-" + VERSION + "-sources.tar.gz",
                "assent-" + VERSION + "/docs/getting-started/installation.md");
        assertThat(Command.of("sh", "-ec", find("(?s)```sh\n(VERSION=.*?)```", page))
                        .in(release.directory())
                        .environment(variables -> variables.putAll(
                                Map.of("HOME", directory.toString(), "JAVA_HOME", System.getProperty("java.home"))))
                        .output())
                .contains(VERSION);
        home = directory.resolve("assent-" + VERSION);
    }

    @Test
    void signedChecksumsCoverEveryFile() throws IOException {
        release.verifySignatureOf("SHA256SUMS");

        List<String> checked = run(release.directory(), "sha256sum", "--check", "SHA256SUMS")
                .lines()
                .toList();

        assertThat(release.filesIn(""))
                .filteredOn(file -> !checked.contains(file + ": OK"))
                .containsExactlyInAnyOrder("SHA256SUMS", "SHA256SUMS.asc");
    }

    @Test
    void mavenRepositoryHasOnlyTheArtifactsForUsersAndEachIsSigned() throws IOException {
        List<String> expected = new ArrayList<>(List.of(
                artifact("bom", ".pom"),
                artifact("coordinator", "-exec.jar"),
                artifact("coordinator", "-cyclonedx.json")));
        for (String name : List.of(
                "protocol",
                "transport",
                "coordinator",
                "participant-sdk",
                "participant-sdk-boot3",
                "test",
                "test-boot3")) {
            Stream.of(".pom", ".jar", "-sources.jar", "-javadoc.jar").forEach(end -> expected.add(artifact(name, end)));
        }

        assertThat(release.filesIn("maven"))
                .filteredOn(file -> !file.matches(".*(\\.asc|\\.md5|\\.sha\\d+|/maven-metadata\\.xml)"))
                .containsExactlyInAnyOrderElementsOf(expected);
        expected.forEach(release::verifySignatureOf);
        assertThat(expected)
                .filteredOn(file -> file.endsWith(".pom"))
                .allSatisfy(pom -> assertThat(release.file(pom))
                        .content()
                        .contains("<url>" + BuiltRelease.URL + "</url>", BuiltRelease.URL + ".git<", BuiltRelease.EMAIL)
                        .doesNotContain("<parent>", "${release", "SNAPSHOT", "<scope>test"));
        assertThat(release.file(artifact("bom", ".pom"))).content().doesNotContain("springframework");
    }

    @Test
    void mavenRepositoryHasTheCoordinatorOnlyOnce() throws IOException {
        assertThat(release.filesIn("maven"))
                .filteredOn(file -> release.file(file).toFile().length() > 10_000_000)
                .containsExactly(artifact("coordinator", "-exec.jar"));
    }

    @Test
    void bundleHasTheSignedArtifactsAndMeetsTheRequirementsOfMavenCentral() throws Exception {
        Path bundle = directory.resolve("bundle");
        run(directory, "unzip", "-q", release.file("assent-VERSION-maven.zip").toString(), "-d", bundle.toString());

        run(
                directory,
                "diff",
                "-r",
                "--exclude=maven-metadata.xml*",
                "--exclude=*.asc.*",
                "bundle",
                release.file("maven").toString());
        CentralRequirements.check(bundle);
        assertThatThrownBy(() -> CentralRequirements.check(release.file("maven")))
                .as("The repository itself, which has metadata files")
                .hasMessageContaining("has files but no POM");
    }

    @Test
    void archiveHasEveryFileThatItsReadmeNames() throws IOException {
        String readme = Files.readString(home.resolve("README.md"));

        assertThat(readme).startsWith("# Assent " + VERSION);
        assertThat(Pattern.compile("(?:]\\(|\\| `|`, `)([\\w./-]+)")
                        .matcher(readme)
                        .results())
                .map(name -> name.group(1))
                .contains("assent.jar", "docs/README.md")
                .allSatisfy(name -> assertThat(home.resolve(name)).exists());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "docs/developing/spring-boot.md",
                "docs/developing/testing.md",
                "docs/examples/tutorial/shop/pom.xml",
                "docs/examples/tutorial/stock/pom.xml",
                "site/docs/examples/tutorial/index.html",
                "site/docs/developing/spring-boot.html",
                "site/javadoc/index.html",
                "deploy/helm/assent/Chart.yaml"
            })
    void guidesAndChartInTheArchiveHaveTheVersionOfTheRelease(String file) {
        assertThat(home.resolve(file)).content().contains(VERSION).doesNotContain("SNAPSHOT");
    }

    @ParameterizedTest
    @CsvSource({
        "reference/rest-operations, BeginRequest",
        "reference/rest-api, nothing-to-resolve",
        "reference/cli, --max-skew",
        "reference/metrics, Gauge",
        "internals/states/paxos-commit-acceptor, FORGOTTEN"
    })
    void bothFormsOfTheManualHaveTheGeneratedPages(String page, String detail) {
        assertThat(home.resolve("docs/" + page + ".md")).content().contains(detail);
        assertThat(home.resolve("site/docs/" + page + ".html")).content().contains(detail);
    }

    @Test
    void commandInTheReadmeServesTheSiteWithItsJavadoc() throws IOException {
        String arguments = find("(?m)^jwebserver -p \\d+ (.+)$", Files.readString(home.resolve("README.md")));
        URI url = Ports.freeUrl();
        String script = "cd \"$1\" && exec \"$0\" " + arguments + " -p " + url.getPort();
        List<String> command = List.of("sh", "-c", script, Jvm.tool("jwebserver"), home.toString());
        try (ServerGroup servers = new ServerGroup(directory)) {
            servers.start(new Server("site", url, command, directory))
                    .awaitReady(Timeouts.CONDITION, () -> PlainHttp.status(url + "/") == 200);

            assertThat(PlainHttp.get(url + "/docs/").body()).contains("Assent manual");
            assertThat(PlainHttp.status(url + "/javadoc/io/assent/test/AssentTest.html"))
                    .isEqualTo(200);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"tutorial", "typescript", "python", "seata"})
    void siteOffersTheSameExampleAsTheArchive(String example, @TempDir Path downloads) {
        run(downloads, "tar", "-xzf", home + "/site/downloads/docs/examples/" + example + ".tar.gz");

        assertThat(downloads.resolve(example)).isNotEmptyDirectory();
        run(downloads, "diff", "-r", example, home + "/docs/examples/" + example);
    }

    @Test
    void projectOfTheTutorialPassesItsTestWithTheInstalledRelease() throws IOException {
        Path stock = directory.resolve("stock");
        FileSystemUtils.copyRecursively(home.resolve("docs/examples/tutorial/stock"), stock);

        build(stock, directory.resolve(".m2"), "-Dtest=StockTest", "package");
    }

    private static String artifact(String name, String ending) {
        return "maven/io/assent/assent-%1$s/%2$s/assent-%1$s-%2$s%3$s".formatted(name, VERSION, ending);
    }

    @Test
    void archiveHasTheLicencesOfItsLibrariesAndTheSourcesThatTheyRequire() {
        assertThat(home.resolve("NOTICE")).isNotEmptyFile();
        assertThat(home.resolve("licenses/assent-coordinator/THIRD-PARTY.txt"))
                .content()
                .contains("org.rocksdb:rocksdbjni");
        assertThat(home.resolve("licenses/assent-resolver"))
                .isDirectoryRecursivelyContaining("glob:**/mysql-connector-j-*/LICENSE");
        assertThat(home.resolve("licenses/site/THIRD-PARTY.txt")).content().contains("Name: vitepress");
        assertThat(home.resolve("licenses/site/javadoc/jquery.md")).isNotEmptyFile();
        assertThat(home.resolve("sources"))
                .isDirectoryContaining("glob:**/mysql-connector-j-*-sources.jar")
                .isDirectoryContaining("glob:**/mariadb-java-client-*-sources.jar")
                .isDirectoryContaining("glob:**/assent-" + VERSION + "-sources.tar.gz");
        assertThat(release.file("sbom/assent-resolver.jar.cdx.json"))
                .content()
                .contains("pkg:maven/io.assent/assent-resolver@" + VERSION, "pkg:maven/com.mysql/mysql-connector-j@");
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, architectures = "amd64")
    void helmRendersTheChartWithTheImageOfTheRelease() {
        Path chart = release.file("assent-helm-chart-VERSION.tgz");

        assertThat(new Helm(chart).show().chart().call()).contains("\nversion: " + VERSION);
        RenderedChart rendered = RenderedChart.withValuesFile(
                chart,
                "{}",
                "image.repository=registry/assent",
                "secret=0123456789abcdef0123456789abcdef",
                "allowedHosts[0]=*.shop.svc",
                "raft.open=true");
        assertThat(rendered.statefulSet().toString()).contains("\"registry/assent:" + VERSION + "\"");
    }

    @Test
    void applicationOnSpringBoot3PassesItsTestWithTheReleaseAsARemoteRepository() throws IOException {
        String boot = find("<version>(3\\.5\\.\\d+)<", Files.readString(Repository.path("libraries/boot3/pom.xml")));

        Path shop = writeShop(boot, "web", "-boot3");

        build(shop, shop, "-Dassent.repository=" + release.file("maven").toUri(), "test");
    }

    @Test
    void transferBetweenSpringNodeAndPythonCommitsAndAFailedOneChangesNothing() throws IOException {
        Path project = writeShop(SpringBootVersion.getVersion(), "webmvc", "");
        build(project, directory.resolve(".m2"), "package", "spring-boot:repackage");
        Path shopJar = project.resolve("target/shop.jar");
        assertThat(run(project, "unzip", "-l", shopJar.toString())).doesNotContain("assent-coordinator");
        String walletDatabase = newDatabase();
        String feesDatabase = newDatabase();
        try (ChildProcess dev = startDevOnAJre("wallet=" + walletDatabase, "fees=" + feesDatabase);
                ServerGroup servers = new ServerGroup(directory)) {
            dev.awaitReady(Timeouts.CONDITION, () -> outputOf(dev).contains("\nReady."));
            Server wallet = servers.start(service("wallet", installNodeService(), walletDatabase, outputOf(dev)));
            Server fees = servers.start(service("fees", installPythonService(), feesDatabase, outputOf(dev)));
            Server shop = servers.start(
                    "shop",
                    Ports.freeUrl(),
                    Timeouts.withLongServiceTimeouts(Jvm.jar(shopJar)),
                    List.of("--" + find("(assent.coordinators=\\S+)", outputOf(dev))));
            List<Server> all = List.of(shop, wallet, fees);
            all.forEach(server ->
                    server.awaitReady(Timeouts.CONDITION, () -> PlainHttp.status(server.url() + "/balance") == 200));

            // The last credit would overdraw its account, after the other two services have done their work.
            assertThat(transfer(shop, wallet.url() + "/credit/111", fees.url() + "/credit/-101"))
                    .isEqualTo(500);
            assertThat(transfer(shop, wallet.url() + "/credit/9", fees.url() + "/credit/1"))
                    .isEqualTo(200);

            List<String> expected = List.of("90", "109", "101");
            Polling.within(Timeouts.CONDITION, () -> balances(all).equals(expected));
            assertThat(balances(all)).isEqualTo(expected);
        }
    }

    private static Path writeShop(String boot, String web, String suffix) throws IOException {
        Path project = directory.resolve("shop" + suffix);
        FileSystemUtils.copyRecursively(SERVICES.resolve("shop"), project);
        Files.writeString(
                project.resolve("pom.xml"),
                Files.readString(project.resolve("pom.xml"))
                        .replace("@boot@", boot)
                        .replace("@web@", web)
                        .replace("@suffix@", suffix)
                        .replace("@version@", VERSION));
        return project;
    }

    /** Builds and tests the project with the local repository in {@code m2}, which stands for {@code ~/.m2}. */
    private static void build(Path project, Path m2, String... goals) throws IOException {
        assertThat(Maven.localRepository().resolve("io/assent/assent-protocol/" + VERSION))
                .doesNotExist();
        Maven.writeSettings(m2);
        List<String> arguments = new ArrayList<>(List.of(
                "--settings=" + m2.resolve("settings.xml"),
                // Only this version has been downloaded.
                "-Dmaven-surefire-plugin.version=" + System.getProperty("assent.test.surefire-version"),
                "-DargLine=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"));
        arguments.addAll(List.of(goals));
        assertThat(Maven.command(arguments.toArray(String[]::new)).in(project).output())
                .contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0");
    }

    /** Installs the npm package, and returns the command of the service. */
    private static List<String> installNodeService() throws IOException {
        Path project = Files.createDirectory(directory.resolve("wallet"));
        String client = release.file("assent-client-VERSION.tgz").toString();
        run(project, "npm", "init", "--yes");
        run(project, "npm", "install", "--prefer-offline", "--no-audit", client, "express@5", "pg@8");
        Path source = Files.copy(SERVICES.resolve("wallet.mjs"), project.resolve("wallet.mjs"));
        return List.of("node", source.toString());
    }

    /** Installs the wheel beside the service, where Python looks first, and returns the command of the service. */
    private static List<String> installPythonService() throws IOException {
        Path project = Files.createDirectory(directory.resolve("fees"));
        String client = release.file("assent_client-VERSION-py3-none-any.whl").toString();
        run(project, PYTHON, "-m", "pip", "install", "--no-index", "--no-deps", "--target=.", client);
        assertThat(project.resolve("assent/__init__.py")).exists();
        assertThat(project.resolve("assent_client-" + VERSION + ".dist-info/licenses/LICENSE"))
                .isNotEmptyFile();
        Path source = Files.copy(SERVICES.resolve("fees.py"), project.resolve("fees.py"));
        return List.of(PYTHON, source.toString());
    }

    private static Server service(String id, List<String> program, String database, String settings) {
        URI url = Ports.freeUrl();
        List<String> command = new ArrayList<>(program);
        command.addAll(List.of(
                Integer.toString(url.getPort()),
                database,
                find("assent.coordinators=(\\S+)", settings),
                find("id: \"" + id + "\", resolver: \"(.*?)\"", settings)));
        return new Server(id, url, command, directory);
    }

    /** Starts the archive's {@code assent dev} on a Java runtime without a compiler or any other tool of the JDK. */
    private static ChildProcess startDevOnAJre(String... databases) {
        Path jre = directory.resolve("jre");
        run(directory, Jvm.tool("jlink"), "--add-modules=java.se,jdk.management,jdk.unsupported", "--output=" + jre);
        List<String> command = new ArrayList<>(List.of(
                home.resolve("assent").toString(),
                "dev",
                "--port=0",
                "--resolver-port=0",
                "--cache=" + directory.resolve("cache"),
                "--data=" + directory.resolve("dev")));
        command.addAll(List.of(databases));
        ChildProcess dev = new ChildProcess("dev", command, directory);
        dev.startWith(environment -> environment.put("JAVA_HOME", jre.toString()));
        return dev;
    }

    private static String newDatabase() {
        String password = URLEncoder.encode(DatabaseServer.PASSWORD, StandardCharsets.UTF_8)
                .replace("+", "%20");
        URI url = URI.create(DatabaseServer.postgres().newDatabase().substring("jdbc:".length()));
        return "postgresql://" + DatabaseServer.USER + ":" + password + "@" + url.getAuthority() + url.getPath();
    }

    private static int transfer(Server shop, String... credits) throws IOException {
        return PlainHttp.post(shop.url() + "/transfers", "[\"" + String.join("\", \"", credits) + "\"]")
                .statusCode();
    }

    private static List<String> balances(List<Server> services) {
        List<String> balances = new ArrayList<>();
        try {
            for (Server service : services) {
                balances.add(PlainHttp.get(service.url() + "/balance").body());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return balances;
    }

    private static String outputOf(ChildProcess process) {
        return contentOf(process.log().toFile(), StandardCharsets.UTF_8);
    }

    private static String find(String pattern, String text) {
        assertThat(text).containsPattern(pattern);
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .toList()
                .getFirst()
                .group(1);
    }

    private static String run(Path workingDirectory, String... command) {
        return Command.of(command).in(workingDirectory).output();
    }
}
