package io.assent.system.documentation;

import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads a directory of {@code docs/examples}. */
public final class ExampleFiles {

    /** Matches the sources, but nothing that building or running an example leaves in its directory. */
    private static final Pattern SOURCE = Pattern.compile("\\w+/(pom\\.xml|src/.*/\\w[^/]*)|[\\w.]+\\.(mjs|py|sh|sql)");

    private ExampleFiles() {}

    /** Returns the content of each source file by its path in the example. */
    public static Map<String, String> of(String example) throws IOException {
        Path root = Repository.path("docs/examples", example);
        Map<String, String> sources = new TreeMap<>();
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String name = root.relativize(file).toString().replace('\\', '/');
                if (SOURCE.matcher(name).matches()) {
                    sources.put(name, Files.readString(file));
                }
            }
        }
        return sources;
    }
}
