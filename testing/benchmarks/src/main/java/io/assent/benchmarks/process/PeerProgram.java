package io.assent.benchmarks.process;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Builds the command lines of the programs that Assent is compared with. {@code testing/benchmarks/peers} builds those
 * programs with a separate class path.
 *
 * @param directory the build output directory
 */
public record PeerProgram(Path directory) {

    /** Returns whether the programs have been built. */
    public boolean exists() {
        return Files.isDirectory(directory.resolve("lib"));
    }

    /** Returns the command line that runs the given program. */
    public List<String> command(String type, List<String> arguments) {
        return Java.main(
                List.of(
                        "-Xms1g",
                        "-Xmx1g",
                        "--enable-native-access=ALL-UNNAMED",
                        "-Djava.library.path=" + directory.resolve("native/lib/linux-x86_64")),
                directory.resolve("classes") + File.pathSeparator + directory.resolve("lib") + File.separator + "*",
                "io.assent.benchmarks.peers." + type,
                arguments);
    }
}
