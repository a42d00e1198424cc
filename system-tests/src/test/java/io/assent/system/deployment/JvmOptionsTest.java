package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Command;
import io.assent.launcher.Jvm;
import io.assent.protocol.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code deploy/jvm.options} and the options that {@code deploy/unpack} derives from it. */
class JvmOptionsTest {

    private static final Path DEPLOY = Path.of("..", "deploy").toAbsolutePath();
    private static final Path OPTIONS = DEPLOY.resolve("jvm.options");
    private static final String TRIM = "-XX:TrimNativeHeapInterval=10000";

    /** A Java 21 launcher that rejects the option in REJECTED and creates the directory that extraction would create. */
    private static final String JAVA_STUB = """
            #!/bin/sh
            for argument; do
                [ "$argument" != "$REJECTED" ] || exit 1
                [ "$previous" != --destination ] || mkdir "$argument"
                previous=$argument
            done
            echo 'openjdk version "21" 2023-09-19' >&2
            """;

    private static List<String> optionsIn(Path file) throws IOException {
        return Files.readAllLines(file).stream()
                .filter(line -> line.startsWith("-"))
                .toList();
    }

    /** Before adding a name here, run {@code java @deploy/jvm.options -version} on Java 21.0.0. */
    @Test
    void containsOnlyOptionsOfTheFirstJava21Release() throws IOException {
        assertThat(optionsIn(OPTIONS))
                .extracting(option -> option.replaceAll("^-XX:[+-]?|=.*", ""))
                .isSubsetOf(
                        "-Dsun.misc.unsafe.memory.access",
                        "ExitOnOutOfMemoryError",
                        "FreqInlineSize",
                        "InitialRAMPercentage",
                        "InlineSmallCode",
                        "UseG1GC",
                        "UseTransparentHugePages");
    }

    @Test
    @SystemTest
    @EnabledOnOs(OS.LINUX)
    void selectsG1OnASmallMachine() {
        String output = Command.of(
                        Jvm.tool("java"), "-XX:ActiveProcessorCount=1", "@" + OPTIONS, "-Xlog:gc", "-version")
                .output();

        assertThat(output).contains("Using G1");
    }

    @ParameterizedTest
    @ValueSource(strings = {TRIM, "-XX:+UseTransparentHugePages"})
    @SystemTest
    void unpackOmitsOnlyTheOptionThatTheJvmRejects(String rejected, @TempDir Path home) throws IOException {
        Path java = Files.writeString(Files.createDirectory(home.resolve("bin")).resolve("java"), JAVA_STUB);
        Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
        Path jar = Files.createFile(home.resolve("coordinator.jar"));
        Path unpacked = home.resolve("unpacked");

        String output = Command.of(DEPLOY.resolve("unpack").toString(), jar.toString(), unpacked.toString())
                .environment(variables -> {
                    variables.put("JAVA_HOME", home.toString());
                    variables.put("REJECTED", rejected);
                })
                .output();

        assertThat(optionsIn(unpacked.resolve("options")))
                .doesNotContain(rejected)
                .hasSameSizeAs(optionsIn(OPTIONS));
        assertThat(output).contains("Omitting " + rejected);
    }
}
