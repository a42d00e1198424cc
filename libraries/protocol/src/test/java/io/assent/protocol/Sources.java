package io.assent.protocol;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Reads the project's Java files for tests that compare the documentation with the code. */
public final class Sources {

    private Sources() {}

    /** Returns the content of each Java file below a module's directory. */
    public static List<String> of(String module, String directory) throws IOException {
        return files(module, directory).stream().map(Sources::read).toList();
    }

    /** Returns the class name of each Java file below a module's directory. */
    static List<String> names(String module, String directory) throws IOException {
        return files(module, directory).stream()
                .map(file -> file.getFileName().toString().replace(".java", ""))
                .toList();
    }

    private static List<Path> files(String module, String directory) throws IOException {
        try (Stream<Path> files = Files.walk(Repository.path(module, directory))) {
            return files.filter(file -> file.toString().endsWith(".java")).toList();
        }
    }

    public static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
