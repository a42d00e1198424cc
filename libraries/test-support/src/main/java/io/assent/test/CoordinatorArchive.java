package io.assent.test;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** The coordinator's executable jar, which is a resource of this module and thus not on any class path. */
final class CoordinatorArchive {

    private static final String RESOURCE = "assent-coordinator.jar";
    private static final String CLASSES = "BOOT-INF/classes/";
    private static final String LIBRARIES = "BOOT-INF/lib/";
    private static final int BUFFER_SIZE = 256 * 1024;

    private CoordinatorArchive() {}

    /** Extracts the jar into the directory, and returns a class loader that sees only its contents and the JDK. */
    static URLClassLoader extract(Path directory) throws IOException {
        Path classes = directory.resolve(CLASSES);
        List<URL> classPath = new ArrayList<>();
        for (Path root : List.of(classes, classes.resolve("embedded"))) {
            classPath.add(Files.createDirectories(root).toUri().toURL());
        }
        try (ZipInputStream jar = new ZipInputStream(new BufferedInputStream(open(), BUFFER_SIZE))) {
            for (ZipEntry entry = jar.getNextEntry(); entry != null; entry = jar.getNextEntry()) {
                String name = entry.getName();
                if (entry.isDirectory()) {
                    continue;
                }
                if (name.startsWith(LIBRARIES)) {
                    classPath.add(copy(jar, directory.resolve(name)).toUri().toURL());
                } else if (name.startsWith(CLASSES)) {
                    copy(jar, directory.resolve(name));
                } else if (name.startsWith("META-INF/spring")) {
                    copy(jar, classes.resolve(name)); // An executable jar keeps the application's META-INF at its root.
                }
            }
        }
        return new URLClassLoader(
                "assent-coordinator", classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    private static InputStream open() throws IOException {
        InputStream resource = CoordinatorArchive.class.getResourceAsStream(RESOURCE);
        if (resource == null) {
            throw new IOException("This build of assent-test does not contain the coordinator. Run"
                    + " \"mvn -pl :assent-test -am -DskipTests package\" in Assent's repository.");
        }
        return resource;
    }

    private static Path copy(InputStream content, Path file) throws IOException {
        Files.createDirectories(Objects.requireNonNull(file.getParent()));
        Files.copy(content, file);
        return file;
    }
}
