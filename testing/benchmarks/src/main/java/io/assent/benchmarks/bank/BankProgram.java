package io.assent.benchmarks.bank;

import io.assent.benchmarks.process.Java;
import io.assent.benchmarks.process.Pinning;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes how to start a bank.
 *
 * @param jar the executable sample bank
 * @param library a jar with additional classes, or null
 * @param jvm further JVM options
 */
public record BankProgram(Path jar, @Nullable Path library, List<String> jvm, Pinning pinning) {

    private static final String LAUNCHER = "org.springframework.boot.loader.launch.PropertiesLauncher";

    List<String> command(List<String> arguments) {
        List<String> options = new ArrayList<>(List.of("-Xms512m", "-Xmx1g"));
        options.addAll(jvm);
        if (library != null) {
            options.add("-Dloader.path=" + library.toAbsolutePath());
        }
        return pinning.on(pinning.all(), Java.main(options, jar.toString(), LAUNCHER, arguments));
    }
}
