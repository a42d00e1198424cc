package io.assent.bank.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.springframework.boot.SpringBootVersion;
import org.springframework.util.FileSystemUtils;
import org.springframework.web.client.RestClient;

/**
 * Maven as somebody else runs it, with a local repository of its own. In it is what {@code mvn install} of this project
 * puts there; everything else comes from the files that this build has fetched, and nothing from the network.
 *
 * @param directory where all of it is
 * @param version of Assent
 */
record OutsideBuild(Path directory, String version) {

    private static final Path ROOT = Path.of("..");

    /** Installs what the SDK consists of. */
    static OutsideBuild in(Path directory) throws IOException {
        Path sdk = jar("participant-sdk");
        OutsideBuild build = new OutsideBuild(directory, version(sdk));
        build.install("assent", ".pom", ROOT.resolve("pom.xml"));
        for (String module : List.of("protocol", "participant-sdk")) {
            build.install("assent-" + module, ".pom", ROOT.resolve(module).resolve("pom.xml"));
            build.install("assent-" + module, ".jar", jar(module));
        }
        Files.writeString(directory.resolve("settings.xml"), """
                <settings>
                    <localRepository>%s</localRepository>
                    <mirrors>
                        <mirror>
                            <id>fetched</id>
                            <mirrorOf>*</mirrorOf>
                            <url>%s</url>
                        </mirror>
                    </mirrors>
                </settings>
                """.formatted(directory.resolve("repository"), fetched()));
        return build;
    }

    private static Path jar(String module) throws IOException {
        String name = "assent-" + module + "-[0-9.]+(-SNAPSHOT)?\\.jar";
        try (Stream<Path> files = Files.list(ROOT.resolve(module).resolve("target"))) {
            return files.filter(file -> String.valueOf(file.getFileName()).matches(name))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private static String version(Path sdk) throws IOException {
        try (JarFile file = new JarFile(sdk.toFile())) {
            Properties properties = new Properties();
            properties.load(file.getInputStream(
                    file.getJarEntry("META-INF/maven/io.assent/assent-participant-sdk/pom.properties")));
            return properties.getProperty("version");
        }
    }

    private void install(String artifact, String end, Path file) throws IOException {
        Path folder = directory.resolve(Path.of("repository", "io", "assent", artifact, version));
        Files.copy(file, Files.createDirectories(folder).resolve(artifact + "-" + version + end));
    }

    /** The local repository of this build, which is where it has found its libraries. */
    private static URI fetched() {
        String jar = RestClient.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toString();
        return URI.create(jar).resolve("../../../../");
    }

    /** Builds a copy of the project; returns the jar, which has the project's name. */
    Path jarOf(Path project) throws IOException {
        String name = String.valueOf(project.getFileName());
        Path copy = directory.resolve("projects").resolve(name);
        FileSystemUtils.copyRecursively(project, copy);
        Path pom = copy.resolve("pom.xml");
        Files.writeString(
                pom,
                Files.readString(pom)
                        .replace("@spring-boot.version@", SpringBootVersion.getVersion())
                        .replace("@assent.version@", version));
        Path log = directory.resolve(name + "-build.log");
        String home = System.getProperty("maven.home");
        ProcessBuilder maven = new ProcessBuilder(
                        home == null ? "mvn" : String.join(File.separator, home, "bin", "mvn"),
                        "-B",
                        "-ntp",
                        "-s",
                        directory.resolve("settings.xml").toString(),
                        "-f",
                        pom.toString(),
                        "package")
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        maven.environment().put("JAVA_HOME", System.getProperty("java.home"));
        maven.environment().remove("MAVEN_OPTS"); // They may name the repository of this build.
        Process running = maven.start();
        try {
            Patience.until(name + " is built", BusyTown.START, () -> !running.isAlive());
        } finally {
            running.destroyForcibly();
        }
        assertThat(running.exitValue()).as(Files.readString(log)).isZero();
        return copy.resolve("target").resolve(name + ".jar");
    }
}
