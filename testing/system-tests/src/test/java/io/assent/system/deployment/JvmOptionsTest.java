package io.assent.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.launcher.Command;
import io.assent.launcher.Jvm;
import io.assent.protocol.Repository;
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

    private static final Path DEPLOY = Repository.path("deploy");
    private static final Path OPTIONS = DEPLOY.resolve("jvm.options");
    private static final String TRIM = "-XX:TrimNativeHeapInterval=10000";
    private static final String UNLOCK = "-XX:+UnlockDiagnosticVMOptions";
    private static final String NO_ADAPTERS = "-XX:-AOTAdapterCaching";

    /**
     * A launcher that rejects one option, and a diagnostic option that is not unlocked. It creates the directory that
     * extraction would create, and writes the arguments of a training run into the cache.
     */
    private static final String JAVA_STUB = """
            #!/bin/sh
            arguments=$(for word; do case $word in @*) grep ^- "${word#@}" ;; *) echo "$word" ;; esac; done)
            for argument in $arguments; do
                case $argument in
                    '%s') exit 1 ;;
                    -XX:+UnlockDiagnosticVMOptions) unlocked=true ;;
                    -XX:-AOTAdapterCaching) [ "$unlocked" ] || exit 1 ;;
                    -XX:AOTCacheOutput=*) echo "$arguments" >"${argument#*=}" ;;
                esac
                [ "$previous" != --destination ] || mkdir "$argument"
                previous=$argument
            done
            echo 'openjdk version "%d"' >&2
            """;

    @TempDir
    Path home;

    private static List<String> optionsIn(Path file) throws IOException {
        return Files.readAllLines(file).stream()
                .filter(line -> line.startsWith("-"))
                .toList();
    }

    /** Before adding a name here, run {@code java @deploy/jvm.options -version} on Java 25.0.0. */
    @Test
    void containsOnlyOptionsOfTheFirstJava25Release() throws IOException {
        assertThat(optionsIn(OPTIONS))
                .extracting(option -> option.replaceAll("^-XX:[+-]?|=.*", ""))
                .isSubsetOf(
                        "--sun-misc-unsafe-memory-access",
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
    void unpackOmitsOnlyTheOptionThatTheJvmRejects(String rejected) throws IOException {
        String output = unpack(25, rejected);

        assertThat(optionsIn(home.resolve("unpacked/options")))
                .doesNotContain(rejected)
                .filteredOn(option -> !List.of(UNLOCK, NO_ADAPTERS).contains(option))
                .hasSameSizeAs(optionsIn(OPTIONS));
        assertThat(output).contains("Omitting " + rejected);
    }

    @Test
    @SystemTest
    void unpackCreatesAndUsesTheCacheWithoutMachineCode() throws IOException {
        unpack(25, "");

        assertThat(optionsIn(home.resolve("unpacked/assent.aot"))).containsSubsequence(UNLOCK, NO_ADAPTERS);
        assertThat(optionsIn(home.resolve("unpacked/options"))).containsSubsequence(UNLOCK, NO_ADAPTERS);
    }

    @Test
    @SystemTest
    void unpackCreatesTheCacheOnAJvmWithoutAdapterCaching() throws IOException {
        String output = unpack(25, NO_ADAPTERS);

        assertThat(home.resolve("unpacked/options"))
                .content()
                .contains("-XX:AOTCache=")
                .doesNotContain(UNLOCK, NO_ADAPTERS);
        assertThat(output).contains("Omitting " + NO_ADAPTERS);
    }

    @Test
    @SystemTest
    void unpackRejectsAnOlderJava() {
        assertThatThrownBy(() -> unpack(21, "")).hasMessageContaining("is Java 21. Set JAVA_HOME to Java 25 or newer.");
    }

    @Test
    void theImageCreatesAndUsesTheCacheWithoutMachineCode() throws IOException {
        assertThat(Files.readAllLines(DEPLOY.resolveSibling("Dockerfile")))
                .filteredOn(line -> line.contains("-XX:AOTCache"))
                .hasSize(2)
                .allSatisfy(line -> assertThat(line).contains(UNLOCK + " " + NO_ADAPTERS));
    }

    private String unpack(int javaVersion, String rejected) throws IOException {
        Path java = Files.createDirectory(home.resolve("bin")).resolve("java");
        Files.writeString(java, JAVA_STUB.formatted(rejected, javaVersion));
        Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
        Path jar = Files.createFile(home.resolve("coordinator.jar"));
        return Command.of(
                        DEPLOY.resolve("unpack").toString(),
                        jar.toString(),
                        home.resolve("unpacked").toString())
                .environment(variables -> variables.put("JAVA_HOME", home.toString()))
                .output();
    }
}
