package io.assent.protocol;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;

/** Locates the files of this repository. A test's working directory is its module, which may be at any depth. */
public final class Repository {

    /** The absolute path of the repository's root. */
    public static final Path ROOT = Stream.iterate(Path.of("").toAbsolutePath(), Objects::nonNull, Path::getParent)
            .filter(directory -> Files.exists(directory.resolve("mvnw")))
            .findFirst()
            .orElseThrow(() -> new IllegalStateException("Run the tests in a directory of the repository."));

    private Repository() {}

    /** Returns the absolute path of a file, given its path from the repository's root. */
    public static Path path(String first, String... more) {
        return ROOT.resolve(Path.of(first, more));
    }
}
