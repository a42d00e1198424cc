package io.assent.benchmarks.bank;

import io.assent.benchmarks.process.Java;
import io.assent.benchmarks.process.Pinning;
import io.assent.launcher.Command;
import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes how to start a bank.
 *
 * @param jvm further JVM options
 */
public record BankProgram(List<Path> classPath, String mainClass, List<String> jvm, Pinning pinning) {

    /**
     * Returns the sample bank.
     *
     * @param jar the executable sample bank
     * @param library a jar with additional classes, or null
     */
    public static BankProgram sample(Path jar, @Nullable Path library, List<String> jvm, Pinning pinning) {
        return new BankProgram(List.of(jar), "org.springframework.boot.loader.launch.PropertiesLauncher", jvm, pinning)
                .with(List.of(), library == null ? List.of() : List.of("-Dloader.path=" + library.toAbsolutePath()));
    }

    /** Extracts the sample bank into the directory, deletes Assent's libraries, and returns the bank without them. */
    public static BankProgram withoutSdk(Path jar, Path library, Path directory, Pinning pinning) throws IOException {
        List<String> extract = List.of("extract", "--launcher", "--destination", directory.toString());
        Command.of(Java.jar(List.of("-Djarmode=tools"), jar, extract)).output();
        Path libraries = directory.resolve("BOOT-INF/lib");
        try (DirectoryStream<Path> ours = Files.newDirectoryStream(libraries, "assent-*")) {
            for (Path file : ours) {
                Files.delete(file);
            }
        }
        return new BankProgram(
                List.of(directory.resolve("BOOT-INF/classes"), library, libraries.resolve("*")),
                "io.assent.bank.account.PlainBank",
                List.of(),
                pinning);
    }

    /** Returns this program with additional class path entries and JVM options. */
    BankProgram with(List<Path> entries, List<String> options) {
        return new BankProgram(
                Stream.concat(classPath.stream(), entries.stream()).toList(),
                mainClass,
                Stream.concat(jvm.stream(), options.stream()).toList(),
                pinning);
    }

    List<String> command(List<String> arguments) {
        List<String> options =
                Stream.concat(Stream.of("-Xms512m", "-Xmx1g"), jvm.stream()).toList();
        String entries = classPath.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
        return pinning.on(pinning.all(), Java.main(options, entries, mainClass, arguments));
    }
}
