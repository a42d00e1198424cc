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
import java.util.Objects;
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
     * Extracts the sample bank into a new directory, so that all variants load their classes in the same way.
     *
     * @param jar the executable sample bank
     * @param library a jar with additional classes, or null
     */
    public static BankProgram sample(Path jar, @Nullable Path library, Path directory, Pinning pinning) {
        List<String> extract = List.of("extract", "--launcher", "--destination", directory.toString());
        Command.of(Java.jar(List.of("-Djarmode=tools"), jar, extract)).output();
        List<Path> classPath = Stream.of(
                        directory.resolve("BOOT-INF/classes"), library, directory.resolve("BOOT-INF/lib/*"))
                .filter(Objects::nonNull)
                .toList();
        return new BankProgram(classPath, "io.assent.bank.BankApplication", List.of(), pinning);
    }

    /** Extracts the sample bank into a new directory, and deletes Assent's libraries from it. */
    public static BankProgram withoutSdk(Path jar, Path library, Path directory, Pinning pinning) throws IOException {
        List<Path> classPath = sample(jar, library, directory, pinning).classPath();
        try (DirectoryStream<Path> ours = Files.newDirectoryStream(directory.resolve("BOOT-INF/lib"), "assent-*")) {
            for (Path file : ours) {
                Files.delete(file);
            }
        }
        return new BankProgram(classPath, "io.assent.bank.account.PlainBank", List.of(), pinning);
    }

    /** Returns this program with additional class path entries and JVM options. */
    public BankProgram with(List<Path> entries, List<String> options) {
        return new BankProgram(
                Stream.concat(classPath.stream(), entries.stream()).toList(),
                mainClass,
                Stream.concat(jvm.stream(), options.stream()).toList(),
                pinning);
    }

    /** Returns this program with the routes and tables of orders. It needs the library, and a new database. */
    public BankProgram withShop() {
        return with(
                List.of(),
                List.of(
                        "-Dspring.main.sources=io.assent.shop.Shop",
                        "-Dspring.sql.init.data-locations=classpath:io/assent/shop/tables.sql"));
    }

    List<String> command(List<String> arguments) {
        List<String> options =
                Stream.concat(Stream.of("-Xms512m", "-Xmx1g"), jvm.stream()).toList();
        String entries = classPath.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
        return pinning.on(pinning.all(), Java.main(options, entries, mainClass, arguments));
    }
}
