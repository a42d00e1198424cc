package io.assent.system;

import io.assent.launcher.Command;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.springframework.web.client.RestClient;

/** Runs the Maven installation of this build on the JDK of the tests. */
public final class Maven {

    private Maven() {}

    public static Command command(String... arguments) {
        String home = System.getProperty("maven.home");
        String maven = home == null ? "mvn" : Path.of(home, "bin", "mvn").toString();
        return Command.of(Stream.concat(Stream.of(maven, "-B", "-ntp"), Stream.of(arguments))
                        .toList())
                .timeout(Duration.ofMinutes(10))
                .environment(variables -> {
                    variables.put("JAVA_HOME", System.getProperty("java.home"));
                    // Replaces the inherited options, which may name a local repository.
                    variables.put("MAVEN_OPTS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC");
                });
    }

    /**
     * Writes {@code settings.xml} for a build with its own local repository, {@code repository}, into the directory.
     * That build takes its libraries from the files that this one has downloaded, and never from the network. Only a
     * repository with the ID {@code assent} is used as declared.
     */
    public static void writeSettings(Path directory) throws IOException {
        Files.writeString(directory.resolve("settings.xml"), """
                <settings>
                    <localRepository>%s</localRepository>
                    <mirrors>
                        <mirror><id>fetched</id><mirrorOf>*,!assent</mirrorOf><url>%s</url></mirror>
                    </mirrors>
                </settings>
                """.formatted(
                        directory.resolve("repository"), localRepository().toUri()));
    }

    /** Returns the local repository of this build, derived from the location of one of its libraries. */
    public static Path localRepository() {
        String jar = RestClient.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toString();
        return Path.of(URI.create(jar).resolve("../../../../"));
    }
}
