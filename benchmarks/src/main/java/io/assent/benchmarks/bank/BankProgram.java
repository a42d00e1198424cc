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
 * @param withAction whether each distributed transfer also runs an action
 */
public record BankProgram(Path jar, @Nullable Path library, boolean withAction, Pinning pinning) {

    private static final String LAUNCHER = "org.springframework.boot.loader.launch.PropertiesLauncher";

    List<String> command(List<String> arguments) {
        List<String> options = new ArrayList<>(List.of("-Xms512m", "-Xmx1g"));
        if (withAction) {
            options.add("-Dbenchmark.action=true");
        }
        if (library != null) {
            options.add("-Dloader.path=" + library.toAbsolutePath());
        }
        return pinning.on(pinning.all(), Java.main(options, jar.toString(), LAUNCHER, arguments));
    }
}
