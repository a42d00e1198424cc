package io.assent.system.compatibility;

import io.assent.launcher.Command;
import io.assent.launcher.ExtractedJar;
import io.assent.launcher.Jvm;
import io.assent.protocol.Repository;
import io.assent.system.Maven;
import io.assent.system.Sample;
import io.assent.system.TestJars;
import java.io.File;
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

/**
 * An earlier release, identified by its commit. Its jars are built from the Git history on first use and kept under
 * {@code target/releases}.
 */
public record Release(String commit) {

    /** Holds two text files for each release: {@code <commit>.api} and {@code <commit>.txt}. */
    static final Path RECORDS = Path.of("src", "test", "resources", "released");

    private static final Path BUILDS = Path.of("target", "releases").toAbsolutePath();

    /** The static analysis of a release's build. It has passed once, changes no class file, and doubles the build time. */
    private static final Pattern ANALYSIS = Pattern.compile("<arg>-(Xplugin|J).*</arg>|<fork>true</fork>");

    /** Returns the releases, oldest first. */
    public static List<Release> all() {
        return Stream.of(
                        "92eda31",
                        "79a2395",
                        "a4a63a82",
                        "06db6ed1",
                        "6bdd67f4",
                        "ee24a783",
                        "cb47c16f",
                        "64c0d7bd",
                        "8b13b934")
                .map(Release::new)
                .toList();
    }

    /** Returns the newest release, or all of them in the full tier. */
    static List<Release> sample() {
        return Sample.of(all(), List.of(all().getLast()));
    }

    static Stream<Release> early() {
        return all().stream().filter(Release::isEarly);
    }

    static Stream<Release> later() {
        return all().stream().filter(release -> !release.isEarly());
    }

    /** Returns whether this is one of the first two releases, which have no cluster versions, leases or test kit. */
    public boolean isEarly() {
        return List.of("92eda31", "79a2395").contains(commit);
    }

    /** Returns whether the record of this release has even the types and members that are marked as internal. */
    boolean recordsInternalApi() {
        return isEarly() || List.of("a4a63a82", "06db6ed1", "6bdd67f4").contains(commit);
    }

    /** Returns whether a coordinator of this release can deliver COMMIT in its response to the commit request. */
    boolean deliversCommitInResponse() {
        return predecessors().stream().anyMatch(earlier -> earlier.commit.equals("6bdd67f4"));
    }

    /** Returns the releases before this one. */
    List<Release> predecessors() {
        return all().stream().takeWhile(release -> !release.equals(this)).toList();
    }

    /** Returns whether a coordinator of this release fails to start if a snapshot arrives while it opens a group. */
    boolean failsOnSnapshotDuringStart() {
        return isEarly() || commit.equals("a4a63a82");
    }

    /** Returns the file of the release's public Java signatures. */
    Path signaturesFile() {
        return RECORDS.resolve(commit + ".api");
    }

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
        // The first release needs its test jars to exist, which rules out -Dmaven.test.skip. Empty ones will do.
        try (Stream<Path> files = Files.walk(checkout)) {
            for (Path tests : files.filter(file -> file.endsWith("src/test")).toList()) {
                FileSystemUtils.deleteRecursively(tests);
            }
        }
        Maven.command(
                        "-Dmaven.repo.local=" + Maven.localRepository(),
                        "-DskipTests",
                        "-Dmaven.source.skip",
                        "--projects=coordinator,sample-bank" + (isEarly() ? "" : ",:assent-test"),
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

    /** Returns the directory of the classes of {@code assent-test}, which an early release does not have. */
    Path testSupportClasses() throws IOException {
        Path libraries = checkout().resolve("libraries");
        return (Files.exists(libraries) ? libraries : checkout()).resolve("test-support/target/classes");
    }

    /** Returns the bank as it was released, with its own SDK and libraries. */
    public ExtractedJar bank() throws IOException {
        return new ExtractedJar(checkout().resolve("bank/assent-bank.jar"), List.of());
    }

    /** Returns the program that runs the released bank's classes, not recompiled, on the SDK of this build. */
    List<String> bankOnCurrentSdk() throws IOException {
        Path classes = checkout().resolve("sample-bank/target/classes");
        return List.of(
                Jvm.VERIFY_CLASSES,
                "-cp",
                classes + File.pathSeparator + TestJars.bank().libraries() + File.separator + "*",
                "io.assent.bank.BankApplication");
    }

    @Override
    public String toString() {
        return commit;
    }
}
