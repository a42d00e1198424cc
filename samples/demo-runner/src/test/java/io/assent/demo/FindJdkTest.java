package io.assent.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Command;
import io.assent.launcher.Jvm;
import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which JDK the scripts select if the {@code java} on the path is a launcher that starts the JDK of this test. */
class FindJdkTest {

    private static final String REAL_JDK = System.getProperty("java.home");

    @TempDir
    private Path directory;

    private Path launchers;

    /** Where the launcher of macOS would start itself forever, this one prints nothing useful. */
    @BeforeEach
    void installLaunchers() throws IOException {
        launchers = directory.resolve("version manager");
        install(launchers, "[ \"$JAVA_HOME/bin/java\" = \"$0\" ] || exec '" + Jvm.tool("java") + "' \"$@\"");
    }

    @Test
    void findsTheJdkBehindALauncherOnThePath() {
        assertThat(findJdk("")).isEqualTo(REAL_JDK);
    }

    @Test
    void findsTheJdkBehindALauncherInJavaHome() {
        assertThat(findJdk(launchers.toString())).isEqualTo(REAL_JDK);
    }

    @Test
    void prefersJavaHomeAndKeepsTheSpacesInItsPath() throws IOException {
        String home = fakeJdk("25").toString();

        assertThat(findJdk(home)).isEqualTo(home);
    }

    @Test
    void skipsAJdkThatIsTooOld() throws IOException {
        assertThat(findJdk(fakeJdk("21").toString())).isEqualTo(REAL_JDK);
    }

    @Test
    void skipsARuntimeWithoutACompiler() throws IOException {
        Path home = fakeJdk("25");
        Files.delete(home.resolve("bin/javac"));

        assertThat(findJdk(home.toString())).isEqualTo(REAL_JDK);
    }

    private Path fakeJdk(String version) throws IOException {
        Path home = directory.resolve("another  jdk");
        install(home, "echo '    java.home = " + home + "\n    java.specification.version = " + version + "' >&2");
        return home;
    }

    private static void install(Path home, String script) throws IOException {
        Path bin = Files.createDirectories(home.resolve("bin"));
        Path java = Files.writeString(bin.resolve("java"), "#!/bin/sh\n" + script + "\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();
        Files.createSymbolicLink(bin.resolve("javac"), java);
    }

    private String findJdk(String javaHome) {
        return Command.of("bash", "-euc", ". libraries/launcher/functions.sh; find_jdk")
                .in(Repository.ROOT)
                .environment(variables -> {
                    variables.put("JAVA_HOME", javaHome);
                    variables.put("HOME", directory.toString());
                    variables.put("PATH", launchers.resolve("bin") + ":" + variables.get("PATH"));
                })
                .output()
                .strip();
    }
}
