package io.assent.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests where the tool looks for the jars of the servers. */
class ServerJarsTest {

    @Test
    void prefersAJarBesideTheToolToThatOfTheSourceTreeAndNamesTheBuildCommand(@TempDir Path root) throws IOException {
        Path tool = Files.createDirectories(root.resolve("cli/target")).resolve("assent.jar");
        ServerJars jars = new ServerJars(tool);
        assertThatThrownBy(() -> jars.find("resolver")).hasMessageContaining("./mvnw -pl cli,coordinator,resolver -am");

        Path built = Files.createFile(
                Files.createDirectories(root.resolve("resolver/target")).resolve("assent-resolver.jar"));
        assertThat(jars.find("resolver")).isEqualTo(built);

        Path beside = Files.createFile(tool.resolveSibling("assent-resolver.jar"));
        assertThat(jars.find("resolver")).isEqualTo(beside);
    }
}
