package io.assent.test;

import java.io.IOException;
import java.io.InputStream;
import java.net.JarURLConnection;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/**
 * The coordinator's executable jar. It is on the class path of the tests, but its classes and libraries are nested in
 * {@code BOOT-INF}, where the application's class loader does not find them.
 */
final class CoordinatorArchive {

    private static final String CLASSES = "BOOT-INF/classes/";
    private static final String LIBRARIES = "BOOT-INF/lib/";
    private static final String MARKER = CLASSES + "io/assent/coordinator/EmbeddedNode.class";

    private CoordinatorArchive() {}

    /** Extracts the jar into the directory, and returns a class loader that sees only its contents and the JDK. */
    static URLClassLoader extract(Path directory) throws IOException {
        Path classes = directory.resolve(CLASSES);
        List<URL> classPath = new ArrayList<>();
        for (Path root : List.of(classes, classes.resolve("embedded"))) {
            classPath.add(Files.createDirectories(root).toUri().toURL());
        }
        try (JarFile jar = open()) {
            for (JarEntry entry : Collections.list(jar.entries())) {
                String name = entry.getName();
                if (entry.isDirectory()) {
                    continue;
                }
                if (name.startsWith(LIBRARIES)) {
                    classPath.add(
                            copy(jar, entry, directory.resolve(name)).toUri().toURL());
                } else if (name.startsWith(CLASSES)) {
                    copy(jar, entry, directory.resolve(name));
                } else if (name.startsWith("META-INF/spring")) {
                    // An executable jar keeps the application's META-INF at its root.
                    copy(jar, entry, classes.resolve(name));
                }
            }
        }
        return new URLClassLoader(
                "assent-coordinator", classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    static JarFile open() throws IOException {
        URL marker = CoordinatorArchive.class.getClassLoader().getResource(MARKER);
        if (marker == null || !(marker.openConnection() instanceof JarURLConnection connection)) {
            throw new IOException("The coordinator's executable jar is not on the class path. Add the test dependency"
                    + " io.assent:assent-coordinator with the classifier exec, and exclude all of its dependencies.");
        }
        // A cached file is shared with other readers, and must not be closed.
        connection.setUseCaches(false);
        return connection.getJarFile();
    }

    private static Path copy(JarFile jar, JarEntry entry, Path file) throws IOException {
        Files.createDirectories(Objects.requireNonNull(file.getParent()));
        try (InputStream content = jar.getInputStream(entry)) {
            Files.copy(content, file);
        }
        return file;
    }
}
