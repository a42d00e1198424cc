package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import org.w3c.dom.Element;

/**
 * Checks an unpacked bundle against <a href="https://central.sonatype.org/publish/requirements/">the requirements of
 * Maven Central</a>. It does not verify the signatures, the publication of their key or the ownership of the namespace.
 */
final class CentralRequirements {

    private static final List<String> POM_ELEMENTS = List.of(
            "name",
            "description",
            "url",
            "licenses/license/name",
            "licenses/license/url",
            "developers/developer/name",
            "developers/developer/email",
            "scm/url",
            "scm/connection",
            "scm/developerConnection");

    private CentralRequirements() {}

    static void check(Path bundle) throws Exception {
        Map<Path, List<Path>> components;
        try (Stream<Path> files = Files.walk(bundle)) {
            components = files.filter(Files::isRegularFile).collect(Collectors.groupingBy(Path::getParent));
        }
        assertThat(components).isNotEmpty();
        for (Map.Entry<Path, List<Path>> component : components.entrySet()) {
            checkComponent(bundle, component.getKey(), component.getValue());
        }
    }

    private static void checkComponent(Path bundle, Path directory, List<Path> files) throws Exception {
        String name = directory.getParent().getFileName() + "-" + directory.getFileName();
        Path pomFile = directory.resolve(name + ".pom");
        assertThat(pomFile).as("%s has files but no POM", directory).exists();
        Element pom = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(pomFile.toFile())
                .getDocumentElement();

        assertThat(directory)
                .isEqualTo(bundle.resolve(
                        text(pom, "concat(translate(groupId, '.', '/'), '/', artifactId, '/', version)")));
        for (String element : POM_ELEMENTS) {
            assertThat(text(pom, element))
                    .as("%s of %s", element, name)
                    .isNotBlank()
                    .doesNotContain("${");
        }
        assertThat(text(pom, "//version[contains(., 'SNAPSHOT')] | //dependency[not(version)]"))
                .as("Snapshots and missing versions in %s", name)
                .isEmpty();
        if (!text(pom, "packaging").equals("pom")) {
            assertThat(List.of(".jar", "-sources.jar", "-javadoc.jar"))
                    .allSatisfy(ending ->
                            assertThat(directory.resolve(name + ending)).isNotEmptyFile());
        }
        for (Path file : files) {
            assertThat(file.getFileName().toString()).startsWith(name);
            if (!file.toString().matches(".*\\.(asc|md5|sha\\d+)")) {
                checkSignatureAndChecksums(file);
            }
        }
    }

    private static void checkSignatureAndChecksums(Path file) throws IOException {
        assertThat(Path.of(file + ".asc")).content().startsWith("-----BEGIN PGP SIGNATURE-----");
        assertThat(file)
                .hasDigest("MD5", Files.readString(Path.of(file + ".md5")))
                .hasDigest("SHA-1", Files.readString(Path.of(file + ".sha1")));
    }

    private static String text(Element pom, String expression) throws XPathExpressionException {
        return XPathFactory.newInstance().newXPath().evaluate(expression, pom);
    }
}
