package io.assent.launcher;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * An application in the {@link ClassCache}.
 *
 * <p>While the application has no archive, each of its processes lists the classes that it loads. A separate JVM then
 * loads and verifies those classes, and writes them to an archive for class data sharing (CDS). Unlike the training run
 * of an AOT cache, this needs no second instance of the application, which for a resolver would need a database.
 */
public final class CachedJar {

    private static final String ARCHIVE = "classes.jsa";

    private final ClassCache cache;
    private final Path jar;
    private final Path classLists;
    private volatile boolean archived;

    CachedJar(ClassCache cache, Path jar) throws IOException {
        this.cache = cache;
        this.jar = jar;
        classLists = Files.createTempDirectory(Watchdog.temporaryDirectory(), "classes");
        archived = Files.exists(jar.resolveSibling(ARCHIVE));
    }

    public boolean hasArchive() {
        return archived;
    }

    /** Returns the application, with the option that uses its archive or, without one, lists its classes. */
    public ExtractedJar application() {
        String option = archived
                ? "-XX:SharedArchiveFile=" + jar.resolveSibling(ARCHIVE)
                : "-XX:DumpLoadedClassList=" + classLists.resolve("%p");
        return new ExtractedJar(jar, List.of(option));
    }

    /** Archives the classes that the processes of {@link #application} have loaded so far. They may still be running. */
    public void writeArchive() throws IOException {
        Set<String> classes = loadedClasses();
        // A JVM lists its resolved constants as it exits. Linking saves time only with them.
        boolean link = classes.stream().anyMatch(line -> line.startsWith("@cp "));
        Path work = Files.createTempDirectory(Watchdog.temporaryDirectory(), "archive");
        try {
            List<String> dump = List.of(
                    "-Xshare:dump",
                    "-XX:+UnlockDiagnosticVMOptions",
                    Jvm.VERIFY_CLASSES,
                    link ? "-XX:+AOTClassLinking" : "-XX:-AOTClassLinking",
                    "-XX:SharedClassListFile=" + Files.write(work.resolve("classes.txt"), classes),
                    "-XX:SharedArchiveFile=" + work.resolve(ARCHIVE),
                    "-cp",
                    jar.toString());
            Command.of(Jvm.command(dump, List.of())).in(work).output();
            cache.add(jar.resolveSibling(""), work.resolve(ARCHIVE));
            archived = Files.exists(jar.resolveSibling(ARCHIVE));
        } catch (LauncherException e) {
            throw new IOException("The JVM failed to archive the classes of " + jar, e);
        } finally {
            Directories.delete(work);
        }
    }

    /** Merges the lists, without the IDs that only classes of custom loaders need, and without those classes. */
    private Set<String> loadedClasses() throws IOException {
        Set<String> classes = new LinkedHashSet<>();
        try (Stream<Path> lists = Files.list(classLists)) {
            for (Path list : lists.toList()) {
                String text = new String(Files.readAllBytes(list), StandardCharsets.UTF_8);
                // The last line of a running process may be incomplete.
                text.substring(0, text.lastIndexOf('\n') + 1)
                        .lines()
                        .filter(line -> !line.contains(" source: "))
                        .forEach(line -> classes.add(line.replaceFirst(" id: \\d+$", "")));
            }
        }
        return classes;
    }
}
