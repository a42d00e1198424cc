package io.assent.system.compatibility;

import io.assent.launcher.Command;
import io.assent.launcher.ExtractedJar;
import io.assent.protocol.Repository;
import io.assent.system.Maven;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/** A release, which the tests build from the Git history. */
public record Release(String commit) {

    /** The release whose programs and clusters must work with this build. */
    public static final Release LAST = new Release("c222d9de");

    static final Path RECORDS = Path.of("src", "test", "resources", "released");

    private static final Path BUILDS = Path.of("target", "releases").toAbsolutePath();

    /** The static analysis of a release's build. It has passed once, changes no class file, and doubles the build time. */
    private static final Pattern ANALYSIS = Pattern.compile("<arg>-(Xplugin|J).*</arg>|<fork>true</fork>");

    /** Returns the file of the release's properties, routes and metrics. */
    Path namesFile() {
        return RECORDS.resolve(commit + ".txt");
    }

    /** Returns the release's source tree, built. The test JVMs share it, and the first to get the lock builds it. */
    Path checkout() throws IOException {
        Path checkout = BUILDS.resolve(commit);
        Path marker = checkout.resolve("complete");
        Path lockFile = Files.createDirectories(BUILDS).resolve(commit + ".lock");
        try (FileChannel lock = FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            lock.lock();
            if (!Files.exists(marker)) {
                FileSystemUtils.deleteRecursively(checkout);
                export(Files.createDirectories(checkout));
                build(checkout);
                Files.createFile(marker);
            }
        }
        return checkout;
    }

    private void export(Path checkout) throws IOException {
        Path zip = checkout.resolve("source.zip");
        Command.of("git", "archive", "--output=" + zip, commit)
                .in(Repository.ROOT)
                .outputIfFailed()
                .ifPresent(reason -> {
                    throw new IllegalStateException("Release " + commit + " is built from the Git history, which is"
                            + " not available. In a shallow clone, run: git fetch --unshallow\n" + reason);
                });
        try (FileSystem source = Archive.open(zip)) {
            Archive.copy(source.getPath("/"), checkout);
        }
    }

    private void build(Path checkout) throws IOException {
        Path pom = checkout.resolve("pom.xml");
        Files.writeString(pom, ANALYSIS.matcher(Files.readString(pom)).replaceAll(""));
        // Modules depend on each other's test jars, which rules out -Dmaven.test.skip. Empty ones will do.
        try (Stream<Path> files = Files.walk(checkout)) {
            for (Path tests : files.filter(file -> file.endsWith("src/test")).toList()) {
                FileSystemUtils.deleteRecursively(tests);
            }
        }
        Maven.command(
                        "-Dmaven.repo.local=" + Maven.localRepository(),
                        "-DskipTests",
                        "-Dmaven.source.skip",
                        "--projects=coordinator,sample-bank,:assent-test",
                        "--also-make",
                        "package")
                .in(checkout)
                .output();
        ExtractedJar.extract(checkout.resolve("sample-bank/target/assent-bank.jar"), checkout.resolve("bank"));
        ExtractedJar.extract(checkout.resolve("coordinator/target/assent-coordinator.jar"), checkout.resolve("node"));
    }

    public Path coordinatorJar() throws IOException {
        return checkout().resolve("node/assent-coordinator.jar");
    }

    /** Returns the bank as it was released, with its own SDK and libraries. */
    public ExtractedJar bank() throws IOException {
        return new ExtractedJar(checkout().resolve("bank/assent-bank.jar"), List.of());
    }

    @Override
    public String toString() {
        return commit;
    }
}
